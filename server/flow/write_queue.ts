// Holds writes back before they are proposed. Every write waits for all entries before it in the log, so
// a node keeps only a limited amount of its own clients' work there.
//
// There are three priority classes: lease renewals, small writes and costly writes. Each has a
// concurrency limit. The waiting writes of one connection form a flow, and keep their order.
//
// 1. A connection sends two large puts, A and B, and a small one, C. A is proposed, and the costly
//    class reaches its limit.
// 2. B waits in the flow of its connection. C waits behind B, although the small class has
//    capacity.
// 3. Another connection sends a small put. It has no waiting writes, so the put bypasses the queue.
// 4. The first connection renews a lease. Renewals have their own flows, so it overtakes B and C.
// 5. A gets its result. The costly class picks the next flow by fair queueing, and proposes B. The flow
//    then moves to the small class, which proposes C.
// 6. Had the time of B run out first (deadline.ts), B would have failed as not applied.

import { ApiError } from "@raftkv/core/api";
import type { CommandCopies } from "@raftkv/core/replica";
import type { Host } from "../host/host.ts";
import { DuplicateWriteGroups } from "./copy_groups.ts";
import { shouldShedFromStandingQueue } from "./deadline.ts";
import * as limits from "./limits.ts";
import { ThreadTimePacer } from "./pacer.ts";
import { type ConnectionWriteFlow, WritePriorityClassQueue } from "./priority_class.ts";

/** A connection that can have many requests in flight, such as a WebSocket. */
export interface PipelinedConnection {
  /** The total size of the connection's pending requests. */
  readonly pendingBytes: number;
}

/** A write that is not proposed yet. */
export interface QueuedWrite {
  readonly payload: Uint8Array;
  /** The estimated work of applying the write, from `writeCostOf`. */
  readonly cost: number;
  /** The connection that sent the write, if any. Its writes keep their order, except renewals. */
  readonly connection: Partial<PipelinedConnection> | undefined;
  /** Identifies the client, such as by its access token, for fair queueing. */
  readonly owner: string;
  /** Whether the write is a lease renewal that may overtake all other writes. */
  readonly isRenewal?: boolean;
  readonly deadlineMs: number;
  /** Proposes the write, and calls `onEnd` when it has a result or has failed. */
  readonly propose: (onEnd: () => void) => void;
  /** Called with the error if the write is rejected without ever being proposed. */
  readonly reject: (failure: ApiError) => void;
}

interface WriteQueueOptions {
  readonly replica: { readonly term: number; readonly leaderId: string | null };
  readonly copies: Pick<CommandCopies<unknown>, "hashOf" | "isCopy">;
  readonly host: Host;
  /** The size of the node's byte budget, of which waiting writes may take a share. */
  readonly budgetBytes?: number;
  /** Overrides the limits on small writes and on lease renewals in flight. */
  readonly writesMax?: number;
}

interface WriteQueueEntry {
  readonly write: QueuedWrite;
  readonly priority: WritePriorityClassQueue<WriteQueueEntry>;
  readonly flow: ConnectionWriteFlow<WriteQueueEntry>;
  readonly owner: string;
  /**
   * The amount that the write counts toward the limit of its class. For a costly write, that is its
   * estimated cost plus `LOG_ENTRY_FIXED_COST`, up to the whole limit. For any other it is 1.
   */
  readonly cost: number;
  readonly sizeBytes: number;
  readonly sinceMs: number;
}

/**
 * Holds back the writes of a node's clients, so that only a limited amount of work is in the log at
 * a time.
 */
export class WriteQueue {
  readonly #options: WriteQueueOptions;
  readonly #renewals: WritePriorityClassQueue<WriteQueueEntry>;
  readonly #small: WritePriorityClassQueue<WriteQueueEntry>;
  readonly #costly: WritePriorityClassQueue<WriteQueueEntry>;
  readonly #waiting = new Map<QueuedWrite, WriteQueueEntry>();
  readonly #flows = new Map<object | undefined, ConnectionWriteFlow<WriteQueueEntry>>();
  readonly #renewalFlows = new Map<object | undefined, ConnectionWriteFlow<WriteQueueEntry>>();
  readonly #copies: DuplicateWriteGroups<QueuedWrite>;
  /**
   * Paces the rejections: thousands of writes may time out together, and sending a failure costs
   * almost as much as sending a result.
   */
  readonly #rejections: ThreadTimePacer;
  #isDraining = false;
  /** The last time at which a renewal was proposed. */
  #renewedAtMs = -Infinity;
  #term: number;
  #sweptAtMs = -Infinity;

