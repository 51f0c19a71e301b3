// deno-fmt-ignore-file
// `deno task build reference` generates this file from core/api/operations/ and
// tools/api_types/names.ts. Edit those instead.

import type { Json } from "./shape.ts";

/** Body of `PUT /kv/:key`. */
export type PutBody = {
  /** The value to store: any JSON, or a base64 string if `encoding` is set. */
  readonly value: Json;
  /** Set this to store binary data, which `value` then holds in base64. */
  readonly encoding?: "base64";
};

/** The field that responses about the store have in common: the revision that they reflect. */
export type AnswerHeader = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
};

/** A key with its value, its create and modification revisions, its version and its lease. */
export type KeyValueJson = {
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
};

/** A key without its value. */
export type KeyJson = {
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
};

/** Response to `PUT /kv/:key`. */
export type PutAnswer = {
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
  /** The key's previous entry, or null if it had none. Present only if the request sets `prevKv`. */
  readonly prevKv?: KeyValueJson | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
};

/** Response to `GET /kv/:key`. */
export type GetAnswer = {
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
};

/** Response to `DELETE /kv/:key`. */
export type DeleteAnswer = {
  /** The name of the key. */
  readonly key: string;
  /** The key's previous entry, or null if it had none. Present only if the request sets `prevKv`. */
  readonly prevKv?: KeyValueJson | null;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The number of deleted keys: 0 or 1. */
  readonly deleted: number;
};

/** Response to `GET /kv`: one page of a range of keys. */
export type ListAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The entries of this page, sorted by the bytes of their keys in the requested `order`. */
  readonly items: readonly KeyValueJson[];
  /** Pass this as `cursor` to read the next page; null on the last page. */
  readonly cursor: string | null;
};

/** Response to `POST /sessions`, which opens a session in which retried writes take effect once. */
export type SessionAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The id of the new session. Writes send it as `Idempotency-Key: <session>/<sequence>`. */
  readonly session: string;
};

/** Response to `POST /v1/snapshot`, which makes a node write a snapshot to its own disk. */
export type TakenSnapshotAnswer = {
  /** The id of the node that wrote the snapshot to its disk. */
  readonly nodeId: string;
  /** The index of the last log entry that the snapshot covers. */
  readonly snapshotIndex: number;
  /** The size of the snapshot in bytes. */
  readonly sizeBytes: number;
};

/** Response to `GET /cluster/leader`. */
export type LeaderAnswer = {
  /** The member id of the leader. */
  readonly id: string;
  /** The base URL of the leader. */
  readonly url: string;
  /** The term in which this member is the leader. */
  readonly term: number;
};

/** A member as `GET /cluster/members` shows it. */
export type MemberJson = {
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
};

/** Response to `GET /cluster/members`, and to a change of the members. */
export type MembersAnswer = {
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
  /** All members, sorted by id. */
  readonly members: readonly MemberJson[];
};

/** A node to add to the cluster: an element of `add` in {@linkcode MembersBody}. */
export type NewMemberJson = {
  /** The base URL at which the other members will reach the new node. */
  readonly url: string;
  /** Whether the node is promoted to voter as soon as it has caught up; true by default. */
  readonly voter?: boolean;
};

/** A member id and a new URL: an element of `replace` or `move` in {@linkcode MembersBody}. */
export type MemberUrlJson = {
  /** The id of the member to replace or move. */
  readonly id: string;
  /** For `replace`, the base URL of the successor; for `move`, the member's new base URL. */
  readonly url: string;
};

/** Body of `POST /cluster/members`. Its changes are applied together, or not at all. */
export type MembersBody = {
  /** The nodes to add. Each starts as a learner. */
  readonly add?: readonly NewMemberJson[];
  /** Members to replace. A voter leaves once its successor has caught up, a learner at once. */
  readonly replace?: readonly MemberUrlJson[];
  /** The ids of the members to remove. */
  readonly remove?: readonly string[];
  /** The ids of the learners to make voters. */
  readonly promote?: readonly string[];
  /** The members whose URL changes, each with its new URL. */
  readonly move?: readonly MemberUrlJson[];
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
};

/** Body of `POST /cluster/leader`, which transfers the leadership. */
export type MoveLeaderBody = {
  /** The id of the new leader; by default the nearest voter whose log is up to date. */
  readonly member?: string;
};

