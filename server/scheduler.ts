// The scheduler of all long work: scans, large bodies, lists, watches, snapshots and the backlog of
// committed entries. The work runs in slices that share one budget. When the budget is spent, the
// scheduler sleeps until the runtime has polled the sockets.
//
// Only a timer ensures a poll. Deno polls once in about 60 turns of `setImmediate`, while its timers
// go on: a leader that yields that way misses the responses to its heartbeats.

/**
 * A priority class. `prompt` is for work that many clients wait for, such as applying entries.
 * `bulk` is for the work of one request. The two alternate, so that neither starves.
 */
type Priority = "prompt" | "bulk";

/** The event loop as the scheduler uses it. */
export interface EventLoop {
  /** Returns monotonic time. */
  readonly nowMs: () => number;
  /** Calls back once all microtasks have run. */
  readonly afterMicrotasks: (callback: () => void) => void;
  /** Calls back in the next turn, which may not poll the sockets. */
  readonly afterTurn: (callback: () => void) => void;
  /** Calls back once the sockets have been polled, and at the earliest after `sleepMs`. */
  readonly afterPoll: (callback: () => void, sleepMs: number) => void;
}

/**
 * The milliseconds of long work between two polls of the sockets. It is small because a write needs
 * several polls on several nodes.
 */
export const WORK_BETWEEN_POLLS_MS = 3;

/**
 * After a slice has exceeded the time budget, the scheduler sleeps for as long as the excess, up to
 * this limit. A write can then complete between two long slices, instead of waiting for one at each
 * of its polls.
 */
const SLEEP_AFTER_OVERRUN_MS_MAX = 25;

/**
 * Shares the thread between long work and I/O. It runs the work in short slices, in order within
 * each priority, and lets the runtime poll the sockets whenever `WORK_BETWEEN_POLLS_MS` is used up.
 */
export class Scheduler {
  readonly #loop: EventLoop;
  readonly #queues: Record<Priority, (() => void)[]> = { prompt: [], bulk: [] };
  #lastPriority: Priority = "bulk";
  #isRunning = false;
  /**
   * The slices that may still run in this turn of the event loop: no more than were queued at its
   * start.
   */
  #turnSlices = 0;
  #leftMs = WORK_BETWEEN_POLLS_MS;
  /** The time at which the running slice will have used up the time budget. */
  #endMs = -Infinity;
  #extraMs = 0;
  readonly #onNextTurn: (() => void)[] = [];

  /** Creates a scheduler without work. */
  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** The underlying event loop, for work that does not run in slices. */
  get loop(): EventLoop {
    return this.#loop;
  }

  /**
   * Whether long work must call `pause` before it continues: true once the time budget is used up,
   * and always outside a slice.
   */
  get isSpent(): boolean {
    return this.#loop.nowMs() >= this.#endMs;
  }

  /** Whether a slice is running, so that the caller's time counts toward the budget. */
  get isInSlice(): boolean {
    return this.#endMs > -Infinity;
  }

  /** Lets the running slice exceed the time budget by `extraMs` without a longer sleep afterwards. */
  extend(extraMs: number): void {
    this.#extraMs = extraMs;
  }

  /** Queues a slice. The slice includes the microtasks that the callback causes. */
  defer(slice: () => void, priority: Priority = "bulk"): void {
    this.#queues[priority].push(slice);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#loop.afterTurn(this.#beginTurn);
  }

  /**
   * Calls back once the sockets of the last poll have been read, so that their requests form one
   * batch. It is not a pause for long work, because it does not wait for another poll.
   */
  afterAllReads(callback: () => void): void {
    this.#loop.afterTurn(callback);
  }

  /** Yields to other work, and resolves at the start of a new slice for the caller. */
  pause(priority: Priority = "bulk"): Promise<void> {
    return new Promise((resolve) => this.defer(resolve, priority));
  }

  /** Resolves once the slices that are queued now have run, and have left no timer. */
  async settled(): Promise<void> {
    if (!this.#isRunning) return;
    await Promise.all([this.pause("prompt"), this.pause("bulk")]);
    await new Promise<void>((resolve) => this.#onNextTurn.push(resolve));
  }

  readonly #beginTurn = (): void => {
    while (this.#onNextTurn.length > 0) this.#onNextTurn.pop()!();
    this.#turnSlices = this.#queues.prompt.length + this.#queues.bulk.length;
    this.#isRunning = this.#turnSlices > 0;
    if (this.#isRunning) this.#beginSlice();
  };

  #beginSlice(): void {
    const other = this.#lastPriority === "bulk" ? "prompt" : "bulk";
    if (this.#queues[other].length > 0) this.#lastPriority = other;
    this.#endMs = this.#loop.nowMs() + this.#leftMs;
    this.#extraMs = 0;
    this.#loop.afterMicrotasks(this.#endSlice);
    this.#queues[this.#lastPriority].shift()!();
  }

  readonly #endSlice = (): void => {
    this.#leftMs = this.#endMs - this.#loop.nowMs();
    this.#endMs = -Infinity;
    if (this.#leftMs <= 0) {
      const overdrawnMs = Math.max(0, -this.#leftMs - this.#extraMs);
      this.#loop.afterPoll(this.#beginTurn, Math.min(overdrawnMs, SLEEP_AFTER_OVERRUN_MS_MAX));
      this.#leftMs = WORK_BETWEEN_POLLS_MS;
    } else if (--this.#turnSlices > 0) this.#beginSlice();
    else this.#loop.afterTurn(this.#beginTurn);
  };
}
