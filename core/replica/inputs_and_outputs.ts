// Inputs and outputs of a replica. The host (the server or the simulator) passes them between the
// replica and clients, peers and disk.

import type { ComparisonRound, ContentHash } from "../raft/comparison_message.ts";
import type { Configuration, Member } from "../raft/membership/configuration.ts";
import type { BatchId, LogIndex, LogPosition, NodeId, Term } from "../raft/ids.ts";
import type { StoredEntry } from "../raft/entry.ts";
import type { DiskStalls, EntryReader } from "../raft/log/entry_reads.ts";
import type { MembershipChange, MembershipRefusal } from "../raft/membership/membership.ts";
import type {
  Envelope,
  Message,
  NodeStatus,
  ProposalFailure,
  ReadProof,
  TransferRefusal,
  WriteTimes,
} from "../raft/message.ts";
import type { RaftTask } from "../raft/outbox.ts";
import type { PersistBatch } from "../raft/persist.ts";
import type { BackupState, MemberReport } from "../raft/report_message.ts";
import type { SnapshotChunk, SnapshotMeta, SnapshotPoint } from "../raft/snapshot/snapshot.ts";
import type { StateRestorer } from "./state_machine.ts";
import type { StateView, WithView } from "./state_view.ts";

/**
 * Identifies a client's request. The host uses each id once. Requests that must be retried are sent
 * in the order of their ids.
 */
export type RequestId = number;

/**
 * The proof that a leader needs before it serves a read.
 * - `linearizable`: a quorum responds to a heartbeat that was sent after the read arrived.
 * - `lease`: the leader has a lease, during which a quorum elects no other leader. Without one, the
 *   read is served like a `linearizable` one. The result is equally fresh, provided that the clocks
 *   drift no more than `RaftTiming.leaseDriftMs`.
 */
export type ReadMode = "linearizable" | "lease";

/** An event that the host passes to a replica. */
export type Input =
  /** Time has passed. */
  | { readonly kind: "tick" }
  /** A message from a peer. */
  | { readonly kind: "message"; readonly from: NodeId; readonly message: Message }
  /** A client's command. `deadlineMs` is a time of the monotonic clock, as everywhere. */
  | {
    readonly kind: "propose";
    readonly requestId: RequestId;
    /**
     * The replica takes ownership of these bytes, as it does with a message: they become part of
     * the log.
     */
    readonly payload: Uint8Array;
    readonly deadlineMs: number;
    /** Whether the reply should contain timings. */
    readonly isTraced?: boolean;
    /** The first of the pending commands that this one must not overtake. */
    readonly followsId?: RequestId | undefined;
  }
  /** A client's read. It must see all writes that were acknowledged before. */
  | {
    readonly kind: "read";
    readonly requestId: RequestId;
    readonly deadlineMs: number;
    /** Default: `linearizable`. */
    readonly mode?: ReadMode;
  }
  /**
   * A client waits until the node has caught up enough to serve stale reads; see
   * `Replica.hasState`.
   */
  | { readonly kind: "await_state"; readonly requestId: RequestId; readonly deadlineMs: number }
  /** A client's query for the status of all members. */
  | { readonly kind: "cluster_status"; readonly requestId: RequestId; readonly deadlineMs: number }
  /**
   * An operator's change of the membership. It fails unless the current configuration has the log
   * index `expectedIndex`. Null skips that check.
   */
  | {
    readonly kind: "change_membership";
    readonly requestId: RequestId;
    readonly change: MembershipChange;
    readonly expectedIndex: number | null;
    readonly deadlineMs: number;
  }
  /** An operator's request for a snapshot of the present state. */
  | { readonly kind: "take_snapshot"; readonly requestId: RequestId; readonly deadlineMs: number }
  /** An operator's request that the members compare their contents now. */
  | {
    readonly kind: "compare_contents";
    readonly requestId: RequestId;
    readonly deadlineMs: number;
  }
  /** The host has finished a `hash_contents` task. */
  | { readonly kind: "contents_hashed" } & ContentHash
  /** Storage has written and synced a batch. */
  | { readonly kind: "persisted"; readonly ticket: BatchId }
  /** The connection to a peer opened. `incarnation` identifies the peer's data directory. */
  | { readonly kind: "peer_up"; readonly peer: NodeId; readonly incarnation?: string }
  /** The connection to a peer closed. The peer may have stopped. */
  | { readonly kind: "peer_down"; readonly peer: NodeId }
  /** A part of a long message has arrived: at this node if it is `inbound`, else at the peer. */
  | {
    readonly kind: "part_arrived";
    readonly peer: NodeId;
    readonly direction: "inbound" | "outbound";
  }
  /** Storage has finished a `read_entries` task; see `Storage.readEntries`. */
  | {
    readonly kind: "entries_read";
    readonly reader: EntryReader;
    readonly entries: readonly StoredEntry[];
  }
  /**
   * A `read_entries` or `read_chunk` task, or other work for which new entries wait, has been pending past
   * the host's deadline, or has ended after that. A host need not report this.
   */
  | { readonly kind: "disk_stalled"; readonly stalled: DiskStalls }
  /**
   * Storage has written this many bytes of a `save_snapshot` task so far, so that the log may grow
   * further. A host need not report that.
   */
  | { readonly kind: "snapshot_progress"; readonly writtenBytes: number }
  /** Storage has finished a `save_snapshot` task. */
  | { readonly kind: "snapshot_saved"; readonly meta: SnapshotMeta }
  /** A `save_snapshot` task failed because the disk is full. The log remains. */
  | { readonly kind: "snapshot_failed" }
  /**
   * A `save_snapshot` task failed because the state machine could not restore the snapshot that it
   * produced. The log remains.
   */
  | { readonly kind: "snapshot_unloadable" }
  /** The view of a `save_snapshot` task has failed. The snapshot must begin again. */
  | { readonly kind: "snapshot_interrupted" }
  /** Storage has finished a `read_chunk` task. `chunk` is null if the snapshot was deleted. */
  | {
    readonly kind: "chunk_read";
    readonly to: NodeId;
    readonly index: LogIndex;
    readonly chunk: SnapshotChunk | null;
  }
  /** Storage has finished a `stage_chunk` task. */
  | {
    readonly kind: "chunk_staged";
    readonly from: NodeId;
    readonly meta: SnapshotMeta;
    readonly nextOffsetBytes: number;
  }
  /** Storage has finished an `install` task. `ok` is false if the snapshot was corrupt. */
  | {
    readonly kind: "installed";
    readonly meta: SnapshotMeta;
    readonly ok: boolean;
    /** True if the bytes arrived intact, but the state machine's verifier refused them. */
    readonly isUnloadable?: boolean;
  }
  /** The disk has become full apart from the reserved space (`isShort`), or has free space again. */
  | { readonly kind: "disk_room"; readonly isShort: boolean }
  /**
   * A leadership transfer to `target`, or to the nearest up-to-date voter if it is null. If
   * `answer` is set, this is an operator's request, which is forwarded to the leader and gets a
   * reply. Otherwise it has an effect only if this node is the leader.
   */
  | {
    readonly kind: "transfer_leadership";
    readonly target: NodeId | null;
    readonly answer?: { readonly requestId: RequestId; readonly deadlineMs: number };
  }
  /** The node is about to stop. It refuses new requests and transfers its leadership. */
  | { readonly kind: "stop" };

