// I77: A queue loses no message, delivers none that was refused, and gives none up while it has
// attempts left. A message comes again only if its handler threw or its lease may have ended.
//
// I76: The signal of a delivery aborts before another listener gets the message.
//
// A violation:
// 1. A listener receives a message, and its handler takes longer than the lease.
// 2. The listener reaches the store, but does not renew the lease.
// 3. A second listener receives the same message, which breaks I77.
//
// Exceptions:
// - A lease may have ended if the first listener has died. It may also have ended if a write or an
//   outage of either listener took a quarter of the lease.
// - Repetitions and I76 are not checked once the store may be full, as after `quota` or
//   `full-disk`. Listeners may then work without claims.

import { check, isNotApplied } from "./failures.ts";

/** The attempts of each message. */
export const ATTEMPTS = 2;

/** A message. The handler of a poisoned one always throws. */
export interface Message {
  readonly id: number;
  readonly isPoison: boolean;
}

/** The record of one listener. */
export interface Listener {
  readonly leaseMs: number;
  /** The last time at which it was seen alive; infinite once it has stopped in order. */
  aliveMs: number;
  /** The time from the first attempt of each write to its success, by its idempotency key. */
  readonly writes: Map<string, Span>;
  /** The times from a failed request to the next response of any node. Writes then wait unsent. */
  readonly outages: Span[];
}

/** A time that may not have ended yet. */
export interface Span {
  readonly fromMs: number;
  toMs: number;
}

/** One call of a handler. */
export interface Delivery {
  readonly listener: Listener;
  readonly atMs: number;
  /** The last time at which the handler found its signal not aborted. */
  heldMs: number;
  /** Whether the handler has returned. */
  isHandled: boolean;
}

interface Fate extends Message {
  outcome: "applied" | "not_applied" | "unknown";
  readonly deliveries: Delivery[];
}

/** Compares deliveries with what was enqueued. */
export class QueueChecker {
  /** The number of messages whose write has succeeded. */
  acknowledged = 0;
  readonly #fates: Fate[] = [];

  /** Notes a write of new messages, of which the flags say whether each is poisoned. */
  async enqueue(
    poisoned: readonly boolean[],
    send: (messages: readonly Message[]) => Promise<unknown>,
  ): Promise<void> {
    const messages = poisoned.map((isPoison, at) => ({ id: this.#fates.length + at, isPoison }));
    const fates = messages.map((each): Fate => ({ ...each, outcome: "unknown", deliveries: [] }));
    this.#fates.push(...fates);
    await send(messages).catch((error) => {
      if (isNotApplied(error)) fates.forEach((fate) => fate.outcome = "not_applied");
      throw error;
    });
    for (const fate of fates) fate.outcome = "applied";
    this.acknowledged += fates.length;
  }

  /** Notes the call of a handler. */
  onDelivery(id: number, delivery: Delivery): void {
    this.#fates[id]!.deliveries.push(delivery);
  }

  /**
   * Checks all messages, once the queue is empty.
   *
   * @param failed The messages that were given up, each with the attempts that its listeners have lost.
   * @param options `mayBeFull`: whether listeners may have worked without claims.
   */
  check(failed: ReadonlyMap<number, number>, { mayBeFull }: { readonly mayBeFull: boolean }): void {
    for (const { id, isPoison, outcome, deliveries } of this.#fates) {
      const message = `Message ${id}, delivered at [${deliveries.map(({ atMs }) => atMs)}],`;
      const losses = failed.get(id);
      if (outcome !== "applied" && deliveries.length === 0 && losses === undefined) continue;
      check.queue(outcome !== "not_applied", `${message} was refused`);
      if (losses === undefined) {
        check.queue(deliveries.some(({ isHandled }) => isHandled), `${message} is lost`);
      } else {
        const attempts = losses + (isPoison ? deliveries.length : 0);
        check.queue(attempts >= ATTEMPTS, `${message} was given up with attempts left`);
      }
      if (mayBeFull) continue;
      const pairs = deliveries.slice(1).map((second, at) => ({ first: deliveries[at]!, second }));
      const repeats = pairs.filter(({ first, second }) => !mayHaveLapsed(first, second)).length;
      check.queue(repeats < (isPoison ? ATTEMPTS : 1), `${message} came twice within its lease`);
      const isAlone = pairs.every(({ first, second }) => first.heldMs <= second.atMs);
      check.loss(isAlone, `${message} came again before its signal aborted`);
    }
  }
}

/** Whether a lease may have ended between two deliveries: a listener has died, or had a slow write. */
function mayHaveLapsed(first: Delivery, second: Delivery): boolean {
  const slowMs = first.listener.leaseMs / 4;
  const writes = [first, second].flatMap((
    { listener },
  ) => [...listener.writes.values(), ...listener.outages]);
  return first.listener.aliveMs < second.atMs ||
    writes.some(({ fromMs, toMs }) =>
      toMs - fromMs >= slowMs && fromMs <= second.atMs && toMs >= first.atMs - slowMs
    );
}
