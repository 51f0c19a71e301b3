// Names for the types of the table of operations. `deno doc` evaluates no types, so a published type
// repeats the fields that it has from operations/: an interface in its body, where `extends` checks
// them, and an alias or a method in its doc comment.

import type { OPERATIONS } from "./operations.ts";
import type { Json, ResponseOf, TypeOf } from "./shape.ts";

export type { Role } from "../raft/message.ts";

/** The difference between the clocks of two members above which nodes and tools warn. */
export const CLOCK_SKEW_MS_MAX: number = 1_000;

/** Body of `PUT /kv/:key`. */
export interface PutBody {
  /** The value: any JSON. */
  readonly value: Json;
}

/** The fields that every response about the store has. */
export interface AnswerHeader extends TypeOf<"Revision"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** A key with its value and history. */
export interface KeyValueJson extends TypeOf<"KeyValue"> {
  /** The key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
  /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
  readonly lease?: string;
  /** The value: any JSON; a base64 string if `encoding` says so. */
  readonly value: Json;
  /** Present if the value is bytes, which are shown in base64. */
  readonly encoding?: "base64";
}

/**
 * A key without its value.
 *
 * Fields:
 * - `key: string` The key.
 * - `createRevision: integer` The revision at which the key was last created.
 * - `modRevision: integer` The revision of its last change.
 * - `version: integer` The number of writes since it was created; 1 for a new key.
 * - `lease?: string` The lease that the key is attached to, if any. The key is deleted when the lease ends.
 */
export type KeyJson = TypeOf<"KeyOnly">;

/** Response to `PUT /kv/:key`. */
export interface PutAnswer extends ResponseOf<"put"> {
  /** The key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
  /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
  readonly lease?: string;
  /**
   * The previous entry, if the request has `prevKv`; null if there was none.
   * @see {@linkcode KeyValueJson}
   */
  readonly prevKv?: TypeOf<"KeyValue"> | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** Response to `GET /kv/:key`. */
export interface GetAnswer extends ResponseOf<"get"> {
  /** The key. */
  readonly key: string;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** The number of writes since it was created; 1 for a new key. */
  readonly version: number;
  /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
  readonly lease?: string;
  /** The value: any JSON; a base64 string if `encoding` says so. */
  readonly value: Json;
  /** Present if the value is bytes, which are shown in base64. */
  readonly encoding?: "base64";
  /** The revision of the store that the response reflects. */
  readonly revision: number;
}

/** Response to `DELETE /kv/:key`. */
export interface DeleteAnswer extends ResponseOf<"delete"> {
  /** The key. */
  readonly key: string;
  /**
   * The previous entry, if the request has `prevKv`; null if there was none.
   * @see {@linkcode KeyValueJson}
   */
  readonly prevKv?: TypeOf<"KeyValue"> | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The number of deleted keys: 0 or 1. */
  readonly deleted: number;
}

/** Response to `GET /kv`. */
export interface ListAnswer extends TypeOf<"Page"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /**
   * One page in the order of the keys' bytes.
   * @see {@linkcode KeyValueJson}
   */
  readonly items: readonly TypeOf<"KeyValue">[];
  /** Pass it as `cursor` for the next page; null after the last. */
  readonly cursor: string | null;
}

/** Response to `POST /sessions`. */
export interface SessionAnswer extends ResponseOf<"openSession"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The session's id, for `Idempotency-Key: <session>/<sequence>`. */
  readonly session: string;
}

/** Response to `POST /v1/snapshot`. */
export interface TakenSnapshotAnswer extends ResponseOf<"takeSnapshot"> {
  /** The node that stores it. */
  readonly nodeId: string;
  /** The index of the last entry in it. */
  readonly snapshotIndex: number;
  /** Its size in bytes. */
  readonly sizeBytes: number;
}

/** Response to `GET /cluster/leader`. */
export interface LeaderAnswer extends ResponseOf<"leader"> {
  /** The leader's id. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /** The term in which it leads. */
  readonly term: number;
}

/** A member as `GET /cluster/members` shows it. */
export interface MemberJson extends TypeOf<"Member"> {
  /** Its id, which is never given to another node. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /** A `candidate` votes once it has caught up, and a `leaving` voter until the change commits. */
  readonly role: "voter" | "candidate" | "learner" | "leaving";
  /** The member that a `candidate` replaces: it is removed when the candidate becomes a voter. */
  readonly replaces?: string;
  /** The id of its data directory; left out until the node has joined the cluster. */
  readonly incarnation?: string;
  /** A learner's need: a `connection` from the leader to its URL, the `log`, or a larger `quota`. */
  readonly waitsFor?: "connection" | "log" | "quota";
}