/** One node as `GET /cluster/status` shows it. */
export type NodeStatusJson = {
  /** The member id of the node. */
  readonly id: string;
  /** The base URL of the node. */
  readonly url: string;
  /** Whether the node responded in time. If not, the fields about its state are absent. */
  readonly reachable: boolean;
  /** Since when the responding node has had no connection to the node; absent if it has one. */
  readonly silentSince?: Onset;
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
  /** The state of the node's machine; absent until it is reported. */
  readonly host?: HostJson;
};

/** A node's report on its own machine: clock, disk, memory, credentials, backups and stalls. */
export type HostJson = {
  /** The node's wall clock when it made this report, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The state of the node's `--backup-dir`; absent without one, or until the node has checked it. */
  readonly backups?: BackupDirectoryJson;
  /** The same for the node's `--backup-url`. */
  readonly bucket?: BackupDirectoryJson;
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
  /** The typical duration of a log sync in the last five minutes, less what the event loop explains; absent if there were too few. */
  readonly syncMs?: number;
  /** The typical delay of the event loop in the last five minutes, or ten seconds if that is longer; absent just after a start. */
  readonly eventLoopDelayMs?: number;
  /** How long the node has been waiting for a sync or another change on its disk; absent below five seconds. */
  readonly pendingSyncMs?: number;
  /** The operation of `pendingSyncMs`, such as `a sync of snapshot.saving`; absent for a sync of the log. */
  readonly pendingOperation?: string;
  /** The files of which a read has been pending for five seconds; absent if none. */
  readonly stalledReads?: readonly {
    /** The kind of file: `log`, `snapshot` or `scratch`. */
    readonly file: string;
    /** The number of milliseconds for which the read has been pending. */
    readonly stalledMs: number;
  }[];
  /** The files in which a read has found damage within the last day; absent if none. */
  readonly damagedReads?: readonly {
    /** The kind of file: `log` or `scratch`. */
    readonly file: string;
    /** The number of such reads since the node started. */
    readonly count: number;
    /** Why the last one failed. */
    readonly reason: string;
    /** The number of milliseconds since the last one. */
    readonly ageMs: number;
  }[];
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
};

/** Response to `GET /cluster/status`. */
export type ClusterStatusAnswer = {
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
  /** The status of every member, including the responding node. */
  readonly nodes: readonly NodeStatusJson[];
  /** The version of the replicated state. Releases that do not know it cannot be members. */
  readonly clusterVersion?: number;
  /** The version of the custom state machine, if the cluster replicates one. */
  readonly machineVersion?: number;
  /** The memory use and quota of this node's store; absent for a custom state machine. */
  readonly memory?: MemoryJson;
  /** True if the responding node's disk is full or nearly full; absent otherwise. */
  readonly shortOfRoom?: boolean;
  /** The state of scheduled backups; absent if no connected member has a directory or bucket for them. */
  readonly backups?: BackupsJson;
  /** When this node began to lack a leader, memory or disk space; absent if it lacks none. */
  readonly since?: {
    /** Since when the responding node has known no leader; absent if it knows one. */
    readonly leaderless?: Onset;
    /** When `memory.level` became `high` or `full`. A drop in level shows only after 10 seconds. */
    readonly memory?: Onset;
    /** Since when the responding node's disk has been full or nearly full; absent if it is not. */
    readonly shortOfRoom?: Onset;
  };
  /** Tokens with at most 10% of their life and a week left; absent if none or auth is off. */
  readonly expiringTokens?: {
    /** The number of access tokens that expire soon. */
    readonly count: number;
    /** The number of milliseconds until the first of these tokens expires. */
    readonly leftMs: number;
    /** The names of the first ten tokens to expire; empty unless the caller has the right `tokens`. */
    readonly names: readonly string[];
  };
  /** The age of the last idempotency key forgotten within a minute; absent after 10 minutes. */
  readonly idempotencyKeyKeptMs?: number;
};

/** Response to `GET /health`: status 200 if the node can serve requests, 503 if not. */
export type HealthAnswer = {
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
};

