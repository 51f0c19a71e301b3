// The calls that wait, and their one timer. Nearly every wait ends early, and a timer of the runtime
// for each would cost more than the rest of the call.

import { LinkedList, type ListNode } from "../linked_list.ts";
import { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";

/** The table is scanned at most once a millisecond for each so many calls. */
const CALLS_SCANNED_PER_MS = 1_000;

/** One call of the program: its deadline, its signals, and its present wait. */
export class CallRecord extends RequestScope {
  /** The time at which the present wait ends by itself. */
  dueMs = Infinity;
  readonly #table: CallTable;
  #place: ListNode<CallRecord> | undefined;
  #resolve: ((isDue: boolean) => void) | undefined;

  constructor(table: CallTable, timeoutMs: number, signals: readonly (AbortSignal | undefined)[]) {
    super(table.timers, timeoutMs, signals);
    this.#table = table;
  }

  /**
   * Waits until the call is woken or aborted, or until a time. Resolves to whether that has come.
   * The call goes on in its own async context, and so stays in its caller's trace.
   */
  wait(dueMs: number): Promise<boolean> {
    this.dueMs = dueMs;
    this.#place = this.#table.add(this);
    return new Promise((resolve) => this.#resolve = resolve);
  }

  /** Ends the present wait, if there is one. */
  wake(isDue = false): void {
    if (this.#place === undefined) return;
    this.#table.delete(this.#place);
    this.#place = undefined;
    this.#resolve!(isDue);
  }

  override abort(reason?: unknown): void {
    super.abort(reason);
    // A signal that is already aborted gets here before the fields exist.
    if (#place in this) this.wake();
  }
}

/** Wakes calls when they are due. It has a timer only while one waits. */
export class CallTable {
  readonly timers: Timers;
  readonly #waiting = new LinkedList<CallRecord>();
  #timerMs = Infinity;
  #cancelTimer = () => {};

  constructor(timers: Timers) {
    this.timers = timers;
  }

  add(record: CallRecord): ListNode<CallRecord> {
    if (record.dueMs < this.#timerMs) this.#setTimer(record.dueMs);
    return this.#waiting.add(record);
  }

  delete(place: ListNode<CallRecord>): void {
    this.#waiting.delete(place);
    if (this.#waiting.size === 0) this.#setTimer(Infinity);
  }

  #setTimer(atMs: number): void {
    this.#cancelTimer();
    this.#timerMs = atMs;
    this.#cancelTimer = atMs === Infinity
      ? () => {}
      : this.timers.after(Math.max(0, atMs - this.timers.nowMs()), () => this.#wakeDue());
  }

  #wakeDue(): void {
    // A timer may fire early, and the fake timers of a test may advance without the clock.
    const nowMs = Math.max(this.timers.nowMs(), this.#timerMs);
    let nextMs = Infinity;
    for (let node = this.#waiting.first; node !== undefined;) {
      const { item: record, next } = node;
      if (record.dueMs <= nowMs) record.wake(true);
      else nextMs = Math.min(nextMs, record.dueMs);
      node = next;
    }
    this.#setTimer(Math.max(nextMs, nowMs + Math.floor(this.#waiting.size / CALLS_SCANNED_PER_MS)));
  }
}