/**
 * Background work for the host, apart from writing log batches. The host reports each task that it
 * finishes, except `compact`, with an `Input`. It may drop a `stage_chunk` task while the previous
 * one runs, since the chunk is sent again.
 */
export type StorageTask =
  | Exclude<RaftTask, { kind: "install" }>
  | {
    /** Installs the received snapshot: its bytes go to the restorer, which is then finished. */
    readonly kind: "install";
    readonly meta: SnapshotMeta;
    readonly restorer: StateRestorer;
    /** Checks the bytes before they replace anything on disk. */
    readonly verifier?: StateRestorer | undefined;
  }
  | {
    readonly kind: "save_snapshot";
    readonly point: SnapshotPoint;
    readonly slices: Iterable<Uint8Array>;
    /** The view that `slices` reads. The host disposes of it. */
    readonly view?: StateView | undefined;
  }
  | {
    /**
     * Hashes the state's contents by running `steps` between other work. The host may drop this
     * task when a later one arrives.
     */
    readonly kind: "hash_contents";
    readonly round: ComparisonRound;
    readonly steps: WithView<Iterator<unknown, string>>;
  }
  /** Deletes the log entries up to `through`. */
  | { readonly kind: "compact"; readonly through: LogIndex };

/** A point-in-time copy of the state. */
export interface StateSnapshot {
  /** The last log entry that the copy includes, and the configuration at that entry. */
  readonly point: SnapshotPoint;
  /** The encoded state, generated on demand. */
  readonly slices: WithView<Iterable<Uint8Array>>;
}

/** Corrupt data that a node has not repaired yet. Until then it votes, but does not lead. */
export interface Corruption {
  /** True if there is nothing to repair. */
  readonly isWhole: boolean;
  /** Positions of corrupt entries, at most as many as one message holds. */
  readonly lost: readonly LogPosition[];
  /** Whether the state before the first log entry is missing, so that the node needs a snapshot. */
  readonly isStateLost: boolean;
}

/**
 * What a node has learned since its start from the rounds in which members compare hashes of their
 * data.
 */
export interface ContentStatus {
  /** Whether the members compare their contents regularly. */
  readonly isCompared: boolean;
  /** The last round in which all members had the same hash. */
  readonly agreement: ContentAgreement | null;
  /**
   * The members grouped by their hashes, or null if there is no unresolved difference. If one group
   * is a majority of the voters, it comes first.
   */
  readonly difference: {
    readonly sides: readonly (readonly NodeId[])[];
    readonly hasMajority: boolean;
  } | null;
}

/** A round in which all members had the same contents. */
export interface ContentAgreement {
  /** The revision at which the contents were compared. */
  readonly revision: number;
  /** The beginning of the round, by this node's monotonic clock. */
  readonly beganMs: number;
}