/** Response to `GET /cluster/members`, and to a change of the members. */
export interface MembersAnswer extends ResponseOf<"members"> {
  /** The cluster's id, the same for all its nodes. */
  readonly clusterId: string;
  /** The id of the store, once the node knows one. */
  readonly storeId?: string;
  /** The leader that the responding node follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** The log index of this configuration. Pass it as `expectedIndex` with a change. */
  readonly index: number;
  /** Whether the configuration is joint: a change is in progress and needs old and new voters. */
  readonly joint: boolean;
  /** Whether the responding node knows that the configuration is committed. */
  readonly committed: boolean;
  /**
   * All members, in order of their ids.
   * @see {@linkcode MemberJson}
   */
  readonly members: readonly TypeOf<"Member">[];
}

/** A node to add. */
export interface NewMemberJson extends TypeOf<"NewMember"> {
  /** The base URL that it will have. */
  readonly url: string;
  /** Whether it becomes a voter as soon as it has caught up; true if not given. */
  readonly voter?: boolean;
}

/** A member and a URL. */
export interface MemberUrlJson extends TypeOf<"MemberUrl"> {
  /** The member's id. */
  readonly id: string;
  /** The base URL of the new node, or of the member from now on. */
  readonly url: string;
}

/** Body of `POST /cluster/members`. All of it is applied in one change, or nothing. */
export interface MembersBody extends TypeOf<typeof OPERATIONS.changeMembers.body> {
  /**
   * Nodes to add; each starts as a learner.
   * @see {@linkcode NewMemberJson}
   */
  readonly add?: readonly TypeOf<"NewMember">[];
  /**
   * Members whose roles go to new nodes: a voter leaves once that has caught up, a learner at once.
   * @see {@linkcode MemberUrlJson}
   */
  readonly replace?: readonly TypeOf<"MemberUrl">[];
  /** Ids of members to remove. */
  readonly remove?: readonly string[];
  /** Ids of learners that become voters. */
  readonly promote?: readonly string[];
  /**
   * Members whose URL changes.
   * @see {@linkcode MemberUrlJson}
   */
  readonly move?: readonly TypeOf<"MemberUrl">[];
  /** A node that lost its data directory, and replaces its former self; allows no other field. */
  readonly heal?: {
    /** Its base URL. */
    readonly url: string;
    /** The name that its new id begins with; if not given, that of the member at this URL. */
    readonly name?: string;
    /** The id of its process. The request is refused unless that process answers at the URL. */
    readonly run?: string;
  };
  /** Refuses the change unless the current configuration has this log index. */
  readonly expectedIndex?: number;
}

/** Body of `POST /cluster/leader`. */
export interface MoveLeaderBody extends TypeOf<typeof OPERATIONS.moveLeader.body> {
  /** The id of the next leader; if not given, the nearest voter that keeps up. */
  readonly member?: string;
}

/** One node as `GET /cluster/status` shows it. */
export interface NodeStatusJson extends TypeOf<"NodeStatus"> {
  /** The node's id. */
  readonly id: string;
  /** Its base URL. */
  readonly url: string;
  /** Whether it responded in time. If not, the fields about its state are left out. */
  readonly reachable: boolean;
  /**
   * The time since which the responding node has had no link to it, if it did not respond.
   * @see {@linkcode Onset}
   */
  readonly silentSince?: TypeOf<"Onset">;
  /** Its role in its term. */
  readonly role?: "follower" | "pre_candidate" | "candidate" | "leader" | "learner";
  /** Its current term. */
  readonly term?: number;
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId?: string | null;
  /** The index of the last entry in its log. */
  readonly lastIndex?: number;
  /** The index of the last entry that it knows to be committed. */
  readonly commitIndex?: number;
  /** The index of the last entry that it has applied. */
  readonly appliedIndex?: number;
  /** The index of the last entry in its snapshot. */
  readonly snapshotIndex?: number;
  /** The revision of its store. */
  readonly revision?: number;
  /** The newest cluster version that it agrees to; left out if its release does not say. */
  readonly clusterVersionMax?: number;
  /** The newest version of a program's own state machine that it declares. */
  readonly machineVersionMax?: number;
  /** The least by which its clock is ahead of the responding node's; negative if it is behind. */
  readonly clockSkewMs?: number;
  /** Its memory quota; left out if it has none, or its release does not say. */
  readonly quotaBytes?: number;
  /** Its need as a learner, as in the list of members. */
  readonly waitsFor?: "connection" | "log" | "quota";
  /**
   * Its machine; left out until it has reported that, and by earlier releases.
   * @see {@linkcode HostJson}
   */
  readonly host?: TypeOf<"Host">;
}

