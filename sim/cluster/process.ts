// The operating-system process of a `SimulatedNode`, which passes its inputs and timers through
// this class. Work for a paused process waits until the process resumes. A callback that was
// created before a crash or a restart is dropped.

/** Runs the work of a process, delays it or drops it. */
export class SimulatedProcess {
  #life = 0;
  #waiting: (() => void)[] | null = null;

  /**
   * A counter that grows at each start and stop of the process. Compare two readings to detect
   * either.
   */
  get life(): number {
    return this.#life;
  }

  get isPaused(): boolean {
    return this.#waiting !== null;
  }

  /**
   * Records a start or a stop. This ends a pause, and drops all waiting work and older callbacks.
   */
  beginNewLife(): void {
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

  /**
   * Wraps `work` in a callback that does nothing if the process has stopped or restarted since this
   * call. During a pause, the callback waits as `run` does.
   */
  guard(work: () => void): () => void {
    const life = this.#life;
    const ifAlive = () => {
      if (this.#life === life) work();
    };
    return () => {
      if (this.#life === life) this.run(ifAlive);
    };
  }
}