/** An event of the cluster as one node saw it. `timeMs` is the time of that node's wall clock. */
export type EventJson = {
  /** `votes`: became a voter. `damaged`/`repaired`: corrupt data. `*_room`: disk full or not. */
  readonly kind: "started" | "votes" | "damaged" | "repaired" | "short_of_room" | "has_room";
  /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
} | {
  /** The level that the store's memory use has changed to: normal, near the quota, or full. */
  readonly kind: "memory_ok" | "memory_high" | "memory_full";
  /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
} | {
  /** `leader_elected`: a leader became known. `leader_lost`: it fell silent or stepped down. */
  readonly kind: "leader_elected" | "leader_lost";
  /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The id of the leader that was elected or lost. */
  readonly leaderId: string;
  /** The node's term at the time of the event. */
  readonly term: number;
  /** If the node was the leader itself: why it stepped down, such as `no_quorum` or `slow_disk`. */
  readonly reason?: string;
} | {
  /** Marks an event in which a connection to a peer was established. */
  readonly kind: "peer_up";
  /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The member id of the peer. */
  readonly peer: string;
} | {
  /** Marks an event in which a connection to a peer broke, was refused or could not be opened. */
  readonly kind: "peer_down";
  /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The member id of the peer. */
  readonly peer: string;
  /** Why the connection ended or could not be opened. */
  readonly reason: string;
  /** True if an attempt to connect failed, but the failure has not lasted five seconds. */
  readonly isTentative?: boolean;
};

/** Response to `GET /v1/node`: one node's revisions and recent events, and the caller's permissions. */
export type NodeAnswer = {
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
    readonly rights: readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  };
  /** The name of the caller's access token; absent if authentication is off. */
  readonly tokenName?: string;
  /** The latest events since the node started (at most 100), oldest first. */
  readonly events: readonly EventJson[];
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
    /** The memory use and quota of the responding node's store. */
    readonly memory: MemoryJson;
    /** Whether the history uses too much memory or has too many revisions, and will be compacted. */
    readonly isOverLimit: boolean;
  };
};

/** The rates and latencies of a node in one sampling interval of about two seconds. */
export type SampleJson = {
  /** The number of milliseconds since the sample was taken. */
  readonly ageMs: number;
  /** The rate of applied writes. Jumps of the revision and the replay at a start do not count. */
  readonly revisionsPerSecond: number;
  /** The rate of requests to this node, ignoring routes that health checks and dashboards poll. */
  readonly requestsPerSecond: number;
  /** The mean duration of the requests in `requestsPerSecond`; null if there were none. */
  readonly requestMs: number | null;
  /** The mean time to write and sync one batch of the log, less what the event loop explains; null if there was no batch. */
  readonly fsyncMs: number | null;
};

/** Response to `GET /v1/node/samples`. */
export type SamplesAnswer = {
  /** One sample for about every two seconds of the last five minutes, oldest first. */
  readonly samples: readonly SampleJson[];
};

/** Body of `PUT /v1/roles/{name}`: the permissions of a role. An omitted list counts as empty. */
export type RoleBody = {
  /** The prefixes of the keys that may be read; an empty string stands for all keys. */
  readonly read?: readonly string[];
  /** The prefixes of the keys that may be written; an empty string stands for all keys. */
  readonly write?: readonly string[];
  /** The administrative rights that are granted, such as `members` to change the membership. */
  readonly rights?: readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
};

/** A role: a named set of permissions that access tokens can be given. */
export type RoleJson = {
  /** The prefixes of the keys that may be read; an empty string stands for all keys. */
  readonly read: readonly string[];
  /** The prefixes of the keys that may be written; an empty string stands for all keys. */
  readonly write: readonly string[];
  /** The administrative rights that are granted, such as `members` to change the membership. */
  readonly rights: readonly ("members" | "snapshots" | "compaction" | "tokens" | "metrics" | "audit")[];
  /** The name of the role. */
  readonly name: string;
};

/** An access token as the API lists it, without its secret. */
export type TokenJson = {
  /** The name of the access token, which is not secret. */
  readonly name: string;
  /** The names of the roles that the token has. */
  readonly roles: readonly string[];
  /** When the token expires (RFC 3339); null if it never does. */
  readonly expires: string | null;
  /** Client certificates with this common name act as the token; absent if it has a secret. */
  readonly commonName?: string;
};

