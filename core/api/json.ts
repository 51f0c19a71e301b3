// Public names for the request and response types of the table of operations.
//
// `deno doc` does not evaluate computed types such as `TypeOf<"Host">`. So each interface repeats
// its fields and their comments from operations/, and each alias lists its fields in its doc comment.
// Change the table first: tests/core/api_types_test.ts then shows how these copies differ from it.

import type { OPERATIONS } from "./operations.ts";
import type { Json, ResponseOf, TypeOf } from "./shape.ts";

export type { Role } from "../raft/message.ts";

/** Nodes and tools warn if two members' clocks differ by more than this many milliseconds. */
export const CLOCK_SKEW_MS_MAX: number = 1_000;

/** Body of `PUT /kv/:key`. */
export interface PutBody extends TypeOf<typeof OPERATIONS.put.body> {
  /** The value to store: any JSON, or a base64 string if `encoding` is set. */
  readonly value: Json;
  /** Set this to store binary data, which `value` then holds in base64. */
  readonly encoding?: "base64";
}

/** The field that responses about the store have in common: the revision that they reflect. */
export interface AnswerHeader extends TypeOf<"Revision"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** A key with its value, its create and modification revisions, its version and its lease. */
export interface KeyValueJson extends TypeOf<"KeyValue"> {
  /** The name of the key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /** The number of writes to the key since it was created; 1 for a new key. */
  readonly version: number;
  /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
  readonly lease?: string;
  /** The stored value: any JSON, or a base64 string if `encoding` is present. */
  readonly value: Json;
  /** Present if the stored value is binary, in which case `value` holds it in base64. */
  readonly encoding?: "base64";
}

/**
 * A key without its value.
 *
 * Fields:
 * - `key: string` The name of the key.
 * - `createRevision: integer` The revision at which the key was last created.
 * - `modRevision: integer` The revision at which the key was last written.
 * - `version: integer` The number of writes to the key since it was created; 1 for a new key.
 * - `lease?: string` The id of the key's lease, if any. The key is deleted when the lease ends.
 */
export type KeyJson = TypeOf<"KeyOnly">;

/** Response to `PUT /kv/:key`. */
export interface PutAnswer extends ResponseOf<"put"> {
  /** The name of the key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /** The number of writes to the key since it was created; 1 for a new key. */
  readonly version: number;
  /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
  readonly lease?: string;
  /**
   * The key's previous entry, or null if it had none. Present only if the request sets `prevKv`.
   * @see {@linkcode KeyValueJson}
   */
  readonly prevKv?: TypeOf<"KeyValue"> | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** Response to `GET /kv/:key`. */
export interface GetAnswer extends ResponseOf<"get"> {
  /** The name of the key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /** The number of writes to the key since it was created; 1 for a new key. */
  readonly version: number;
  /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
  readonly lease?: string;
  /** The stored value: any JSON, or a base64 string if `encoding` is present. */
  readonly value: Json;
  /** Present if the stored value is binary, in which case `value` holds it in base64. */
  readonly encoding?: "base64";
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** Response to `DELETE /kv/:key`. */
export interface DeleteAnswer extends ResponseOf<"delete"> {
  /** The name of the key. */
  readonly key: string;
  /**
   * The key's previous entry, or null if it had none. Present only if the request sets `prevKv`.
   * @see {@linkcode KeyValueJson}
   */
  readonly prevKv?: TypeOf<"KeyValue"> | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The number of deleted keys: 0 or 1. */
  readonly deleted: number;
}

/** Response to `GET /kv`: one page of a range of keys. */
export interface ListAnswer extends TypeOf<"Page"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /**
   * The entries of this page, sorted by the bytes of their keys in the requested `order`.
   * @see {@linkcode KeyValueJson}
   */
  readonly items: readonly TypeOf<"KeyValue">[];
  /** Pass this as `cursor` to read the next page; null on the last page. */
  readonly cursor: string | null;
}

/** Response to `POST /sessions`, which opens a session in which retried writes take effect once. */
export interface SessionAnswer extends ResponseOf<"openSession"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The id of the new session. Writes send it as `Idempotency-Key: <session>/<sequence>`. */
  readonly session: string;
}