  constructor(options: WriteQueueOptions) {
    const { writesMax, budgetBytes = Infinity } = options;
    const bytesMax = Math.min(
      limits.WRITE_QUEUE_CLASS_BYTES_MAX,
      limits.WRITE_QUEUE_CLASS_BUDGET_SHARE_MAX * budgetBytes,
    );
    this.#options = options;
    this.#term = options.replica.term;
    this.#copies = new DuplicateWriteGroups(options.copies);
    this.#rejections = new ThreadTimePacer(options.host);
    this.#renewals = new WritePriorityClassQueue(
      writesMax ?? limits.LEASE_RENEWALS_IN_FLIGHT_MAX,
      bytesMax,
    );
    this.#small = new WritePriorityClassQueue(
      writesMax ?? limits.SMALL_WRITES_IN_FLIGHT_MAX,
      bytesMax,
    );
    this.#costly = new WritePriorityClassQueue(limits.COSTLY_WRITES_IN_FLIGHT_COST_MAX, bytesMax);
  }

  /**
   * The fast path: if a small write may be proposed without queueing, counts it as in flight and
   * returns the function to call when it ends. Otherwise returns null.
   */
  maybeBypassQueue(cost: number, connection: QueuedWrite["connection"]): (() => void) | null {
    const isFirst = !this.#small.hasFlows && !this.#flows.has(connection);
    const passes = isFirst && this.#small.hasRoom && this.#isSmall(cost, connection);
    return passes ? this.#small.begin(1) : null;
  }

  /** Proposes a write now or later, or rejects it as `overloaded`, `no_leader` or `stopping`. */
  add(write: QueuedWrite): void {
    const { connection, isRenewal, owner } = write;
    const isSmall = this.#isSmall(write.cost, connection);
    const priority = isRenewal ? this.#renewals : isSmall ? this.#small : this.#costly;
    const sizeBytes = Math.max(write.payload.length, limits.QUEUED_WRITE_CHARGE_BYTES_MIN);
    if (this.#isDraining && !priority.isEmpty) return write.reject(new ApiError("stopping"));
    if (!priority.maybeAdmit(owner, sizeBytes)) return write.reject(OVERLOADED_ERROR);
    const cost = priority === this.#costly
      ? Math.min(
        Math.ceil(write.cost) + limits.LOG_ENTRY_FIXED_COST,
        limits.COSTLY_WRITES_IN_FLIGHT_COST_MAX,
      )
      : 1;
    const sinceMs = this.#options.host.clock.nowMs();
    const flow = this.#flowsOf(write).getOrInsert(connection ?? write, { writes: [], sinceMs });
    const waiting = { write, priority, flow, owner, cost, sizeBytes, sinceMs };
    this.#waiting.set(write, waiting);
    this.#copies.add(write);
    if (flow.writes.push(waiting) === 1) this.#schedule(flow, sinceMs);
    this.#advance(sinceMs);
  }

  /** Proposes a write at once, if it still waits. */
  expedite(write: QueuedWrite): void {
    const waiting = this.#waiting.get(write);
    if (waiting !== undefined) this.#propose(waiting, this.#options.host.clock.nowMs());
  }

  /**
   * Rejects the writes that have waited too long, and proposes those that fit. Call it after each
   * cycle of the replica.
   */
  advance(): void {
    if (this.#waiting.size > 0) this.#advance(this.#options.host.clock.nowMs());
  }

  /**
   * For a graceful stop: from now on, refuses a write if others of its class are waiting. Returns
   * whether no small writes or renewals wait any more.
   */
  drain(): boolean {
    this.#isDraining = true;
    return this.#small.isEmpty && this.#renewals.isEmpty;
  }

  /** Rejects all waiting writes with `stopping`. */
  stop(): void {
    const failure = new ApiError("stopping");
    for (const waiting of this.#waiting.values()) {
      this.#remove(waiting);
      waiting.write.reject(failure);
    }
  }

  #isSmall(cost: number, connection: QueuedWrite["connection"]): boolean {
    // While costly writes wait, a connection with many pending requests may overtake them with only
    // a few small writes.
    const bytesMax = this.#costly.isEmpty
      ? limits.WEBSOCKET_COSTLY_BACKLOG_BYTES
      : limits.SMALL_REQUEST_BYTES;
    return cost <= limits.SMALL_WRITE_COST_MAX && (connection?.pendingBytes ?? 0) <= bytesMax;
  }

  #advance(nowMs: number): void {
    this.#forgetSlowWrites(nowMs);
    if (nowMs >= this.#sweptAtMs + EXPIRY_SWEEP_INTERVAL_MS) this.#sweep(nowMs);
    for (;;) {
      const priority = [this.#renewals, this.#small, this.#costly]
        .find(({ hasRoom, hasFlows }) => hasRoom && hasFlows);
      if (priority === undefined) return;
      const flow = priority.nextFlow();
      // The flow may have waited here for a write that has timed out since.
      if (flow.writes[0]?.priority === priority) this.#propose(flow.writes[0], nowMs);
      this.#schedule(flow, nowMs);
    }
  }

  #forgetSlowWrites(nowMs: number): void {
    const { term, leaderId } = this.#options.replica;
    // Writes sent to an earlier leader may get no response until their deadline.
    if (term !== this.#term) this.#costly.forgetInFlight();
    this.#term = term;
    // A renewal takes effect from the time at which the leader appends it, so it must not wait for
    // earlier ones to commit.
    if (leaderId !== null && nowMs >= this.#renewedAtMs + RENEWAL_SLOTS_RESET_AFTER_MS) {
      this.#renewals.forgetInFlight();
    }
  }

  /** Queues a flow in the class of its first write. A copy of a write under way is proposed at once. */
  #schedule(flow: ConnectionWriteFlow<WriteQueueEntry>, nowMs: number): void {
    for (let first; (first = flow.writes[0]) !== undefined;) {
      if (!this.#copies.isUnderWay(first.write)) return first.priority.schedule(flow);
      this.#propose(first, nowMs);
    }
  }

  /**
   * Proposes a write unless it has waited too long, together with those of its copies that are
   * first in their flows.
   */
  #propose(waiting: WriteQueueEntry, nowMs: number): void {
    if (this.#maybeExpire(waiting, nowMs)) return;
    const { write, priority, owner, cost, sizeBytes } = waiting;
    if (priority === this.#renewals) this.#renewedAtMs = nowMs;
    const onEnd = priority.begin(this.#copies.isUnderWay(write) ? 0 : cost);
    this.#remove(waiting);
    priority.release(owner, sizeBytes);
    const copies = this.#copies.onProposed(write);
    write.propose(() => {
      this.#copies.delete(write);
      onEnd();
      // A costly write may end between two cycles of the replica.
      if (priority === this.#costly) this.advance();
    });
    for (const copy of copies) {
      const other = this.#waiting.get(copy);
      if (other !== undefined && other.flow.writes[0] === other) this.#propose(other, nowMs);
    }
  }

  #sweep(nowMs: number): void {
    this.#sweptAtMs = nowMs;
    for (const waiting of this.#waiting.values()) this.#maybeExpire(waiting, nowMs);
    for (const priority of [this.#renewals, this.#small, this.#costly]) priority.dropEmptyFlows();
  }

  /**
   * Rejects a write if it has waited too long, and returns whether it did. Its size stays counted
   * in its class until the paced rejection has run.
   */
  #maybeExpire(waiting: WriteQueueEntry, nowMs: number): boolean {
    const { write, priority, flow, owner, sizeBytes, sinceMs } = waiting;
    const wait = { waitedMs: nowMs - sinceMs, standingMs: nowMs - flow.sinceMs };
    if (!shouldShedFromStandingQueue(write.deadlineMs - sinceMs, wait)) return false;
    const failure = this.#options.replica.leaderId === null ? NO_LEADER_ERROR : OVERLOADED_ERROR;
    this.#remove(waiting);
    this.#copies.delete(write);
    this.#rejections.run(() => {
      priority.release(owner, sizeBytes);
      write.reject(failure);
    }, priority);
    return true;
  }

  #remove(waiting: WriteQueueEntry): void {
    const { write, flow: { writes } } = waiting;
    this.#waiting.delete(write);
    writes.splice(writes.indexOf(waiting), 1);
    if (writes.length === 0) this.#flowsOf(write).delete(write.connection ?? write);
  }

  #flowsOf(
    { isRenewal }: QueuedWrite,
  ): Map<object | undefined, ConnectionWriteFlow<WriteQueueEntry>> {
    return isRenewal ? this.#renewalFlows : this.#flows;
  }
}

/** The minimum time between two scans of the whole queue for writes that have waited too long. */
const EXPIRY_SWEEP_INTERVAL_MS = 50;
/**
 * If no lease renewal was proposed for this long and there is a leader, those in flight stop
 * counting toward their limit, so that waiting renewals can proceed.
 */
const RENEWAL_SLOTS_RESET_AFTER_MS = 250;

// These errors are shared, since a stack trace for each of thousands of failures would cost more
// than the rest of their work.
const OVERLOADED_ERROR = new ApiError("overloaded");
const NO_LEADER_ERROR = new ApiError("no_leader");