/** The machine of a node. */
export interface HostJson extends TypeOf<"Host"> {
  /** Its wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /**
   * Its `--backup-dir`; left out without one, and until the node has reached a majority.
   * @see {@linkcode BackupDirectoryJson}
   */
  readonly backups?: TypeOf<"BackupDirectory">;
  /** The certificate of the node's chain that expires first; left out without TLS. */
  readonly certificate?: {
    /** The subject of the certificate. */
    readonly subject: string;
    /** The end of its validity, in milliseconds since 1970. */
    readonly expiresMs: number;
  };
  /** The credentials whose files the node cannot use, so that it keeps the old ones. */
  readonly unusable: readonly string[];
  /** The faults of the credentials that the node uses, each with its cause. */
  readonly faults: readonly string[];
  /** Whether other machines can reach the port. */
  readonly isReachable: boolean;
  /** The protections that are off although other machines can reach the port. */
  readonly lacks: readonly ("tokens" | "tls")[];
  /** Whether its disk is full. */
  readonly shortOfRoom: boolean;
  /** Its disk as last measured; left out before that, and without a data directory. */
  readonly disk?: {
    /** The size of the data directory. */
    readonly usedBytes: number;
    /** The space that log and snapshots may need. */
    readonly boundBytes: number;
    /** The free space; left out unless the node has the permission `--allow-sys=statfs`. */
    readonly freeBytes?: number;
  };
  /** The memory of its process; left out by earlier releases. */
  readonly process?: {
    /** The resident memory. */
    readonly residentBytes: number;
    /** The memory that the process may use. */
    readonly residentBytesMax: number;
    /** The used part of V8's heap. */
    readonly heapBytes: number;
    /** The limit of that heap. */
    readonly heapBytesMax: number;
  };
  /** The typical time of a sync in the last five minutes; left out after few syncs. */
  readonly syncMs?: number;
  /** The quota that fits its memory; left out unless it keeps a larger one for the store. */
  readonly fittingQuotaBytes?: number;
  /** The history that it keeps when it leads; left out by earlier releases. */
  readonly retention?: {
    /** The age at which history is compacted. */
    readonly ageMsMax: number;
    /** The most revisions. */
    readonly revisionsMax: number;
    /** The most memory; the quota may allow less. It is 0 while the disk is full. */
    readonly bytesMax: number;
  };
  /** The state of a program's machine that it cannot save; left out if it can. */
  readonly unsavedState?: {
    /** The cause, with the value or the function of the program. */
    readonly reason: string;
    /** Whether the program has lost the state, so that only a replay of the log brings it back. */
    readonly isLost: boolean;
  };
  /** The members whose contents it has seen to differ; left out if there are none. */
  readonly difference?: {
    /** The members, grouped by their contents. */
    readonly sides: readonly {
      /** The ids of members with equal contents. */
      readonly members: readonly string[];
    }[];
    /** Whether the first side is a majority of the voters, so that the others stop. */
    readonly hasMajority: boolean;
    /** The revision at which all members last agreed; left out if they have not since the node's start. */
    readonly agreedRevision?: number;
  };
}

/** Response to `GET /cluster/status`. */
export interface ClusterStatusAnswer extends ResponseOf<"status"> {
  /** The cluster's id, the same for all its nodes. */
  readonly clusterId: string;
  /** The id that no other store has, not even one with the same settings; from cluster version 6 on. */
  readonly storeId?: string;
  /** The responding node. */
  readonly nodeId: string;
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** Its current term. */
  readonly term: number;
  /**
   * All members, including the responding node.
   * @see {@linkcode NodeStatusJson}
   */
  readonly nodes: readonly TypeOf<"NodeStatus">[];
  /** The version of the data, which decides the releases that can be members. */
  readonly clusterVersion?: number;
  /** The version of a program's own state machine, if the cluster replicates one. */
  readonly machineVersion?: number;
  /**
   * The memory of the responding node's store; nodes of earlier releases leave it out.
   * @see {@linkcode MemoryJson}
   */
  readonly memory?: TypeOf<"Memory">;
  /** Whether the responding node's disk is full; left out if it is not. */
  readonly shortOfRoom?: boolean;
  /**
   * The scheduled backups; left out if no connected member has `--backup-dir`.
   * @see {@linkcode BackupsJson}
   */
  readonly backups?: TypeOf<"Backups">;
  /** The tokens in the last tenth of their life, and in its last week; left out if there are none. */
  readonly expiringTokens?: TypeOf<"ExpiringTokens">;
  /** The beginnings of the responding node's troubles; left out if it has none of them. */
  readonly since?: {
    /**
     * The time since which it has known no leader.
     * @see {@linkcode Onset}
     */
    readonly leaderless?: TypeOf<"Onset">;
    /**
     * The time since which the `level` of its memory has been `high`, or `full`.
     * @see {@linkcode Onset}
     */
    readonly memory?: TypeOf<"Onset">;
    /**
     * The time since which its disk has been full.
     * @see {@linkcode Onset}
     */
    readonly shortOfRoom?: TypeOf<"Onset">;
  };
}

