// Finds work that has stopped without an error: a disk operation that does not end, entries that do
// not commit, and followers that store nothing. Heartbeats need no disk, so all nodes look well meanwhile.
// server/flow/disk_operations.ts lists the disk operations.

import type { HostJson } from "@raftkv/core/api";
import type { LogIndex, Member, NodeId, NodeStatus } from "@raftkv/core/raft";
import { LogThrottle } from "@raftkv/core/reminder";
import type { DiskOperation } from "../flow/disk_operations.ts";
import { READ_FILES, type ReadFile, STALL_THRESHOLD_MS } from "../flow/disk_reads.ts";
import type { NodeEvent } from "./node_events.ts";

/**
 * The most time that counts between two calls of `review`, which are normally closer together. A
 * longer gap means that the process was paused.
 */
const TIME_COUNTED_PER_CHECK_MS_MAX = 1_000;

/** The work for which a node waits. */
export interface PendingWork {
  /**
   * A number that identifies the oldest unfinished disk write, and changes when that advances; null
   * if there is none.
   */
  readonly write: number | null;
  /** The oldest unfinished operation on the data directory, whether or not it is part of that write. */
  readonly operation: DiskOperation | null;
  /** A number like `write` for the oldest unfinished read of each kind of file. */
  readonly reads: Readonly<Record<ReadFile, { readonly oldest: number | null }>>;
  readonly status: Pick<NodeStatus, "role" | "commitIndex" | "lastIndex">;
  readonly members: readonly Pick<Member, "id">[];
  /** The match index of each connected follower that lacks entries. */
  readonly followers: ReadonlyMap<NodeId, LogIndex>;
  /** Whether this node has yet to read something from its disk for a follower. */
  readonly isReadingFor: (follower: NodeId) => boolean;
}

/**
 * Detects and reports stalls of a node: disk work, a commit or a follower that makes no progress.
 */
export class StallDetector {
  /** Times the writes for which the log waits. */
  readonly sync: StallTimer;
  /** Times each operation on the data directory, such as one of the node's own snapshot. */
  readonly operation: StallTimer;
  readonly commit: StallTimer;
  readonly reads: Readonly<Record<ReadFile, StallTimer>>;
  readonly #followers = new Map<NodeId, StallTimer>();
  readonly #onEvent: (event: NodeEvent) => void;
  #reviewedMs = 0;
  /** The name of the operation that `operation` is timing. */
  #operationName = "";