/** Response to `POST /v1/snapshot`, which makes a node write a snapshot to its own disk. */
export interface TakenSnapshotAnswer extends ResponseOf<"takeSnapshot"> {
  /** The id of the node that wrote the snapshot to its disk. */
  readonly nodeId: string;
  /** The index of the last log entry that the snapshot covers. */
  readonly snapshotIndex: number;
  /** The size of the snapshot in bytes. */
  readonly sizeBytes: number;
}

/** Response to `GET /cluster/leader`. */
export interface LeaderAnswer extends ResponseOf<"leader"> {
  /** The member id of the leader. */
  readonly id: string;
  /** The base URL of the leader. */
  readonly url: string;
  /** The term in which this member is the leader. */
  readonly term: number;
}

/** A member as `GET /cluster/members` shows it. */
export interface MemberJson extends TypeOf<"Member"> {
  /** The id of the member, which is never reused for another node. */
  readonly id: string;
  /** The base URL of the member. */
  readonly url: string;
  /** A `candidate` is a learner to be promoted. A `leaving` voter votes until a change commits. */
  readonly role: "voter" | "candidate" | "learner" | "leaving";
  /** For a `candidate`: the id of the member that is removed when the candidate is promoted. */
  readonly replaces?: string;
  /** The id of the member's data directory; absent until a leader has recorded it. */
  readonly incarnation?: string;
  /** What a learner needs to vote: a `connection` from the leader, the `log` or a larger `quota`. */
  readonly waitsFor?: "connection" | "log" | "quota";
}

/** Response to `GET /cluster/members`, and to a change of the members. */
export interface MembersAnswer extends ResponseOf<"members"> {
  /** The id of the cluster, which is the same on all its nodes. */
  readonly clusterId: string;
  /** The id of the store; absent until the responding node knows it. */
  readonly storeId?: string;
  /** The id of the leader that the responding node follows; null if it knows of none. */
  readonly leaderId: string | null;
  /** The log index of this configuration. Pass it as `expectedIndex` with a change. */
  readonly index: number;
  /** Whether a change is in joint consensus, which needs majorities of the old and new voters. */
  readonly joint: boolean;
  /** Whether the responding node knows that the configuration is committed. */
  readonly committed: boolean;
  /**
   * All members, sorted by id.
   * @see {@linkcode MemberJson}
   */
  readonly members: readonly TypeOf<"Member">[];
}

/** A node to add to the cluster: an element of `add` in {@linkcode MembersBody}. */
export interface NewMemberJson extends TypeOf<"NewMember"> {
  /** The base URL at which the other members will reach the new node. */
  readonly url: string;
  /** Whether the node is promoted to voter as soon as it has caught up; true by default. */
  readonly voter?: boolean;
}

/** A member id and a new URL: an element of `replace` or `move` in {@linkcode MembersBody}. */
export interface MemberUrlJson extends TypeOf<"MemberUrl"> {
  /** The id of the member to replace or move. */
  readonly id: string;
  /** For `replace`, the base URL of the successor; for `move`, the member's new base URL. */
  readonly url: string;
}

