// The claims that a consumer holds: renews them, and checks that the store still has their messages.

import type { ListenerConnection } from "../connection.ts";
import { KV_LIMITS } from "../refusal.ts";
import { InterruptibleSleep } from "./interruptible_sleep.ts";
import { type Claim, HeldClaim } from "./held_claim.ts";
import { queueEntriesIn } from "./layout.ts";
import type { Outbox } from "./outbox.ts";
import type { Queue } from "./queue.ts";
import { RENEWALS_PER_LEASE } from "./reaper.ts";

interface HeldClaimsContext {
  readonly connection: ListenerConnection;
  readonly queue: Queue;
  readonly outbox: Outbox;
  readonly leaseMs: number;
  /** Aborted when the consumer no longer waits for its running handlers. */
  readonly closing: AbortSignal;
}

/**
 * The longest interval between two reads that check whether the claimed messages still exist. It
 * polls because a watch would take a connection for every ten messages.
 */
const CLAIM_CHECK_INTERVAL_MS_MAX = 500;

/** Renews the claims that one consumer holds, and checks periodically that they still exist. */
export class HeldClaims {
  readonly #context: HeldClaimsContext;
  /** The claims by the keys of their leases. */
  readonly #claims = new Map<string, HeldClaim>();
  readonly #wakeups = new Set<InterruptibleSleep>();

  constructor(context: HeldClaimsContext) {
    this.#context = context;
  }

  /** Whether a lease key belongs to one of these claims. */
  has(key: string): boolean {
    return this.#claims.has(key);
  }

  all(): readonly HeldClaim[] {
    return [...this.#claims.values()];
  }

  /** Starts to hold a claim. */
  add(claim: Claim): HeldClaim {
    const { connection: { timers, waitReason }, outbox, leaseMs } = this.#context;
    const held = new HeldClaim(claim, { timers, waitReason, outbox, leaseMs });
    this.#claims.set(claim.lease.key, held);
    for (const wakeup of this.#wakeups) wakeup.ring();
    return held;
  }

  /** Stops renewing a claim. */
  delete(held: HeldClaim): void {
    held.end();
    this.#claims.delete(held.lease.key);
  }

  /** Starts the loops that renew and check the claims until the consumer is closed. */
  keep(): void {
    const beatMs = this.#context.leaseMs / RENEWALS_PER_LEASE;
    void this.#repeat(beatMs, () => this.#claims.forEach((held) => void held.renew()));
    let earlier = new Set<HeldClaim>();
    void this.#repeat(Math.min(beatMs, CLAIM_CHECK_INTERVAL_MS_MAX), () => {
      // Only check claims that existed at the previous check, so that a short claim costs no read.
      const lasting = this.all().filter((held) => earlier.has(held) && held.deliveries.size > 0);
      earlier = new Set(this.all());
      return this.#check(lasting);
    });
  }

  /** Runs work every `pauseMs` while there are claims, until the consumer is closed. */
  async #repeat(pauseMs: number, work: () => void | Promise<void>): Promise<void> {
    const { connection: { timers }, closing } = this.#context;
    const wakeup = new InterruptibleSleep(timers, closing);
    const pause = new InterruptibleSleep(timers, closing);
    this.#wakeups.add(wakeup);
    for (;;) {
      if (this.#claims.size === 0) await wakeup.wait();
      await pause.wait(pauseMs);
      if (closing.aborted) return;
      await work();
    }
  }

  async #check(claims: readonly HeldClaim[]): Promise<void> {
    for (let at = 0; at < claims.length; at += KV_LIMITS.ranges) {
      const some = claims.slice(at, at + KV_LIMITS.ranges);
      const ranges = some.map(({ lease }) => ({
        ...this.#context.queue.rangeOfClaim(lease.key),
        limit: KV_LIMITS.checks,
        keysOnly: true,
      }));
      // A failed read can be ignored: the lease's expiry reveals an outage, and the write of each
      // result has its own check.
      const found = await this.#context.connection.read(ranges).catch(() => null);
      if (found === null) return;
      some.forEach((held, index) => held.compare(queueEntriesIn(found[index])));
    }
  }
}