/** Response to `GET /health`: status 200 if the node can serve requests, 503 if not. */
export interface HealthAnswer extends ResponseOf<"health"> {
  /** `ok` if the node can serve requests. */
  readonly status: "ok" | "unavailable";
  /** The responding node. */
  readonly nodeId: string;
  /** The cluster it belongs to; nodes of earlier releases leave it out. */
  readonly clusterId?: string;
  /** The id of its store, once the node knows one. */
  readonly storeId?: string;
  /** Its role in its term. */
  readonly role: "follower" | "pre_candidate" | "candidate" | "leader" | "learner";
  /** The leader that it follows, or null if it knows none. */
  readonly leaderId: string | null;
  /** The reason of `unavailable`. */
  readonly reason?: string;
  /** With the reason `joining`: what the node waits for, once it has logged that. */
  readonly problem?: string;
  /** Whether its disk is full: it may refuse writes. Left out if it is not. */
  readonly shortOfRoom?: boolean;
  /** Whether the store has reached its memory quota and refuses to grow. Left out if not. */
  readonly quotaFull?: boolean;
  /** The status as etcd's clients read it: `true` or `false`. */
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

/** Response to `GET /v1/node`. */
export interface NodeAnswer extends ResponseOf<"node"> {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The first readable revision, or 0 if all are readable. */
  readonly compactRevision: number;
  /** The node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The time since the node last applied an entry. */
  readonly idleMs: number;
  /** The union of the caller's roles; everything if the cluster requires no token. */
  readonly permissions: {
    /** The prefixes of the keys that it may read; an empty one stands for all keys. */
    readonly read: readonly string[];
    /** The prefixes of the keys that it may write. */
    readonly write: readonly string[];
    /** Its rights to operate the cluster. */
    readonly rights:
      readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  };
  /** The name of the caller's token; left out if the cluster requires none. */
  readonly tokenName?: string;
  /**
   * The latest events since the node started, oldest first.
   * @see {@linkcode EventJson}
   */
  readonly events: readonly TypeOf<"Event">[];
  /** The room of the history; left out while the node does not know the leader's limits. */
  readonly history?: {
    /** The limits of the leader. */
    readonly retention: {
      /** The age at which history is compacted. */
      readonly ageMsMax: number;
      /** The most revisions. */
      readonly revisionsMax: number;
      /** The most memory; the quota may allow less. It is 0 while the disk is full. */
      readonly bytesMax: number;
    };
    /**
     * The memory of the node's store.
     * @see {@linkcode MemoryJson}
     */
    readonly memory: TypeOf<"Memory">;
    /** Whether the history is too large or too long, so that the leader compacts it. */
    readonly isOverLimit: boolean;
  };
}

/** The activity of a node since the previous sample. */
export interface SampleJson extends TypeOf<"Sample"> {
  /** The time since the sample was taken. */
  readonly ageMs: number;
  /** The revisions that the node applied: the writes of the whole cluster. */
  readonly revisionsPerSecond: number;
  /** The requests that the node answered, without those that only observe it. */
  readonly requestsPerSecond: number;
  /** The mean duration of these requests; null without any. */
  readonly requestMs: number | null;
  /** The mean time to write and sync a batch of the log; null without any. */
  readonly fsyncMs: number | null;
}

/** Response to `GET /v1/node/samples`. */
export interface SamplesAnswer extends ResponseOf<"samples"> {
  /**
   * The latest samples, oldest first.
   * @see {@linkcode SampleJson}
   */
  readonly samples: readonly TypeOf<"Sample">[];
}