/** Body of `POST /cluster/members`. Its changes are applied together, or not at all. */
export interface MembersBody extends TypeOf<typeof OPERATIONS.changeMembers.body> {
  /**
   * The nodes to add. Each starts as a learner.
   * @see {@linkcode NewMemberJson}
   */
  readonly add?: readonly TypeOf<"NewMember">[];
  /**
   * Members to replace. A voter leaves once its successor has caught up, a learner at once.
   * @see {@linkcode MemberUrlJson}
   */
  readonly replace?: readonly TypeOf<"MemberUrl">[];
  /** The ids of the members to remove. */
  readonly remove?: readonly string[];
  /** The ids of the learners to make voters. */
  readonly promote?: readonly string[];
  /**
   * The members whose URL changes, each with its new URL.
   * @see {@linkcode MemberUrlJson}
   */
  readonly move?: readonly TypeOf<"MemberUrl">[];
  /** A node that lost its data directory and rejoins under a new id. Allows no other field. */
  readonly heal?: {
    /** The base URL of the node that lost its data directory. */
    readonly url: string;
    /** The name that the node's new id starts with; by default that of the member at `url`. */
    readonly name?: string;
    /** The id of the node's process. The request is refused unless that process responds at `url`. */
    readonly run?: string;
  };
  /** If given, the change is refused unless the current configuration has this log index. */
  readonly expectedIndex?: number;
}

/** Body of `POST /cluster/leader`, which transfers the leadership. */
export interface MoveLeaderBody extends TypeOf<typeof OPERATIONS.moveLeader.body> {
  /** The id of the new leader; by default the nearest voter whose log is up to date. */
  readonly member?: string;
}

/** One node as `GET /cluster/status` shows it. */
export interface NodeStatusJson extends TypeOf<"NodeStatus"> {
  /** The member id of the node. */
  readonly id: string;
  /** The base URL of the node. */
  readonly url: string;
  /** Whether the node responded in time. If not, the fields about its state are absent. */
  readonly reachable: boolean;
  /**
   * Since when the responding node has had no connection to the node; absent if it has one.
   * @see {@linkcode Onset}
   */
  readonly silentSince?: TypeOf<"Onset">;
  /** The node's Raft role in its current term. */
  readonly role?: "follower" | "pre_candidate" | "candidate" | "leader" | "learner";
  /** The node's current term. */
  readonly term?: number;
  /** The id of the leader that the node follows; null if it knows of none. */
  readonly leaderId?: string | null;
  /** The index of the last entry in the node's log. */
  readonly lastIndex?: number;
  /** The index of the last log entry that the node knows to be committed. */
  readonly commitIndex?: number;
  /** The index of the last log entry that the node has applied. */
  readonly appliedIndex?: number;
  /** The index of the last log entry that the node's snapshot covers. */
  readonly snapshotIndex?: number;
  /** The current revision of the node's store. */
  readonly revision?: number;
  /** The highest cluster version that the node accepts; absent if it has not reported one. */
  readonly clusterVersionMax?: number;
  /** The highest version of the custom state machine that the node's program declares. */
  readonly machineVersionMax?: number;
  /** At least how far the node's clock is ahead of the responding node's; negative if behind. */
  readonly clockSkewMs?: number;
  /** The node's own memory quota; absent if it has none, or has not reported it. */
  readonly quotaBytes?: number;
  /** What a learner needs to vote: a `connection` from the leader, the `log` or a larger `quota`. */
  readonly waitsFor?: "connection" | "log" | "quota";
  /**
   * The state of the node's machine; absent until it is reported.
   * @see {@linkcode HostJson}
   */
  readonly host?: TypeOf<"Host">;
}

