// Makes the calls of an embedding program yield to the event loop now and then. Calls that need no
// I/O would otherwise starve the timers and sockets of the node, which shares the thread. The
// scheduler's slices are not used for this, because they would count the program's own work as the
// node's.

import type { EventLoop } from "../scheduler.ts";

/**
 * How long an embedding program may make calls without yielding to the event loop. It also limits
 * how long one such break lasts.
 */
export const EMBEDDED_BUSY_MS_MAX = 25;
/** Deno polls the sockets at least once in this many turns of the event loop (../scheduler.ts). */
const LOOP_TURNS_PER_SOCKET_POLL = 64;

/**
 * Makes an embedding program's calls yield to the event loop after each `EMBEDDED_BUSY_MS_MAX` of continuous
 * calls. Such a pause is called a break.
 */
export class EventLoopYielder {
  readonly #loop: Omit<EventLoop, "afterPoll">;
  /** The calls under way, and those whose results the program is still working on. */
  #calls = 0;
  #busySinceMs = 0;
  #break: Promise<void> | null = null;

  constructor(loop: Omit<EventLoop, "afterPoll">) {
    this.#loop = loop;
  }

  /** Resolves when the current break ends; null if there is none. Calls must wait for it. */
  get pending(): Promise<void> | null {
    return this.#break;
  }

  /**
   * Records that a call begins, and starts a break if calls have run for `EMBEDDED_BUSY_MS_MAX` without one.
   */
  onBegin(): void {
    const nowMs = this.#loop.nowMs();
    if (this.#calls++ === 0) this.#busySinceMs = nowMs;
    if (nowMs - this.#busySinceMs >= EMBEDDED_BUSY_MS_MAX) this.#break ??= this.#pause(nowMs);
  }

  /**
   * Records that calls have ended. That takes effect only after the pending microtasks, so that a
   * program that makes its next call at once still counts as busy.
   */
  onEnd(count = 1): void {
    this.#loop.afterMicrotasks(() => this.#calls -= count);
  }

  /**
   * Waits for enough turns of the event loop that the sockets are polled, at most `EMBEDDED_BUSY_MS_MAX`. It
   * uses no timer, which would never fire in a test that mocks `setTimeout`.
   */
  async #pause(startMs: number): Promise<void> {
    for (let turns = 0; turns < LOOP_TURNS_PER_SOCKET_POLL; turns++) {
      await new Promise<void>((resolve) => this.#loop.afterTurn(resolve));
      if (this.#loop.nowMs() >= startMs + EMBEDDED_BUSY_MS_MAX) break;
    }
    this.#break = null;
    this.#busySinceMs = this.#loop.nowMs();
  }
}
