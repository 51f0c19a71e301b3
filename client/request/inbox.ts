// The events of one request, in the order of their arrival, and its one timer.

import type { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";

/**
 * The event queue of one request, with a single reader and one timer (the alarm). When the alarm
 * fires it adds the event `due`, or `deadline` if the request times out first.
 */
export class EventQueueWithAlarm<Event> {
  readonly #timers: Timers;
  readonly #scope: RequestScope;
  readonly #events: (Event | "due" | "deadline")[] = [];
  #wake = () => {};
  #cancelAlarm = () => {};
  #onUnread: ((event: Event) => void) | undefined;

  constructor(timers: Timers, scope: RequestScope) {
    this.#timers = timers;
    this.#scope = scope;
  }

  add(event: Event | "due" | "deadline"): void {
    if (this.#onUnread === undefined) this.#events.push(event);
    else if (event !== "due" && event !== "deadline") this.#onUnread(event);
    this.#wake();
  }

  /** Replaces the alarm. With an infinite delay, the timer fires only at the deadline. */
  setAlarm(delayMs: number): void {
    const { remainingMs } = this.#scope;
    const event = delayMs < remainingMs ? "due" : "deadline";
    this.cancelAlarm();
    this.#cancelAlarm = this.#timers.after(
      Math.max(0, Math.min(delayMs, remainingMs)),
      () => this.add(event),
    );
  }

  /** Cancels the alarm, and removes its `due` event if that is still in the queue. */
  cancelAlarm(): void {
    this.#cancelAlarm();
    const index = this.#events.indexOf("due");
    if (index >= 0) this.#events.splice(index, 1);
  }

  /** Stops queueing. Passes all unread events, and any that arrive later, to `onUnread`. */
  close(onUnread: (event: Event) => void): void {
    this.cancelAlarm();
    this.#onUnread = onUnread;
    for (const event of this.#events.splice(0)) this.add(event);
  }

  /**
   * Takes the next event.
   *
   * @throws The caller's reason if the caller aborts the request.
   */
  async take(): Promise<Event | "due" | "deadline"> {
    const { signal } = this.#scope;
    if (this.#events.length === 0 && !signal.aborted) {
      await new Promise<void>((resolve) => this.#scope.onAbort = this.#wake = resolve);
    }
    signal.throwIfAborted();
    return this.#events.shift()!;
  }
}