/** A node's report on its own machine: clock, disk, memory, credentials, backups and stalls. */
export interface HostJson extends TypeOf<"Host"> {
  /** The node's wall clock when it made this report, in milliseconds since 1970. */
  readonly timeMs: number;
  /**
   * The state of the node's `--backup-dir`; absent without one, or until the node has checked it.
   * @see {@linkcode BackupDirectoryJson}
   */
  readonly backups?: TypeOf<"BackupDirectory">;
  /**
   * The same for the node's `--backup-url`.
   * @see {@linkcode BackupDirectoryJson}
   */
  readonly bucket?: TypeOf<"BackupDirectory">;
  /** The certificate in the node's chain that expires first; absent without TLS. */
  readonly certificate?: {
    /** The subject of the certificate. */
    readonly subject: string;
    /** When the certificate expires, in milliseconds since 1970. */
    readonly expiresMs: number;
  };
  /** The credentials, such as `secret`, whose new files are unusable, so the old ones stay in use. */
  readonly unusable: readonly string[];
  /** Problems with the certificates or secret in use, for which others may reject them. */
  readonly faults: readonly string[];
  /** Whether the node listens on more than loopback, so that other machines can reach it. */
  readonly isReachable: boolean;
  /** Which of authentication (`tokens`) and `tls` are not required; empty unless `isReachable`. */
  readonly lacks: readonly ("tokens" | "tls")[];
  /** True if the node requires tokens and has peers, but no cluster secret; otherwise absent. */
  readonly lacksSecret?: boolean;
  /** Whether the node's disk is full or nearly full. */
  readonly shortOfRoom: boolean;
  /** The latest measurement of disk space; absent before the first, or without a data directory. */
  readonly disk?: {
    /** The total size of the files in the data directory. */
    readonly usedBytes: number;
    /** The disk space that the data directory may need at the store's current size. */
    readonly boundBytes: number;
    /** The free space on the disk; absent without `--allow-sys=statfs`, and on some FUSE volumes. */
    readonly freeBytes?: number;
  };
  /** The memory use and limits of the node's process. */
  readonly process: {
    /** The resident set size (RSS) of the node's process. */
    readonly residentBytes: number;
    /** The amount of memory that the process may use. */
    readonly residentBytesMax: number;
    /** The amount of V8's heap that is in use. */
    readonly heapBytes: number;
    /** The size limit of V8's heap. */
    readonly heapBytesMax: number;
  };
  /** The typical duration of a log sync in the last five minutes; absent if there were too few. */
  readonly syncMs?: number;
  /** How long the node has been waiting for a disk sync; absent below five seconds. */
  readonly pendingSyncMs?: number;
  /** The files of which a read has been pending for five seconds; absent if none. */
  readonly stalledReads?: readonly TypeOf<"StalledRead">[];
  /** The files in which a read has found damage within the last day; absent if none. */
  readonly damagedReads?: readonly TypeOf<"DamagedReads">[];
  /** How long this leader has had pending entries and committed none; absent below five seconds. */
  readonly pendingCommitMs?: number;
  /** Connected followers that are behind and have stored nothing for five seconds; absent if none. */
  readonly stalledFollowers?: readonly {
    /** The member id of the follower. */
    readonly id: string;
    /** The number of milliseconds for which the follower has been behind and stored no entry. */
    readonly stalledMs: number;
  }[];
  /** The quota that fits the node's memory. Present only if the store's size forced a larger one. */
  readonly fittingQuotaBytes?: number;
  /** The limits on the history that this node applies as leader. */
  readonly retention: {
    /** The age in milliseconds at which old revisions are compacted. */
    readonly ageMsMax: number;
    /** The number of revisions to keep in the history. Older ones are compacted. */
    readonly revisionsMax: number;
    /** The history's memory limit; the quota may allow less. 0 if the disk is (nearly) full. */
    readonly bytesMax: number;
  };
  /** Why the node cannot save the state of its custom state machine; absent if it can. */
  readonly unsavedState?: {
    /** Why saving failed, such as a value in the state that a snapshot would not restore. */
    readonly reason: string;
    /** Whether the program has also lost its state, which only replaying the log can restore. */
    readonly isLost: boolean;
  };
  /** Present while the node knows that the members' stores have different contents. */
  readonly difference?: {
    /** The compared members, grouped by equal contents. A majority of the voters comes first. */
    readonly sides: readonly {
      /** The ids of members whose stores have equal contents. */
      readonly members: readonly string[];
    }[];
    /** Whether the first group is a majority of the voters. If so, the other groups shut down. */
    readonly hasMajority: boolean;
    /** The last revision at which all members agreed; absent if none since the node started. */
    readonly agreedRevision?: number;
  };
}

