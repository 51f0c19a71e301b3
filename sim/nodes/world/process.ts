// A program in virtual time: one thread that runs its events in turn, and that can pause and die.

import { WALL_AT_START_MS } from "@raftkv/sim/internal";
import type { World } from "./world.ts";

/** Something that the operating system takes back when a process ends. */
export interface Resource {
  /** Closes it. After a power cut nobody tells the other side. */
  release(isPowerCut: boolean): void;
}

/** One run of a node or of a client's program. */
export class Process {
  /** The IP address of its machine. */
  readonly address: string;
  /** The open sockets and ports. */
  readonly resources = new Set<Resource>();
  /** The work that passes between two readings of the clock. Slices of long work end by it. */
  workMs = 0;
  /** Called before the process sends bytes to an address. If it returns false, they never leave. */
  beforeSend: (to: string) => boolean = () => true;
  /** Whether the process may connect to an address. If not, the connection is refused. */
  mayDial: (to: string) => boolean = () => true;
  /** The processes that it has connected to. */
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

  /** Whether it has not ended. */
  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** Whether it stands still, as after SIGSTOP. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** The work that the running event has done so far. What the process sends leaves that much later. */
  get aheadMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#world.nowMs);
  }

  /** Returns the true time as the process sees it, and counts some work. */
  nowMs(): number {
    return this.#busyUntilMs = Math.max(this.#busyUntilMs, this.#world.nowMs) + this.workMs;
  }

  /** Returns the same time in whole milliseconds since 1970. */
  dateMs(): number {
    return Math.floor(WALL_AT_START_MS + this.nowMs());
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

  /** Resolves after a delay; never if the process ends first. */
  wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Runs a callback as soon as the process is free. */
  deliver(run: () => void): void {
    if (!this.#isAlive) return;
    this.#backlog.push(run);
    if (!this.#isWaking) this.#wake();
  }

  /** Stops the process, or lets it continue. Its clocks go on meanwhile. */
  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (!isPaused && !this.#isWaking) this.#wakeLater();
  }

  /** Ends the process at once. It runs no further event, and so no `finally`. */
  kill({ isPowerCut }: { readonly isPowerCut: boolean }): void {
    this.#isAlive = false;
    this.#backlog.length = 0;
    for (const resource of this.resources) resource.release(isPowerCut);
  }

  readonly #wake = (): void => {
    this.#isWaking = false;
    if (this.#isPaused || this.#backlog.length === 0) return;
    const { queue } = this.#world;
    // Two callbacks in one event would mix their microtasks.
    if (this.aheadMs > ROUNDING_MS || queue.owesTurn) return this.#wakeLater();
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

/** Sums of times are not exact. */
const ROUNDING_MS = 1e-6;
