// A simulated operating system process, in which a node or a client runs. It has one thread, which
// runs callbacks one at a time in virtual time. Faults can pause or kill it.
//
// Real code takes no virtual time, so CPU time is modelled: each reading of the clock keeps the
// process busy for `workMs`. A busy process is ahead of the world's clock, and runs its next
// callback once the world has caught up.

import type { World } from "./world.ts";

/** A socket or a listening port, which the operating system closes when its process ends. */
export interface SocketOrPortResource {
  /** Closes the resource. After a power cut, the other end of a connection is not notified. */
  release(isPowerCut: boolean): void;
}

/** One process of a node or a client, from its start until it is killed. */
export class Process {
  /** The IP address of the machine on which the process runs. */
  readonly address: string;
  /** The open sockets and ports. */
  readonly resources = new Set<SocketOrPortResource>();
  /**
   * The CPU time that each reading of the clock costs. Without it, code that splits long work into
   * time slices would never reach the end of a slice.
   */
  workMs = 0;
  /** Called before the process sends bytes to an address. If it returns false, they are dropped. */
  beforeSend: (to: string) => boolean = () => true;
  /** Whether the process may connect to an address. If not, the connection is refused. */
  mayDial: (to: string) => boolean = () => true;
  /** The processes that this one has ever connected to. */
  readonly reached = new Set<Process>();
  readonly #world: World;
  /** The events that are due while the process is busy or paused. */
  readonly #backlog: (() => void)[] = [];
  #busyUntilMs = 0;
  #isWaking = false;
  #isPaused = false;
  #isAlive = true;

  constructor(world: World, address: string) {
    this.#world = world;
    this.address = address;
  }

  /** The true date at the start of the run, in milliseconds since 1970. */
  get startDateMs(): number {
    return this.#world.startDateMs;
  }

  /** Whether the process has not been killed. */
  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** Whether the process is paused, as after SIGSTOP. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /**
   * How far the process's own time is ahead of the simulation's, because of the CPU time that it
   * has used. Its packets and timers are delayed by as much.
   */
  get aheadMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#world.nowMs);
  }

  /** Charges `workMs` of CPU time, and returns the simulator's time including `aheadMs`. */
  nowMs(): number {
    return this.#busyUntilMs = Math.max(this.#busyUntilMs, this.#world.nowMs) + this.workMs;
  }

  /** Returns `nowMs()` as a date, in whole milliseconds since 1970. */
  dateMs(): number {
    return Math.floor(this.startDateMs + this.nowMs());
  }

  /** Runs a callback after a delay, unless the returned function is called first. */
  after(delayMs: number, run: () => void): () => void {
    if (delayMs === Infinity || !this.#isAlive) return () => {};
    let isCancelled = false;
    this.#world.queue.after(this.aheadMs + delayMs, () => {
      if (!isCancelled) this.deliver(() => isCancelled || run());
    });
    return () => void (isCancelled = true);
  }

  /** Resolves after a delay. It never resolves if the process is killed first. */
  wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Runs a callback as soon as the process is neither busy nor paused. */
  deliver(run: () => void): void {
    if (!this.#isAlive) return;
    this.#backlog.push(run);
    if (!this.#isWaking) this.#wake();
  }

  /** Pauses or resumes the process. Its clocks keep running during a pause. */
  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (!isPaused && !this.#isWaking) this.#wakeLater();
  }

  /** Kills the process. It runs no further callbacks, so its pending `finally` blocks never run. */
  kill({ isPowerCut }: { readonly isPowerCut: boolean }): void {
    this.#isAlive = false;
    this.#backlog.length = 0;
    for (const resource of this.resources) resource.release(isPowerCut);
  }

  readonly #wake = (): void => {
    this.#isWaking = false;
    if (this.#isPaused || this.#backlog.length === 0) return;
    const { queue } = this.#world;
    // `owesTurn` means that this event has already run a callback. A second one must wait for
    // another event, or the microtasks of the two would interleave.
    if (this.aheadMs > ROUNDING_TOLERANCE_MS || queue.owesTurn) return this.#wakeLater();
    const run = this.#backlog.shift()!;
    if (this.#backlog.length > 0) this.#wakeLater();
    queue.owesTurn = true;
    run();
  };

  #wakeLater(): void {
    this.#isWaking = true;
    this.#world.queue.after(this.aheadMs, this.#wake);
  }
}

/** The tolerance for floating-point errors in sums of times. */
const ROUNDING_TOLERANCE_MS = 1e-6;