/** Response to `GET /cluster/status`. */
export interface ClusterStatusAnswer extends ResponseOf<"status"> {
  /** The id of the cluster, which is the same on all its nodes. */
  readonly clusterId: string;
  /** An id that even identically configured stores do not share; absent until it is set. */
  readonly storeId?: string;
  /** The id of the responding node. */
  readonly nodeId: string;
  /** The id of the leader that the responding node follows; null if it knows of none. */
  readonly leaderId: string | null;
  /** The current term of the responding node. */
  readonly term: number;
  /**
   * The status of every member, including the responding node.
   * @see {@linkcode NodeStatusJson}
   */
  readonly nodes: readonly TypeOf<"NodeStatus">[];
  /** The version of the replicated state. Releases that do not know it cannot be members. */
  readonly clusterVersion?: number;
  /** The version of the custom state machine, if the cluster replicates one. */
  readonly machineVersion?: number;
  /**
   * The memory use and quota of this node's store; absent for a custom state machine.
   * @see {@linkcode MemoryJson}
   */
  readonly memory?: TypeOf<"Memory">;
  /** True if the responding node's disk is full or nearly full; absent otherwise. */
  readonly shortOfRoom?: boolean;
  /**
   * The state of scheduled backups; absent if no connected member has a directory or bucket for them.
   * @see {@linkcode BackupsJson}
   */
  readonly backups?: TypeOf<"Backups">;
  /** Tokens with at most 10% of their life and a week left; absent if none or auth is off. */
  readonly expiringTokens?: TypeOf<"ExpiringTokens">;
  /** The age of the last idempotency key forgotten within a minute; absent after 10 minutes. */
  readonly idempotencyKeyKeptMs?: number;
  /** When this node began to lack a leader, memory or disk space; absent if it lacks none. */
  readonly since?: {
    /**
     * Since when the responding node has known no leader; absent if it knows one.
     * @see {@linkcode Onset}
     */
    readonly leaderless?: TypeOf<"Onset">;
    /**
     * When `memory.level` became `high` or `full`. A drop in level shows only after 10 seconds.
     * @see {@linkcode Onset}
     */
    readonly memory?: TypeOf<"Onset">;
    /**
     * Since when the responding node's disk has been full or nearly full; absent if it is not.
     * @see {@linkcode Onset}
     */
    readonly shortOfRoom?: TypeOf<"Onset">;
  };
}

/** Response to `GET /health`: status 200 if the node can serve requests, 503 if not. */
export interface HealthAnswer extends ResponseOf<"health"> {
  /** `ok` if the node can serve requests; otherwise `unavailable`, with HTTP status 503. */
  readonly status: "ok" | "unavailable";
  /** The id of the responding node; may be empty while `reason` is `joining`. */
  readonly nodeId: string;
  /** The id of the node's cluster; absent while the node is joining. */
  readonly clusterId?: string;
  /** The id of the node's store; absent until the node knows it. */
  readonly storeId?: string;
  /** The node's Raft role in its current term. */
  readonly role: "follower" | "pre_candidate" | "candidate" | "leader" | "learner";
  /** The id of the leader that the node follows; null if it knows of none. */
  readonly leaderId: string | null;
  /** Why the node is unavailable, such as `no_leader`, `disk_stalled` or `no_commits`. */
  readonly reason?: string;
  /** The reason why the node cannot join, or the members that a new cluster waits for. */
  readonly problem?: string;
  /** True if the node's disk is full or nearly so, and writes may be refused; else absent. */
  readonly shortOfRoom?: boolean;
  /** True if the store has reached its memory quota and refuses to grow; absent otherwise. */
  readonly quotaFull?: boolean;
  /** The same as `status`, in the form that etcd's clients read: the string `true` or `false`. */
  readonly health?: string;
}

