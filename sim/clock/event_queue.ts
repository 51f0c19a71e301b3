// Virtual time. Nodes, disks, the network and faults schedule all their work as events in this
// queue. Events run in the order of their times, and events of the same time run in the order in
// which they were scheduled. Nothing else decides the order, so a run is reproducible.

import { invariant } from "@raftkv/core";

/** The queue reports an endless loop once this many events have run without time advancing. */
const EVENTS_PER_INSTANT_MAX = 1_000_000;

interface ScheduledEvent {
  readonly atMs: number;
  readonly sequence: number;
  readonly run: () => void;
}

/** The pending events of a simulation, in a binary heap. Running an event advances virtual time. */
export class EventQueue {
  #heap: ScheduledEvent[] = [];
  #sequence = 0;
  #nowMs = 0;
  #eventsAtThisInstant = 0;

  /**
   * Whether an event has started or resumed asynchronous code. The caller of
   * {@linkcode EventQueue.step} must then clear this flag and yield to the JavaScript event loop,
   * so that the pending promise callbacks run before the next event.
   */
  owesTurn = false;

  /** Called after each event. */
  onStep: (() => void) | null = null;

  /** The current virtual time in milliseconds. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The time of the next event; Infinity if there is none. */
  get nextMs(): number {
    return this.#heap[0]?.atMs ?? Infinity;
  }

  /** Schedules `run` in `delayMs` from now. */
  after(delayMs: number, run: () => void): void {
    this.#push({
      atMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      run,
    });
  }

  /** Runs the next event; returns false if there is none. */
  step(): boolean {
    const event = this.#pop();
    if (event === undefined) return false;
    if (event.atMs > this.#nowMs) this.#eventsAtThisInstant = 0;
    invariant(
      ++this.#eventsAtThisInstant < EVENTS_PER_INSTANT_MAX,
      "time goes on",
      () => event.atMs,
    );
    this.#nowMs = event.atMs;
    event.run();
    this.onStep?.();
    return true;
  }

  /** Advances virtual time to `atMs` without running an event. Time stops at the next event. */
  advanceTo(atMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, Math.min(atMs, this.nextMs));
  }

  #push(event: ScheduledEvent): void {
    const heap = this.#heap;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent] as ScheduledEvent)) break;
      heap[at] = heap[parent] as ScheduledEvent;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): ScheduledEvent | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) {
      return first;
    }
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (
        child + 1 < heap.length &&
        isBefore(heap[child + 1] as ScheduledEvent, heap[child] as ScheduledEvent)
      ) {
        child++;
      }
      if (!isBefore(heap[child] as ScheduledEvent, last)) break;
      heap[at] = heap[child] as ScheduledEvent;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

function isBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.atMs !== b.atMs ? a.atMs < b.atMs : a.sequence < b.sequence;
}
