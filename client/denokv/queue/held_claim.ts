// A claim whose messages a consumer handles: renews its lease, and tells the handlers when it is
// lost.

import { ClaimLostError, type Timers } from "@raftkv/client";
import type { KvValue } from "@raftkv/core/kv-connect";
import type { Delivery, Waiting } from "./delivery.ts";
import { set, type Stored } from "./layout.ts";
import type { Outbox } from "./outbox.ts";
import { BEATS_PER_LEASE } from "./reaper.ts";

/** The lease of a claim. */
export interface ClaimLease {
  readonly name: string;
  readonly key: string;
  readonly value: KvValue;
}

/** Messages that one write has claimed. */
export interface Claim {
  readonly lease: ClaimLease;
  /** The versionstamp of that write. */
  readonly versionstamp: string;
  /** The time at which the last write of the lease was sent. */
  readonly sentMs: number;
  /** Each message, with its key among the running ones. */
  readonly messages: readonly (Waiting & { readonly key: string })[];
}

/** The options of a {@linkcode HeldClaim}. */
export interface HeldClaimContext {
  readonly timers: Timers;
  readonly outbox: Outbox;
  /** Returns the reason why requests are being retried. */
  readonly obstacle: () => Error | undefined;
  readonly leaseMs: number;
}

const WHAT = "claim of a message";

/** Returns the error for a lost message. */
export function lostMessage(kind: ClaimLostError["kind"], cause?: unknown): ClaimLostError {
  return new ClaimLostError(WHAT, kind, cause);
}

/** One claim, from its write until its last result. */
export class HeldClaim {
  readonly lease: ClaimLease;
  /** The deliveries whose handlers run, by their keys among the running messages. */
  readonly deliveries: Map<string, Delivery> = new Map();
  readonly #context: HeldClaimContext;
  readonly #versionstamp: string;
  /** The time until which no reaper can end the lease. */
  #safeUntilMs = 0;
  #cancelExpiry = () => {};
  /** The number of beats since the last successful renewal was sent. */
  #beats: number;
  #isRenewing = false;
  /** The refusal of the last renewal. */
  #failure: unknown;
  #isEnded = false;

  constructor({ lease, versionstamp, sentMs }: Claim, context: HeldClaimContext) {
    const { timers, leaseMs } = context;
    this.lease = lease;
    this.#context = context;
    this.#versionstamp = versionstamp;
    this.#beats = Math.floor((timers.nowMs() - sentMs) / leaseMs * BEATS_PER_LEASE);
    this.#extend(sentMs);
  }

  /** Whether the consumer runs, and the store has left its renewals unconfirmed for long. */
  get isCutOff(): boolean {
    return this.#beats >= BEATS_PER_LEASE - 1;
  }

  /** Renews the lease, unless a renewal is under way. */
  async beat(): Promise<void> {
    const { timers, outbox } = this.#context;
    const beats = ++this.#beats;
    const sentMs = timers.nowMs();
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    try {
      await outbox.send({ mutations: [set(this.lease.key, this.lease.value)] });
      this.expireIfOverdue();
      this.#failure = undefined;
      this.#beats -= beats;
      this.#extend(sentMs);
    } catch (error) {
      // The next beat tries again.
      this.#failure = error;
    }
    this.#isRenewing = false;
  }

  /** Tells the handlers if a reaper may have ended the lease. */
  expireIfOverdue(): void {
    if (this.#context.timers.nowMs() >= this.#safeUntilMs) this.#expire();
  }

  /** Tells the handlers whose messages are not among these running ones. */
  compare(running: readonly Stored[]): void {
    const versionstamps = new Map(running.map(({ key, versionstamp }) => [key, versionstamp]));
    for (const [key, delivery] of this.deliveries) {
      const versionstamp = versionstamps.get(key);
      if (versionstamp === this.#versionstamp) continue;
      delivery.lose(lostMessage(versionstamp === undefined ? "deleted" : "overwritten"));
    }
  }

  /** Stops its timer. */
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
    const cause = this.#context.obstacle() ?? this.#failure;
    const loss = this.isCutOff ? lostMessage("unreachable", cause) : lostMessage("paused");
    for (const delivery of this.deliveries.values()) delivery.lose(loss);
  }
}