/**
 * The reason why a request failed. Most are codes of `core/api/failures.ts`. The server reports
 * `lost` and `unknown` as `leadership_lost`, and `snapshot_unloadable` as `internal`.
 */
export type RequestFailure =
  | Exclude<ProposalFailure, "not_leader">
  | "timeout"
  | "snapshot_unloadable";

/** The result of a client's request. Each request gets exactly one. */
export type Reply<Result> =
  | {
    readonly kind: "applied";
    readonly requestId: RequestId;
    readonly index: LogIndex;
    readonly result: Result;
    /** Timings, if the client asked for them and they are complete. */
    readonly trace?: WriteTrace;
  }
  /** The host can serve the read from the state machine now. */
  | { readonly kind: "readable"; readonly requestId: RequestId; readonly round: ReadTimings }
  /** The host can serve stale reads from now on. */
  | { readonly kind: "has_state"; readonly requestId: RequestId }
  | {
    readonly kind: "cluster_status";
    readonly requestId: RequestId;
    readonly nodes: readonly MemberStatus[];
  }
  /** The final configuration of the change is committed at `index`. */
  | {
    readonly kind: "membership_changed";
    readonly requestId: RequestId;
    readonly index: LogIndex;
    readonly configuration: Configuration;
  }
  /** The membership is unchanged. */
  | {
    readonly kind: "membership_refused";
    readonly requestId: RequestId;
    readonly reason: MembershipRefusal;
  }
  /** `leaderId` leads now. It may be another node than the target. */
  | {
    readonly kind: "leadership_transferred";
    readonly requestId: RequestId;
    readonly leaderId: NodeId;
    readonly term: Term;
  }
  /** The leader is unchanged. */
  | {
    readonly kind: "transfer_refused";
    readonly requestId: RequestId;
    readonly reason: TransferRefusal;
  }
  /** A snapshot with all entries that were applied at the time of the request is durable. */
  | { readonly kind: "snapshot_taken"; readonly requestId: RequestId; readonly meta: SnapshotMeta }
  /** The members that have hashed their contents at `index`, grouped by their hashes. */
  | {
    readonly kind: "contents_compared";
    readonly requestId: RequestId;
    readonly index: LogIndex;
    readonly sides: readonly (readonly NodeId[])[];
  }
  | { readonly kind: "failed"; readonly requestId: RequestId; readonly reason: RequestFailure };

/** Timings of a write. */
export interface WriteTrace {
  /** The time at which this node received it, by the monotonic clock. */
  readonly arrivedAtMs: number;
  /** The leader that it was forwarded to, and when. Null if this node is the leader. */
  readonly forwarded: { readonly to: NodeId; readonly atMs: number } | null;
  /** Timings on the leader. */
  readonly times: WriteTimes;
}

/** Timings of a read index request by the monotonic clock, and its proof. */
export interface ReadTimings {
  /** The time of the request. The read sees all writes that were acknowledged before. */
  readonly askedAtMs: number;
  /** The time at which the node got the index. */
  readonly grantedAtMs: number;
  /**
   * How the leader confirmed its leadership. It may have used a quorum although a lease was
   * requested.
   */
  readonly proof: ReadProof;
}

/** The status of a member. */
export interface MemberStatus {
  /** The member's id and URL. */
  readonly member: Member;
  /** The member's status, or null if it is disconnected or did not respond in time. */
  readonly status: NodeStatus | null;
}

/** A member's report, with what the receiving node knows about when it was taken. */
export interface ReceivedReport extends MemberReport {
  /** The receiving node's revision when it requested the report. */
  readonly revision: number;
  /** When the report arrived, by the receiving node's monotonic clock. */
  readonly receivedMs: number;
  /**
   * How far the member's clock is at least ahead of the receiving node's; negative if it is behind.
   */
  readonly skewMs: number;
  /** The state of a peer's scheduled backups, if it writes any. */
  readonly backups?: BackupState;
  /** A description of the computer that the peer runs on, as JSON, if the peer sends one. */
  readonly host?: string;
  /** The newest version of a custom state machine that the member declares. */
  readonly machineVersionMax?: number;
}

/** The output of a replica, for the host to carry out. */
export interface ReplicaReady<Result> {
  /** Messages to send at once. */
  readonly sendNow: readonly Envelope[];
  /**
   * A batch to write and sync at once. The host then passes a `persisted` input with the batch's
   * `ticket`.
   */
  readonly persist: PersistBatch | null;
  /** Messages to send after `persist` is durable. */
  readonly sendAfterPersist: readonly Envelope[];
  /** Results of clients' requests. */
  readonly replies: readonly Reply<Result>[];
  /** Background tasks to start, in order. */
  readonly tasks: readonly StorageTask[];
  /**
   * A recently applied entry, for the host to pass to `Storage.recordApplied`; null if no record is
   * due. Nothing waits for that write.
   */
  readonly applied?: LogPosition | null;
  /** Whether the host must call `drain` again soon, without an input, since there is more output. */
  readonly hasMore: boolean;
}