/** A newly created access token, including the secret that is returned only this once. */
export type NewTokenAnswer = {
  /** The name of the access token, which is not secret. */
  readonly name: string;
  /** The names of the roles that the token has. */
  readonly roles: readonly string[];
  /** When the token expires (RFC 3339); null if it never does. */
  readonly expires: string | null;
  /** Client certificates with this common name act as the token; absent if it has a secret. */
  readonly commonName?: string;
  /** The secret that clients send as their bearer token. No later response contains it. */
  readonly token: string;
};

/** The cluster-wide settings that turn authentication and auditing on or off. */
export type AuthSettings = {
  /** Whether authentication is on, so that requests need an access token. */
  readonly enabled: boolean;
  /** Whether auditing is on, so that nodes record who makes each change. */
  readonly audit: boolean;
};

/** Response to `GET /v1/auth`: the cluster's auth settings, and the caller's own token. */
export type AuthAnswer = {
  /** Whether authentication is on, so that requests need an access token. */
  readonly enabled: boolean;
  /** Whether auditing is on, so that nodes record who makes each change. */
  readonly audit: boolean;
  /** The access token that the request was sent with; null if it had no valid token. */
  readonly token: TokenJson | null;
};

/** Who changed a key, when and from where, as recorded while auditing is on. */
export type AuthorJson = {
  /** When the change was made (RFC 3339), by the leader's clock unless a quorum disagrees. */
  readonly time: string;
  /** The name of the access token that made the change; empty if the request had none. */
  readonly token: string;
  /** The IP address of the client; empty for a program that embeds the node. */
  readonly address: string;
  /** The id of the request that made the change; empty if the request had none. */
  readonly requestId: string;
};

/** Response to `GET /v1/audit/key`: who last changed a key. */
export type LastChangeAnswer = {
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /** Who made that write, when and from where; null unless auditing has been on ever since. */
  readonly author: AuthorJson | null;
};

/** A folder in a listing: it stands for all keys that share a prefix ending in the delimiter. */
export type FolderJson = {
  /** The prefix that all keys in the folder share, including the closing delimiter. */
  readonly prefix: string;
  /** The number of keys in the folder, at any depth. */
  readonly count: number;
  /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
  readonly sizeBytes?: number;
  /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
  readonly memoryBytes?: number;
};

/** Response to `GET /v1/folder`: one page of the keys and folders directly below a prefix. */
export type FolderAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details: the start of the history, in ms since 1970. Keys without `timeMs` are older. */
  readonly earliestMs?: number;
  /** The keys on this page, in ascending order. */
  readonly items: readonly {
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
    /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
    readonly sizeBytes?: number;
    /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
    readonly memoryBytes?: number;
    /** With `details`, when the key was last written, in ms since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** With `details`, a one-line excerpt of the value: its start, or the match of a search. */
    readonly preview?: string;
  }[];
  /** Pass this as `startAfter` to read the next page; null on the last page. */
  readonly next: string | null;
  /** Pass this as `endBefore` to read the previous page; absent on the first page. */
  readonly previous?: string;
  /** The folders on this page, sorted by prefix. */
  readonly folders: readonly FolderJson[];
  /** The number of keys with the requested prefix, on all pages and at any depth. */
  readonly count: number;
};

/** Response to `GET /v1/search`: one page of the keys that match the search. */
export type SearchAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** With details: the start of the history, in ms since 1970. Keys without `timeMs` are older. */
  readonly earliestMs?: number;
  /** The keys on this page, in ascending order. */
  readonly items: readonly {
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
    /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
    readonly sizeBytes?: number;
    /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
    readonly memoryBytes?: number;
    /** With `details`, when the key was last written, in ms since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** With `details`, a one-line excerpt of the value: its start, or the match of a search. */
    readonly preview?: string;
  }[];
  /** Pass this as `startAfter` to read the next page; null on the last page. */
  readonly next: string | null;
  /** Pass this as `endBefore` to read the previous page; absent on the first page. */
  readonly previous?: string;
};

/** A key that differs between two revisions. */
export type ChangeJson = {
  /** The name of the key. */
  readonly key: string;
  /** The key's `modRevision` at the earlier revision; 0 if the key did not exist then. */
  readonly before: number;
  /** The key's `modRevision` at the later revision; 0 if the key did not exist then. */
  readonly after: number;
};