/**
 * An event of the cluster as one node saw it. `timeMs` is the time of that node's wall clock.
 *
 * Fields:
 * - Either:
 *   - `kind: 'started' | 'votes' | 'damaged' | 'repaired' | 'short_of_room' | 'has_room'`
 *   - `timeMs: integer`
 * - Or:
 *   - `kind: 'memory_ok' | 'memory_high' | 'memory_full'`
 *   - `timeMs: integer`
 * - Or:
 *   - `kind: 'leader_elected' | 'leader_lost'`
 *   - `timeMs: integer`
 *   - `leaderId: string`
 *   - `term: integer`
 *   - `reason?: string`
 * - Or:
 *   - `kind: 'peer_up'`
 *   - `timeMs: integer`
 *   - `peer: string`
 * - Or:
 *   - `kind: 'peer_down'`
 *   - `timeMs: integer`
 *   - `peer: string`
 *   - `reason: string`
 *   - `isTentative?: boolean`
 */
export type EventJson = TypeOf<"Event">;

/** Response to `GET /v1/node`: one node's revisions and recent events, and the caller's permissions. */
export interface NodeAnswer extends ResponseOf<"node"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The oldest revision that can still be read; 0 if nothing has been compacted. */
  readonly compactRevision: number;
  /** The node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Milliseconds since the node last applied a log entry; 0 if none since it started. */
  readonly idleMs: number;
  /** The combined permissions of the caller's roles; everything if authentication is off. */
  readonly permissions: {
    /** The prefixes of the keys that may be read; an empty string stands for all keys. */
    readonly read: readonly string[];
    /** The prefixes of the keys that may be written; an empty string stands for all keys. */
    readonly write: readonly string[];
    /** The administrative rights that are granted, such as `members` to change the membership. */
    readonly rights:
      readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  };
  /** The name of the caller's access token; absent if authentication is off. */
  readonly tokenName?: string;
  /**
   * The latest events since the node started (at most 100), oldest first.
   * @see {@linkcode EventJson}
   */
  readonly events: readonly TypeOf<"Event">[];
  /** The limits and memory use of the history; absent while the leader's limits are unknown. */
  readonly history?: {
    /** The limits on the history that are configured on the leader. */
    readonly retention: {
      /** The age in milliseconds at which old revisions are compacted. */
      readonly ageMsMax: number;
      /** The number of revisions to keep in the history. Older ones are compacted. */
      readonly revisionsMax: number;
      /** The history's memory limit; the quota may allow less. 0 if the disk is (nearly) full. */
      readonly bytesMax: number;
    };
    /**
     * The memory use and quota of the responding node's store.
     * @see {@linkcode MemoryJson}
     */
    readonly memory: TypeOf<"Memory">;
    /** Whether the history uses too much memory or has too many revisions, and will be compacted. */
    readonly isOverLimit: boolean;
  };
}

/** The rates and latencies of a node in one sampling interval of about two seconds. */
export interface SampleJson extends TypeOf<"Sample"> {
  /** The number of milliseconds since the sample was taken. */
  readonly ageMs: number;
  /** The rate of applied writes. Jumps of the revision and the replay at a start do not count. */
  readonly revisionsPerSecond: number;
  /** The rate of requests to this node, ignoring routes that health checks and dashboards poll. */
  readonly requestsPerSecond: number;
  /** The mean duration of the requests in `requestsPerSecond`; null if there were none. */
  readonly requestMs: number | null;
  /** The mean time to write and sync one batch of the log; null if there was no batch. */
  readonly fsyncMs: number | null;
}

/** Response to `GET /v1/node/samples`. */
export interface SamplesAnswer extends ResponseOf<"samples"> {
  /**
   * One sample for about every two seconds of the last five minutes, oldest first.
   * @see {@linkcode SampleJson}
   */
  readonly samples: readonly TypeOf<"Sample">[];
}
