// The checker of the messages of a queue.

import { assert } from "@std/assert";

/** Takes what one process of a consumer does. */
export interface ConsumerLog {
  onMessage(id: number, atMs?: number): void;
  /** Records that it was killed, or cut off for so long that its lease may have ended. */
  onFault(atMs?: number): void;
}

interface Delivery {
  readonly atMs: number;
  /** The times of all faults of its consumer. */
  readonly faultsMs: readonly number[];
}

/** The time by which the reports of a consumer may be apart from what they report. */
const SLACK_MS = 2_000;

/** Compares deliveries with what was enqueued. */
export class QueueChecker {
  /** The number of messages whose write has succeeded. */
  acknowledged = 0;
  /** Whether each message was enqueued; null if that is unknown. */
  readonly #outcomes: (boolean | null)[] = [];
  readonly #deliveries = new Map<number, Delivery[]>();
  #repeated = 0;

  /** Returns the numbers of new messages. */
  reserve(count: number): readonly number[] {
    return Array.from({ length: count }, () => this.#outcomes.push(null) - 1);
  }

  /** Records the outcome of their write. */
  settle(ids: readonly number[], isApplied: boolean): void {
    for (const id of ids) this.#outcomes[id] = isApplied;
    if (isApplied) this.acknowledged += ids.length;
  }

  /** Returns the log of a new consumer. */
  addConsumer(): ConsumerLog {
    const faultsMs: number[] = [];
    return {
      onFault: (atMs = performance.now()) => void faultsMs.push(atMs),
      onMessage: (id, atMs = performance.now()) => {
        const earlier = this.#deliveries.get(id) ?? [];
        if (earlier.length > 0) this.#repeated++;
        this.#deliveries.set(id, [...earlier, { atMs, faultsMs }]);
      },
    };
  }

  /** Throws if a message is lost, invented, or repeated without a fault. The queue must be empty. */
  check(): void {
    this.#outcomes.forEach((isApplied, id) => {
      const deliveries = this.#deliveries.get(id) ?? [];
      assert(isApplied !== true || deliveries.length > 0, `Message ${id} is lost`);
      assert(isApplied !== false || deliveries.length === 0, `Message ${id} was refused, yet came`);
      const isExplained = deliveries.slice(1).every((each, at) => hasFault(deliveries[at]!, each));
      assert(isExplained, `Message ${id} came twice without a fault`);
    });
  }

  toString(): string {
    return `${this.acknowledged} messages so far, ${this.#repeated} repeated`;
  }
}

/** Whether one of the two consumers had a fault between the deliveries. */
function hasFault(first: Delivery, second: Delivery): boolean {
  return [...first.faultsMs, ...second.faultsMs].some((atMs) =>
    atMs >= first.atMs - SLACK_MS && atMs <= second.atMs + SLACK_MS
  );
}
