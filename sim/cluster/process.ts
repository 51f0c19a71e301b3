// A simulated process, which can be started, stopped and paused. Work of a stopped process is
// dropped; work of a paused one waits.

/** Runs the work of a process, delays it or drops it. */
export class SimulatedProcess {
  #life = 0;
  #waiting: (() => void)[] | null = null;

  /** Counts starts and stops: equal numbers mean the same run. */
  get life(): number {
    return this.#life;
  }

  /** Whether it is paused. */
  get isPaused(): boolean {
    return this.#waiting !== null;
  }

  /** Begins or ends a run. */
  renew(): void {
    this.#life++;
    this.#waiting = null;
  }

  /** Pauses, like a process under SIGSTOP. */
  pause(): void {
    this.#waiting ??= [];
  }

  /** Resumes, and does the work that has waited. */
  resume(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = null;
    for (const work of waiting) this.run(work);
  }

  /** Does `work` now, or once the process resumes. */
  run(work: () => void): void {
    if (this.#waiting === null) work();
    else this.#waiting.push(work);
  }

  /** Returns a function that does `work` later, unless the process has stopped by then. */
  during(work: () => void): () => void {
    const life = this.#life;
    const ifAlive = () => {
      if (this.#life === life) work();
    };
    return () => {
      if (this.#life === life) this.run(ifAlive);
    };
  }
}