/** Response to `GET /v1/diff`: the keys below a prefix that differ between two revisions. */
export type DiffAnswer = {
  /** The later of the two revisions that are compared. */
  readonly revision: number;
  /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
  readonly timeMs?: number;
  /** The keys that differ: at most `limit` for `/v1/diff`, and at most five for `/v1/changes`. */
  readonly changes: readonly ChangeJson[];
  /** The total number of keys that differ, including those not listed in `changes`. */
  readonly count: number;
};

/** Response to `GET /v1/changes`: one page of the revisions that changed keys below a prefix. */
export type ChangesAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The changes that each revision made below the prefix, newest revision first. */
  readonly revisions: readonly {
    /** The later of the two revisions that are compared. */
    readonly revision: number;
    /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** The keys that differ: at most `limit` for `/v1/diff`, and at most five for `/v1/changes`. */
    readonly changes: readonly ChangeJson[];
    /** The total number of keys that differ, including those not listed in `changes`. */
    readonly count: number;
  }[];
  /** Pass this as `revision` to read the next (older) page; null on the last page. */
  readonly next: number | null;
};

/** How much memory a store uses, and its memory quota. */
export type MemoryJson = {
  /** The memory that the store uses for keys, history, cached replies, leases, roles and tokens. */
  readonly usedBytes: number;
  /** The part of `usedBytes` that is history, which compaction can free. */
  readonly historyBytes: number;
  /** The part of `usedBytes` that leases use. */
  readonly leaseBytes: number;
  /** The quota in effect: the smallest of any member, ignoring learners that need a larger one. */
  readonly quotaBytes: number;
  /** `high` once usage without history reaches 80% of the quota; `full` if growth is refused. */
  readonly level: "ok" | "high" | "full";
};

/** The state of a cluster's scheduled backups, as `GET /cluster/status` reports it. */
export type BackupsJson = {
  /** The time between scheduled backups. If connected members' settings differ, the shortest. */
  readonly intervalMs: number;
  /** The newest verified backup of any connected member; null if there is none yet. */
  readonly last: {
    /** The id of the member that has the backup in its directory or bucket. */
    readonly nodeId: string;
    /** The number of milliseconds since the backup was taken. */
    readonly ageMs: number;
    /** The latest revision that the backup contains. */
    readonly revision: number;
  } | null;
  /** The connected members whose last attempt to write a backup failed. */
  readonly failures: readonly {
    /** The id of the member that failed to write a backup. */
    readonly nodeId: string;
    /** Why the backup failed, followed by the directory or the bucket. */
    readonly reason: string;
  }[];
};

/** The contents of one node's `--backup-dir` or bucket, as `GET /cluster/status` reports them. */
export type BackupDirectoryJson = {
  /** The absolute path of the directory on the node's machine, or the URL of the bucket. */
  readonly path: string;
  /** The number of backups of the running store there. */
  readonly count: number;
  /** The number of backups that the node is configured to keep (`--backup-keep`). */
  readonly keep: number;
  /** Whether there are fewer than `keep` backups because some were deleted to free space. */
  readonly shortOfRoom: boolean;
  /** Backups that are not of the running store, by store (at most 8). The node keeps them. */
  readonly others: readonly OtherBackupsJson[];
  /** The backups of the running store that the node has found corrupt; absent if none are. */
  readonly damaged?: {
    /** The number of corrupt backups. */
    readonly count: number;
    /** The path of the latest corrupt backup. */
    readonly file: string;
  };
  /** For how many milliseconds the target has lacked a write. Only the leader reports it. */
  readonly behindMs?: number;
  /** Why the last attempt to read or write the target failed; absent if it did not. */
  readonly failure?: string;
  /** True if the node has no key for the newest object. It then writes and deletes nothing. */
  readonly lacksKey?: boolean;
};