  constructor(onEvent: (event: NodeEvent) => void) {
    this.#onEvent = onEvent;
    this.sync = new StallTimer((kind, waitedMs) => onEvent({ kind, what: "sync", waitedMs }));
    this.operation = new StallTimer((kind, waitedMs) =>
      onEvent({ kind, what: "sync", operation: this.#operationName, waitedMs })
    );
    this.commit = new StallTimer((kind, waitedMs) => onEvent({ kind, what: "commit", waitedMs }));
    const timerOf = (file: ReadFile) =>
      new StallTimer((kind, waitedMs) => onEvent({ kind, what: "read", file, waitedMs }));
    this.reads = {
      log: timerOf("log"),
      snapshot: timerOf("snapshot"),
      scratch: timerOf("scratch"),
    };
  }

  /** For how long disk work other than a read has not advanced. */
  get pendingSyncMs(): number {
    return Math.max(this.sync.ms, this.operation.ms);
  }

  /** Returns the current stalls, as fields of the node's host status. */
  jsonOf({ isShortOfRoom }: { readonly isShortOfRoom: boolean }): Pick<
    HostJson,
    "pendingSyncMs" | "pendingOperation" | "stalledReads" | "pendingCommitMs" | "stalledFollowers"
  > {
    // Of two stalls, the older one is the cause. But on a full disk the log also waits for free space.
    const isOfOperation = this.operation.isStalled &&
      (isShortOfRoom || this.operation.ms > this.sync.ms);
    const stalledReads = READ_FILES.filter((file) => this.reads[file].isStalled)
      .map((file) => ({ file, stalledMs: this.reads[file].ms }));
    const stalledFollowers = [...this.#followers].filter(([, wait]) => wait.isStalled)
      .map(([id, { ms }]) => ({ id, stalledMs: ms }));
    return {
      ...isOfOperation
        ? { pendingSyncMs: this.operation.ms, pendingOperation: this.#operationName }
        : this.sync.isStalled && { pendingSyncMs: this.sync.ms },
      ...stalledReads.length > 0 && { stalledReads },
      ...this.commit.isStalled && { pendingCommitMs: this.commit.ms },
      ...stalledFollowers.length > 0 && { stalledFollowers },
    };
  }

  /** Returns for how long a follower of this node has lacked entries and stored none. */
  followerMs(id: NodeId): number {
    return this.#followers.get(id)?.ms ?? 0;
  }

  /**
   * Called periodically. Measures for how long each kind of pending work has not advanced, and
   * reports stalls.
   */
  review(work: PendingWork, nowMs: number): void {
    const { write, operation, reads, status, members, followers, isReadingFor } = work;
    const time = {
      nowMs,
      passedMs: Math.min(nowMs - this.#reviewedMs, TIME_COUNTED_PER_CHECK_MS_MAX),
    };
    this.#reviewedMs = nowMs;
    const isLeader = status.role === "leader";
    const { commitIndex, lastIndex } = status;
    this.sync.review(write, time);
    // A stalled write has a stalled operation in it, which needs no second report.
    this.operation.review(operation?.step ?? null, { ...time, isSilent: this.sync.isStalled });
    this.#operationName = operation?.name ?? "";
    for (const file of READ_FILES) this.reads[file].review(reads[file].oldest, time);
    const isReadLate = this.reads.log.ms > 0 || this.reads.snapshot.ms > 0;
    this.commit.review(isLeader && commitIndex < lastIndex ? commitIndex : null, time);
    for (const peer of followers.keys()) {
      if (!this.#followers.has(peer)) this.#followers.set(peer, this.#waitFor(peer));
    }
    for (const [peer, wait] of this.#followers) {
      // A follower is not at fault while it waits for this node's disk.
      wait.review(isReadLate && isReadingFor(peer) ? null : followers.get(peer) ?? null, time);
      const mayLag = followers.has(peer) || (isLeader && members.some(({ id }) => id === peer));
      if (!mayLag) this.#followers.delete(peer);
    }
  }

  #waitFor(peer: NodeId): StallTimer {
    return new StallTimer((kind, waitedMs) =>
      this.#onEvent({ kind, what: "follower", peer, waitedMs })
    );
  }
}

type ReportStall = (kind: "stalled" | "stall_ended", waitedMs: number) => void;

/**
 * Times the wait for one kind of work. A stall that persists or recurs is reported at growing
 * intervals.
 */
class StallTimer {
  readonly #report: ReportStall;
  readonly #reminder = new LogThrottle();
  #position: number | null = null;
  #ms = 0;
  #isReported = false;

  constructor(report: ReportStall) {
    this.#report = report;
  }

  /** The time for which the work has not advanced; 0 if there is none. */
  get ms(): number {
    return Math.round(this.#ms);
  }

  get isStalled(): boolean {
    return this.#ms >= STALL_THRESHOLD_MS;
  }

  /** @param position A number that changes when the work advances; null if none is pending. */
  review(
    position: number | null,
    time: { readonly nowMs: number; readonly passedMs: number; readonly isSilent?: boolean },
  ) {
    if (position === null || position !== this.#position) return this.#restartAt(position);
    this.#ms += time.passedMs;
    if (!this.isStalled || time.isSilent || !this.#reminder.isDue(time.nowMs)) return;
    this.#isReported = true;
    this.#report("stalled", this.ms);
  }

  #restartAt(position: number | null): void {
    if (this.#isReported) this.#report("stall_ended", this.ms);
    this.#isReported = false;
    this.#position = position;
    this.#ms = 0;
  }
}
