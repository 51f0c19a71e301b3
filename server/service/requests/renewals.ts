// Batches lease renewals before they enter the write queue. Idle clients send little else, and an
// entry by itself costs a sync and several messages on every node. So while many renewals arrive, a
// node holds them back for at most one heartbeat interval.
//
// A renewal is not held if that could let its lease expire, or slow down a client that waits for it
// before it sends the next. Any other write of a client first flushes the held renewals, so they stay
// ahead of it.

import type { QueuedWrite, WriteQueue } from "../../flow/mod.ts";
import type { Clock, Timer } from "../../host/host.ts";

/** The time to live of a lease and its remaining time, according to this node's state. */
export interface LeaseLifetime {
  readonly ttlMs: number;
  readonly leftMs: number;
}

/** The dependencies and the heartbeat interval of `LeaseRenewalBatcher`. */
interface LeaseRenewalBatcherOptions {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly queue: Pick<WriteQueue, "add" | "expedite">;
  /** Returns the time to live and the remaining time of a lease; null if the node cannot tell. */
  readonly termOf: (lease: number) => LeaseLifetime | null;
}

/**
 * Delays lease renewals briefly to batch them, and keeps them in order with the grant and the
 * revocation of their lease.
 */
export class LeaseRenewalBatcher {
  readonly #options: LeaseRenewalBatcherOptions;
  /** The renewals of each lease that are held or in the queue. */
  readonly #waiting = new Map<number, Set<QueuedWrite>>();
  /** The number of pending grants and revocations of each lease. */
  readonly #changes = new Map<number, number>();
  readonly #lastRenewalMs = new WeakMap<object, number>();
  #held: QueuedWrite[] = [];
  #isStopping = false;
  #timer: Timer | null = null;
  /** A leaky bucket that counts recent renewals: its level, and when that was last updated. */
  #recent = 0;
  #recentAtMs = 0;

  constructor(options: LeaseRenewalBatcherOptions) {
    this.#options = options;
  }

  /** Whether a renewal of this lease may overtake other writes. */
  mayOvertake(lease: number): boolean {
    return !this.#changes.has(lease);
  }

  /**
   * Called before a lease is granted or revoked, so that its waiting renewals go first. Returns the
   * callback to call when the grant or revocation has ended.
   */
  onChange(lease: number): () => void {
    this.flush();
    for (const write of this.#waiting.get(lease) ?? []) this.#options.queue.expedite(write);
    this.#changes.set(lease, (this.#changes.get(lease) ?? 0) + 1);
    return () => {
      const count = this.#changes.get(lease)! - 1;
      if (count === 0) this.#changes.delete(lease);
      else this.#changes.set(lease, count);
    };
  }

  /** Hands a renewal to the queue, now or within a heartbeat. */
  add(lease: number, given: QueuedWrite): void {
    const all = this.#waiting.get(lease) ?? new Set();
    const leave = () => {
      all.delete(write);
      if (all.size === 0) this.#waiting.delete(lease);
    };
    const write: QueuedWrite = {
      ...given,
      isRenewal: true,
      propose: (onEnd) => {
        leave();
        given.propose(onEnd);
      },
      reject: (failure) => {
        leave();
        given.reject(failure);
      },
    };
    this.#waiting.set(lease, all.add(write));
    this.#held.push(write);
    const { clock, heartbeatMs } = this.#options;
    if (this.#mayHold(lease, write)) this.#timer ??= clock.setTimer(heartbeatMs, this.flush);
    else this.flush();
  }

  /** Hands the held renewals to the queue. */
  readonly flush = (): void => {
    if (this.#held.length === 0) return;
    const held = this.#held;
    this.#held = [];
    this.#timer?.cancel();
    this.#timer = null;
    for (const write of held) this.#options.queue.add(write);
  };

  /** Flushes the held renewals, and holds no further ones. Called before the node stops. */
  stopHolding(): void {
    this.#isStopping = true;
    this.flush();
  }

  #mayHold(lease: number, { connection, deadlineMs }: QueuedWrite): boolean {
    if (connection === undefined || this.#isStopping) return false;
    const { clock, heartbeatMs, termOf } = this.#options;
    const nowMs = clock.nowMs();
    // A connection's first renewal is never held: a client without HTTP keep-alive may have sent
    // another just now.
    const lastMs = this.#lastRenewalMs.get(connection) ?? nowMs;
    this.#lastRenewalMs.set(connection, nowMs);
    if (nowMs - lastMs < 2 * heartbeatMs || !this.#countArrival(nowMs)) return false;
    const term = termOf(lease);
    const spareMs = HELD_RENEWAL_HEARTBEATS_LEFT_MIN * heartbeatMs;
    return term !== null && term.leftMs >= Math.max(term.ttlMs / 2, spareMs) &&
      deadlineMs - nowMs >= spareMs;
  }

  /** Counts a renewal, and returns whether they arrive fast enough to be worth batching. */
  #countArrival(nowMs: number): boolean {
    const leaked = UNBATCHED_RENEWALS_PER_HEARTBEAT * (nowMs - this.#recentAtMs) /
      this.#options.heartbeatMs;
    this.#recent = Math.min(Math.max(0, this.#recent - leaked) + 1, 2 * RENEWAL_BATCHING_THRESHOLD);
    this.#recentAtMs = nowMs;
    return this.#recent >= RENEWAL_BATCHING_THRESHOLD;
  }
}

/**
 * How many renewals drain from the leaky bucket per heartbeat interval. Batching begins once
 * `RENEWAL_BATCHING_THRESHOLD` more have arrived than this rate accounts for.
 */
const UNBATCHED_RENEWALS_PER_HEARTBEAT = 2;
const RENEWAL_BATCHING_THRESHOLD = 8;
/**
 * A renewal is held only if both its lease and its request's timeout have at least this many
 * heartbeat intervals left.
 */
const HELD_RENEWAL_HEARTBEATS_LEFT_MIN = 10;