/** A group of backups in a directory or bucket that the node does not treat as its own. They are of another store, of an unknown store, or of a history that the running store has lost. */
export type OtherBackupsJson = {
  /** The store that these backups were taken of, as `raftkv snapshot list` names it. */
  readonly store: string;
  /** `lost`: writes that the running store has lost. Otherwise `other`. */
  readonly kind: "other" | "lost";
  /** True if the running store was rolled back, and lacks writes that these backups hold. */
  readonly setBack?: boolean;
  /** The number of backups of that store there. */
  readonly count: number;
  /** The path of the backup with the latest data, preferring one not known to be corrupt. */
  readonly file: string;
  /** The latest revision that the backup in `file` contains. */
  readonly revision: number;
  /** The number of milliseconds since the backup in `file` was taken. */
  readonly ageMs: number;
};

/** The time at which a problem began, or at which a node first noticed it. */
export type Onset = {
  /** The start time by the responding node's wall clock, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The number of milliseconds that have passed since the start time. */
  readonly ageMs: number;
  /** Whether the problem began at `timeMs`. If false, the node only noticed it then. */
  readonly isExact: boolean;
};

/** Response to `GET /v1/sizes`: the size of a prefix, and its largest keys and folders. */
export type SizesAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The total size of the values, in bytes. */
  readonly sizeBytes: number;
  /** An estimate of how much memory quota the keys and values use, without old versions. */
  readonly memoryBytes: number;
  /** The history's start, in ms since 1970. Keys without `timeMs` are older. */
  readonly earliestMs?: number;
  /** The number of keys with the requested prefix, at any depth. */
  readonly count: number;
  /** The folders among the `limit` children with the most `memoryBytes`, largest first. */
  readonly folders: readonly {
    /** The prefix that all keys in the folder share, including the closing delimiter. */
    readonly prefix: string;
    /** The number of keys in the folder, at any depth. */
    readonly count: number;
    /** The total size of the values, in bytes. */
    readonly sizeBytes: number;
    /** An estimate of how much memory quota the keys and values use, without old versions. */
    readonly memoryBytes: number;
  }[];
  /** The keys among the `limit` children with the most `memoryBytes`, largest first. */
  readonly items: readonly {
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
    /** The total size of the values, in bytes. */
    readonly sizeBytes: number;
    /** An estimate of how much memory quota the keys and values use, without old versions. */
    readonly memoryBytes: number;
    /** When the key was last written, in milliseconds since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** The start of the value, as one line of readable text. */
    readonly preview: string;
  }[];
};

/** Response to `GET /kv` with `keysOnly`: one page of a range of keys, without values. */
export type KeysAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The keys of this page without values, sorted by their bytes in the requested `order`. */
  readonly items: readonly KeyJson[];
  /** Pass this as `cursor` to read the next page; null on the last page. */
  readonly cursor: string | null;
};

/** Response to `GET /v1/history`: one page of the writes and deletions of a key. */
export type HistoryAnswer = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The writes and deletions of the key on this page, newest first. */
  readonly versions: readonly ({
    /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
    readonly timeMs?: number;
    /** The revision at which the key was written or deleted. */
    readonly revision: number;
    /** The entry that this revision wrote; null if the revision deleted the key. */
    readonly kv: KeyValueJson | null;
  })[];
  /** Pass this as `revision` to read the next (older) page; null on the last page. */
  readonly next: number | null;
  /** The oldest revision that can still be read; 0 if nothing has been compacted. */
  readonly compactRevision: number;
};

/** Response to `GET /v1/revision`: the revision that was current at a time. */
export type RevisionAtAnswer = {
  /** The revision that was current at the requested time. */
  readonly revision: number;
  /** The requested time, in milliseconds since 1970. */
  readonly timeMs: number;
};

/** The remaining time of a lease, and its keys. */
export type LeaseTime = {
  /** The id of the lease. */
  readonly lease: string;
  /** The number of seconds until the lease expires, unless it is renewed. */
  readonly ttl: number;
  /** The full time to live in seconds, to which each renewal resets the lease. */
  readonly grantedTtl: number;
  /** The keys that are attached to the lease. */
  readonly keys: readonly string[];
};

/** The result of deleting a range of keys. */
export type Deleted = {
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The revision of the store that the response reflects. */
  readonly revision: number;
};

/** The result of a compaction, or of raising the revision. */
export type Compacted = {
  /** The revision of the store that the response reflects. */
  readonly revision: number;
  /** The oldest revision that can still be read. */
  readonly compactRevision: number;
};
