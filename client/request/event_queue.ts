// The events of one request, in the order of their arrival, and its alarm.

import type { CallRecord } from "./call_table.ts";

/**
 * The event queue of one request, with a single reader. When its alarm is due, the reader gets the event
 * `due`, or `deadline` if the request times out first. The alarms of all requests use the timer of their
 * table, so overdue writes are repeated in the order of their calls.
 */
export class EventQueueWithAlarm<Event> {
  readonly #record: CallRecord;
  readonly #events: (Event | "due")[] = [];
  #alarmMs = Infinity;
  #onUnread: ((event: Event) => void) | undefined;

  constructor(record: CallRecord) {
    this.#record = record;
  }

  add(event: Event | "due"): void {
    if (this.#onUnread === undefined) this.#events.push(event);
    else if (event !== "due") this.#onUnread(event);
    this.#record.wake();
  }

  /** Replaces the alarm. With an infinite delay, it is due only at the deadline. */
  setAlarm(delayMs: number): void {
    this.setAlarmAt(this.#record.startedMs + this.#record.elapsedMs + delayMs);
  }

  /** Replaces the alarm with one at a time of the timers' clock. */
  setAlarmAt(timeMs: number): void {
    this.#alarmMs = Math.min(timeMs, this.#record.deadlineMs);
    this.#record.wake();
  }

  cancelAlarm(): void {
    this.#alarmMs = Infinity;
    this.#record.wake();
  }

  /** Stops queueing. Passes all unread events, and any that arrive later, to `onUnread`. */
  close(onUnread: (event: Event) => void): void {
    this.#onUnread = onUnread;
    for (const event of this.#events.splice(0)) this.add(event);
  }

  /**
   * Takes the next event.
   *
   * @throws The caller's reason if the caller aborts the request.
   */
  async take(): Promise<Event | "due" | "deadline"> {
    const record = this.#record;
    for (;;) {
      record.throwIfAborted();
      if (this.#events.length > 0) return this.#events.shift()!;
      const alarmMs = this.#alarmMs;
      if (!await record.wait(alarmMs) || alarmMs !== this.#alarmMs) continue;
      record.throwIfAborted();
      this.#alarmMs = Infinity;
      return alarmMs < record.deadlineMs ? "due" : "deadline";
    }
  }
}
