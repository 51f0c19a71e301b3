// A claim whose messages a consumer handles: renews its lease, and tells the handlers when it is
// lost.

import { ClaimLostError, type Timers } from "@raftkv/client";
import type { KvValue } from "@raftkv/core/kv-connect";
import type { Delivery, WaitingMessage } from "./delivery.ts";
import { type QueueEntry, setMutation } from "./layout.ts";
import type { Outbox } from "./outbox.ts";
import { RENEWALS_PER_LEASE } from "./reaper.ts";

/** The lease key of a claim, which its consumer rewrites periodically to show that it is alive. */
export interface ClaimLease {
  readonly key: string;
  readonly value: KvValue;
}

/** A batch of queue messages that a consumer has claimed with one write. */
export interface Claim {
  readonly lease: ClaimLease;
  /** The versionstamp of the write that claimed the messages. */
  readonly versionstamp: string;
  /** The time at which the last write of the lease was sent. */
  readonly sentMs: number;
  /** The claimed messages, each with its new key under `running`. */
  readonly messages: readonly ClaimedMessage[];
}

/** A message of a claim. */
export interface ClaimedMessage extends WaitingMessage {
  readonly key: string;
}

interface HeldClaimContext {
  readonly timers: Timers;
  readonly outbox: Outbox;
  /** Returns the reason why requests are being retried. */
  readonly waitReason: () => Error | undefined;
  readonly leaseMs: number;
}

const CLAIM_NAME_IN_ERRORS = "claim of a message";

/** Creates the error that tells a handler that the claim of its message was lost. */
export function claimLostError(kind: ClaimLostError["kind"], cause?: unknown): ClaimLostError {
  return new ClaimLostError(CLAIM_NAME_IN_ERRORS, kind, cause);
}

/**
 * A claim that a consumer holds until all its messages have results. Renews the lease, and tells
 * the handlers of a loss.
 */
export class HeldClaim {
  readonly lease: ClaimLease;
  /** The deliveries whose handlers are running, by their message's key under `running`. */
  readonly deliveries: Map<string, Delivery> = new Map();
  readonly #context: HeldClaimContext;
  readonly #versionstamp: string;
  /** The time until which no reaper can end the lease. */
  #safeUntilMs = 0;
  #cancelExpiry = () => {};
  /**
   * The number of renewal intervals since the last successful write of the lease was sent. Each
   * call of `renew` adds one, so a pause of the process counts only once, however long it is.
   */
  #unconfirmedIntervals: number;
  #isRenewing = false;
  /** The error of the last renewal, if it failed. */
  #failure: unknown;
  #isEnded = false;

  constructor({ lease, versionstamp, sentMs }: Claim, context: HeldClaimContext) {
    const { timers, leaseMs } = context;
    this.lease = lease;
    this.#context = context;
    this.#versionstamp = versionstamp;
    this.#unconfirmedIntervals = Math.floor(
      (timers.nowMs() - sentMs) / leaseMs * RENEWALS_PER_LEASE,
    );
    this.#extend(sentMs);
  }

  /**
   * Whether the store seems unreachable: the process has kept running, but for most of the lease's
   * length no renewal was confirmed.
   */
  get isCutOff(): boolean {
    return this.#unconfirmedIntervals >= RENEWALS_PER_LEASE - 1;
  }

  /** Renews the lease, unless a renewal is under way. */
  async renew(): Promise<void> {
    const { timers, outbox } = this.#context;
    const intervals = ++this.#unconfirmedIntervals;
    const sentMs = timers.nowMs();
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    try {
      await outbox.send({ mutations: [setMutation(this.lease.key, this.lease.value)] });
      this.expireIfOverdue();
      this.#failure = undefined;
      this.#unconfirmedIntervals -= intervals;
      this.#extend(sentMs);
    } catch (error) {
      // The next renewal interval tries again.
      this.#failure = error;
    }
    this.#isRenewing = false;
  }

  /**
   * Aborts the handlers' signals if the lease has gone unrenewed for so long that a reaper may have
   * ended it.
   */
  expireIfOverdue(): void {
    if (this.#context.timers.nowMs() >= this.#safeUntilMs) this.#expire();
  }

  /**
   * Compares the claim with the store's `running` entries. Aborts the signal of each handler whose
   * message was deleted or overwritten.
   */
  compare(running: readonly QueueEntry[]): void {
    const versionstamps = new Map(running.map(({ key, versionstamp }) => [key, versionstamp]));
    for (const [key, delivery] of this.deliveries) {
      const versionstamp = versionstamps.get(key);
      if (versionstamp === this.#versionstamp) continue;
      delivery.lose(claimLostError(versionstamp === undefined ? "deleted" : "overwritten"));
    }
  }

  /** Stops the timer that reports the expiry of the lease. */
  end(): void {
    this.#isEnded = true;
    this.#cancelExpiry();
  }

  #extend(sentMs: number): void {
    const { timers, leaseMs } = this.#context;
    this.#safeUntilMs = sentMs + leaseMs;
    this.#cancelExpiry();
    if (this.#isEnded) return;
    const leftMs = Math.max(0, this.#safeUntilMs - timers.nowMs());
    this.#cancelExpiry = timers.after(leftMs, () => this.#expire());
  }

  #expire(): void {
    const cause = this.#context.waitReason() ?? this.#failure;
    const loss = this.isCutOff ? claimLostError("unreachable", cause) : claimLostError("paused");
    for (const delivery of this.deliveries.values()) delivery.lose(loss);
  }
}
