// A program whose calls need no I/O would keep timers and sockets from the thread that it shares with its
// node. So its calls wait for a poll now and then. Slices of the scheduler would charge the program for
// its own work.

import type { EventLoop } from "../scheduler.ts";

/** The longest time of calls without a break, and of a break. */
export const BUSY_MS_MAX = 25;
/** Deno polls the sockets at least once in so many turns (../scheduler.ts). */
const POLL_TURNS = 64;

/** The breaks of one program. */
export class Breaks {
  readonly #loop: Omit<EventLoop, "afterPoll">;
  /** The calls under way, and those whose results the program is still working on. */
  #calls = 0;
  #busySinceMs = 0;
  #break: Promise<void> | null = null;

  constructor(loop: Omit<EventLoop, "afterPoll">) {
    this.#loop = loop;
  }

  /** The end of the present break; null if there is none. */
  get pending(): Promise<void> | null {
    return this.#break;
  }

  /** Counts a call, and begins a break if that is due. */
  onBegin(): void {
    const nowMs = this.#loop.nowMs();
    if (this.#calls++ === 0) this.#busySinceMs = nowMs;
    if (nowMs - this.#busySinceMs >= BUSY_MS_MAX) this.#break ??= this.#pause(nowMs);
  }

  /** Counts the end of a call, once the program has had the chance to make its next. */
  onEnd(): void {
    this.#loop.afterMicrotasks(() => this.#calls--);
  }

  /** Resolves in a turn of its own, so that no slice of the scheduler includes what the program does next. */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#loop.afterTurn(resolve));
  }

  /** Takes a break now, for a call that is not counted. It also ends outside any slice. */
  take(): Promise<void> {
    return this.#break ??= this.#pause(this.#loop.nowMs());
  }

  /** Lets empty turns pass. A timer would never ring in a test that mocks `setTimeout`. */
  async #pause(startMs: number): Promise<void> {
    for (let turns = 0; turns < POLL_TURNS; turns++) {
      await this.nextTurn();
      if (this.#loop.nowMs() >= startMs + BUSY_MS_MAX) break;
    }
    this.#break = null;
    this.#busySinceMs = this.#loop.nowMs();
  }
}
