// I77: A queue loses no message, and delivers no message whose write was refused. It does not give
// up on a message that has attempts left. It delivers a message again only if the handler threw, or
// if the listener's lease on the message may have ended.
//
// I76: The abort signal of a delivery fires before another listener gets the message.
//
// The workload in `../queues.ts` reports each write and delivery to a `QueueChecker`, and calls
// `check` once the queue is empty.
//
// A violation:
// 1. A listener receives a message, and its handler takes longer than the lease.
// 2. The listener reaches the store, but does not renew the lease.
// 3. A second listener receives the same message, which breaks I77.
//
// Exceptions:
// - A lease may have ended if the first listener has died. It may also have ended if a write or an
//   outage of either listener took a quarter of the lease.

import { check, isNotApplied } from "./failures.ts";

/** The number of delivery attempts that a queue gives each message. */
const DELIVERY_ATTEMPTS = 2;

/** A message of the workload. The handler always throws for a message with `isPoison`. */
export interface Message {
  readonly id: number;
  readonly isPoison: boolean;
}

/**
 * What the workload has observed of one queue listener, to decide whether its lease may have ended.
 */
export interface Listener {
  readonly leaseMs: number;
  /** The last time at which the listener was seen alive; Infinity once it has stopped normally. */
  aliveMs: number;
  /** The time from the first attempt of each write to its success, by its idempotency key. */
  readonly writes: Map<string, TimeSpan>;
  /**
   * The periods from a failed request to the next response of any node. The listener's writes wait
   * unsent during such a period.
   */
  readonly outages: TimeSpan[];
}

/** A period of time. `toMs` is Infinity until the period ends. */
export interface TimeSpan {
  readonly fromMs: number;
  toMs: number;
}

/** One call of a queue listener's handler with a message. */
interface Delivery {
  readonly listener: Listener;
  readonly atMs: number;
  /** The last time at which the handler found its abort signal not aborted. */
  heldMs: number;
  /** Whether the handler has finished without throwing. */
  isHandled: boolean;
}

interface MessageRecord extends Message {
  outcome: "applied" | "not_applied" | "unknown";
  readonly deliveries: Delivery[];
}

/** Checks that a queue delivers each enqueued message, and delivers it again only with a reason. */
export class QueueChecker {
  /** The number of messages whose write has succeeded. */
  acknowledged = 0;
  readonly #messages: MessageRecord[] = [];

  /**
   * Creates one message for each flag in `poisoned`, passes the messages to `send`, and records the
   * outcome of that write. A flag says whether the message's handler will throw.
   */
  async enqueue(
    poisoned: readonly boolean[],
    send: (messages: readonly Message[]) => Promise<unknown>,
  ): Promise<void> {
    const messages = poisoned.map((isPoison, at) => ({ id: this.#messages.length + at, isPoison }));
    const fates = messages.map((each): MessageRecord => ({
      ...each,
      outcome: "unknown",
      deliveries: [],
    }));
    this.#messages.push(...fates);
    await send(messages).catch((error) => {
      if (isNotApplied(error)) fates.forEach((fate) => fate.outcome = "not_applied");
      throw error;
    });
    for (const fate of fates) fate.outcome = "applied";
    this.acknowledged += fates.length;
  }

  /** Records that a listener's handler was called with the message `id`. */
  onDelivery(id: number, delivery: Delivery): void {
    this.#messages[id]!.deliveries.push(delivery);
  }

  /**
   * Checks the deliveries of all messages. Call it once the queue is empty.
   *
   * @param failed The ids of the messages that the queue gave up on, each with the number of
   *   attempts that ended because a listener lost the message.
   */
  check(failed: ReadonlyMap<number, number>): void {
    for (const { id, isPoison, outcome, deliveries } of this.#messages) {
      const message = `Message ${id}, delivered at [${deliveries.map(({ atMs }) => atMs)}],`;
      const losses = failed.get(id);
      if (outcome !== "applied" && deliveries.length === 0 && losses === undefined) continue;
      check.queue(outcome !== "not_applied", `${message} was refused`);
      if (losses === undefined) {
        check.queue(deliveries.some(({ isHandled }) => isHandled), `${message} is lost`);
      } else {
        const attempts = losses + (isPoison ? deliveries.length : 0);
        check.queue(attempts >= DELIVERY_ATTEMPTS, `${message} was given up with attempts left`);
      }
      const pairs = deliveries.slice(1).map((second, at) => ({ first: deliveries[at]!, second }));
      const repeats = pairs.filter(({ first, second }) =>
        !mayLeaseHaveExpired(first, second)
      ).length;
      check.queue(
        repeats < (isPoison ? DELIVERY_ATTEMPTS : 1),
        `${message} came twice within its lease`,
      );
      const isAlone = pairs.every(({ first, second }) => first.heldMs <= second.atMs);
      check.loss(isAlone, `${message} came again before its signal aborted`);
    }
  }
}

/**
 * Whether the lease may have ended between two deliveries. That is so if the first listener died,
 * or if a write or an outage of either listener took at least a quarter of the lease.
 */
function mayLeaseHaveExpired(first: Delivery, second: Delivery): boolean {
  const slowMs = first.listener.leaseMs / 4;
  const writes = [first, second].flatMap((
    { listener },
  ) => [...listener.writes.values(), ...listener.outages]);
  return first.listener.aliveMs < second.atMs ||
    writes.some(({ fromMs, toMs }) =>
      toMs - fromMs >= slowMs && fromMs <= second.atMs && toMs >= first.atMs - slowMs
    );
}
