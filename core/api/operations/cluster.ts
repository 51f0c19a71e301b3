// The operations on the cluster and its nodes. `../operations.ts` explains the notation.

/** The operations on the cluster and its nodes. */
export const CLUSTER_OPERATIONS = {
  node: {
    method: "GET",
    path: "/v1/node",
    response: {
      "...": "Revision",
      /** The oldest revision that can still be read; 0 if nothing has been compacted. */
      compactRevision: "integer",
      /** The node's wall clock, in milliseconds since 1970. */
      timeMs: "integer",
      /** Milliseconds since the node last applied a log entry; 0 if none since it started. */
      idleMs: "integer",
      /** The combined permissions of the caller's roles; everything if authentication is off. */
      permissions: "Permissions",
      /** The name of the caller's access token; absent if authentication is off. */
      tokenName: "string?",
      /** The latest events since the node started (at most 100), oldest first. */
      events: "Event[]",
      /** The limits and memory use of the history; absent while the leader's limits are unknown. */
      history: "HistoryRoom?",
    },
  },
  samples: {
    method: "GET",
    path: "/v1/node/samples",
    response: {
      /** One sample for about every two seconds of the last five minutes, oldest first. */
      samples: "Sample[]",
    },
  },
  clients: {
    method: "GET",
    path: "/v1/node/clients",
    response: {
      /** The id of the responding node. */
      nodeId: "string",
      /** The top 50 clients by each measure, sorted by request rate; then one row for any others. */
      clients: "ClientLoad[]",
    },
  },
  status: {
    method: "GET",
    path: "/cluster/status",
    query: "Timed",
    response: {
      /** The id of the cluster, which is the same on all its nodes. */
      clusterId: "string",
      /** An id that even identically configured stores do not share; absent until it is set. */
      storeId: "string?",
      /** The id of the responding node. */
      nodeId: "string",
      /** The id of the leader that the responding node follows; null if it knows of none. */
      leaderId: "string | null",
      /** The current term of the responding node. */
      term: "integer",
      /** The status of every member, including the responding node. */
      nodes: "NodeStatus[]",
      /** The version of the replicated state. Releases that do not know it cannot be members. */
      clusterVersion: "integer?",
      /** The version of the custom state machine, if the cluster replicates one. */
      machineVersion: "integer?",
      /** The memory use and quota of this node's store; absent for a custom state machine. */
      memory: "Memory?",
      /** True if the responding node's disk is full or nearly full; absent otherwise. */
      shortOfRoom: "boolean?",
      /** The state of scheduled backups; absent if no connected member has a directory or bucket for them. */
      backups: "Backups?",
      /** When this node began to lack a leader, memory or disk space; absent if it lacks none. */
      since: "Onsets?",
      /** Tokens with at most 10% of their life and a week left; absent if none or auth is off. */
      expiringTokens: "ExpiringTokens?",
      /** The age of the last idempotency key forgotten within a minute; absent after 10 minutes. */
      idempotencyKeyKeptMs: "integer?",
    },
  },
  comparison: {
    method: "GET",
    path: "/cluster/comparison",
    isHttpOnly: true,
    query: "Timed",
    response: "ContentComparison",
  },
  leader: {
    method: "GET",
    path: "/cluster/leader",
    response: "Leader",
  },
  moveLeader: {
    method: "POST",
    path: "/cluster/leader",
    query: "Timed",
    body: {
      /** The id of the new leader; by default the nearest voter whose log is up to date. */
      member: "string?",
    },
    response: "Leader",
  },
  members: {
    method: "GET",
    path: "/cluster/members",
    query: { "...": "Timed", consistency: "Consistency?" },
    response: "Members",
  },
  changeMembers: {
    method: "POST",
    path: "/cluster/members",
    query: "Timed",
    body: {
      /** The nodes to add. Each starts as a learner. */
      add: "NewMember[]?",
      /** Members to replace. A voter leaves once its successor has caught up, a learner at once. */
      replace: "MemberUrl[]?",
      /** The ids of the members to remove. */
      remove: "string[]?",
      /** The ids of the learners to make voters. */
      promote: "string[]?",
      /** The members whose URL changes, each with its new URL. */
      move: "MemberUrl[]?",
      /** A node that lost its data directory and rejoins under a new id. Allows no other field. */
      heal: "EmptyMember?",
      /** If given, the change is refused unless the current configuration has this log index. */
      expectedIndex: "integer?",
    },
    response: "Members",
  },
  health: {
    method: "GET",
    path: "/health",
    isHttpOnly: true,
    response: {
      /** `ok` if the node can serve requests; otherwise `unavailable`, with HTTP status 503. */
      status: "'ok' | 'unavailable'",
      /** The id of the responding node; may be empty while `reason` is `joining`. */
      nodeId: "string",
      /** The id of the node's cluster; absent while the node is joining. */
      clusterId: "string?",
      /** The id of the node's store; absent until the node knows it. */
      storeId: "string?",
      /** The node's Raft role in its current term. */
      role: "RaftRole",
      /** The id of the leader that the node follows; null if it knows of none. */
      leaderId: "string | null",
      /** Why the node is unavailable, such as `no_leader`, `disk_stalled` or `no_commits`. */
      reason: "string?",
      /** The reason why the node cannot join, or the members that a new cluster waits for. */
      problem: "string?",
      /** True if the node's disk is full or nearly so, and writes may be refused; else absent. */
      shortOfRoom: "boolean?",
      /** True if the store has reached its memory quota and refuses to grow; absent otherwise. */
      quotaFull: "boolean?",
      /** The same as `status`, in the form that etcd's clients read: the string `true` or `false`. */
      health: "string?",
    },
    statuses: {
      "503": "`no_leader`, `joining`, `state_lost` (awaits a snapshot), `stopping`, `removed`.",
    },
  },
  livez: {
    method: "GET",
    path: "/livez",
    isHttpOnly: true,
    response: "Probe",
  },
  readyz: {
    method: "GET",
    path: "/readyz",
    isHttpOnly: true,
    response: "Probe",
    statuses: { "503": "The node should get no requests." },
  },
  metrics: {
    method: "GET",
    path: "/metrics",
    media: { "text/plain": "The text format of Prometheus." },
  },
} as const;

/** The named JSON shapes that the operations on the cluster and its nodes use. */
export const CLUSTER_SHAPES = {
  RaftRole: "'follower' | 'pre_candidate' | 'candidate' | 'leader' | 'learner'",
  Leader: {
    /** The member id of the leader. */
    id: "string",
    /** The base URL of the leader. */
    url: "string",
    /** The term in which this member is the leader. */
    term: "integer",
  },
  Member: {
    /** The id of the member, which is never reused for another node. */
    id: "string",
    /** The base URL of the member. */
    url: "string",
    // A learner receives the log but has no vote. `candidate` here is not Raft's candidate in an
    // election, which appears as the `role` of a `NodeStatus`.
    /** A `candidate` is a learner to be promoted. A `leaving` voter votes until a change commits. */
    role: "'voter' | 'candidate' | 'learner' | 'leaving'",
    /** For a `candidate`: the id of the member that is removed when the candidate is promoted. */
    replaces: "string?",
    /** The id of the member's data directory; absent until a leader has recorded it. */
    incarnation: "string?",
    /** What a learner needs to vote: a `connection` from the leader, the `log` or a larger `quota`. */
    waitsFor: "'connection' | 'log' | 'quota'?",
  },
  Members: {
    /** The id of the cluster, which is the same on all its nodes. */
    clusterId: "string",
    /** The id of the store; absent until the responding node knows it. */
    storeId: "string?",
    /** The id of the leader that the responding node follows; null if it knows of none. */
    leaderId: "string | null",
    /** The log index of this configuration. Pass it as `expectedIndex` with a change. */
    index: "integer",
    /** Whether a change is in joint consensus, which needs majorities of the old and new voters. */
    joint: "boolean",
    /** Whether the responding node knows that the configuration is committed. */
    committed: "boolean",
    /** All members, sorted by id. */
    members: "Member[]",
  },
  NewMember: {
    /** The base URL at which the other members will reach the new node. */
    url: "string",
    /** Whether the node is promoted to voter as soon as it has caught up; true by default. */
    voter: "boolean?",
  },
  EmptyMember: {
    /** The base URL of the node that lost its data directory. */
    url: "string",
    /** The name that the node's new id starts with; by default that of the member at `url`. */
    name: "string?",
    /** The id of the node's process. The request is refused unless that process responds at `url`. */
    run: "string?",
  },
  MemberUrl: {
    /** The id of the member to replace or move. */
    id: "string",
    /** For `replace`, the base URL of the successor; for `move`, the member's new base URL. */
    url: "string",
  },
  NodeStatus: {
    /** The member id of the node. */
    id: "string",
    /** The base URL of the node. */
    url: "string",
    /** Whether the node responded in time. If not, the fields about its state are absent. */
    reachable: "boolean",
    /** Since when the responding node has had no connection to the node; absent if it has one. */
    silentSince: "Onset?",
    /** The node's Raft role in its current term. */
    role: "RaftRole?",
    /** The node's current term. */
    term: "integer?",
    /** The id of the leader that the node follows; null if it knows of none. */
    leaderId: "string | null?",
    /** The index of the last entry in the node's log. */
    lastIndex: "integer?",
    /** The index of the last log entry that the node knows to be committed. */
    commitIndex: "integer?",
    /** The index of the last log entry that the node has applied. */
    appliedIndex: "integer?",
    /** The index of the last log entry that the node's snapshot covers. */
    snapshotIndex: "integer?",
    /** The current revision of the node's store. */
    revision: "integer?",
    /** The highest cluster version that the node accepts; absent if it has not reported one. */
    clusterVersionMax: "integer?",
    /** The highest version of the custom state machine that the node's program declares. */
    machineVersionMax: "integer?",
    /** At least how far the node's clock is ahead of the responding node's; negative if behind. */
    clockSkewMs: "integer?",
    /** The node's own memory quota; absent if it has none, or has not reported it. */
    quotaBytes: "integer?",
    /** What a learner needs to vote: a `connection` from the leader, the `log` or a larger `quota`. */
    waitsFor: "'connection' | 'log' | 'quota'?",
    /** The state of the node's machine; absent until it is reported. */
    host: "Host?",
  },
  Onsets: {
    /** Since when the responding node has known no leader; absent if it knows one. */
    leaderless: "Onset?",
    /** When `memory.level` became `high` or `full`. A drop in level shows only after 10 seconds. */
    memory: "Onset?",
    /** Since when the responding node's disk has been full or nearly full; absent if it is not. */
    shortOfRoom: "Onset?",
  },
  Memory: {
    /** The memory that the store uses for keys, history, cached replies, leases, roles and tokens. */
    usedBytes: "integer",
    /** The part of `usedBytes` that is history, which compaction can free. */
    historyBytes: "integer",
    /** The part of `usedBytes` that leases use. */
    leaseBytes: "integer",
    /** The quota in effect: the smallest of any member, ignoring learners that need a larger one. */
    quotaBytes: "integer",
    /** `high` once usage without history reaches 80% of the quota; `full` if growth is refused. */
    level: "'ok' | 'high' | 'full'",
  },
  Retention: {
    /** The age in milliseconds at which old revisions are compacted. */
    ageMsMax: "integer",
    /** The number of revisions to keep in the history. Older ones are compacted. */
    revisionsMax: "integer",
    /** The history's memory limit; the quota may allow less. 0 if the disk is (nearly) full. */
    bytesMax: "integer",
  },
  HistoryRoom: {
    /** The limits on the history that are configured on the leader. */
    retention: "Retention",
    /** The memory use and quota of the responding node's store. */
    memory: "Memory",
    /** Whether the history uses too much memory or has too many revisions, and will be compacted. */
    isOverLimit: "boolean",
  },
  Host: {
    /** The node's wall clock when it made this report, in milliseconds since 1970. */
    timeMs: "integer",
    /** The state of the node's `--backup-dir`; absent without one, or until the node has checked it. */
    backups: "BackupDirectory?",
    /** The same for the node's `--backup-url`. */
    bucket: "BackupDirectory?",
    /** The certificate in the node's chain that expires first; absent without TLS. */
    certificate: "CertificateExpiry?",
    /** The credentials, such as `secret`, whose new files are unusable, so the old ones stay in use. */
    unusable: "string[]",
    /** Problems with the certificates or secret in use, for which others may reject them. */
    faults: "string[]",
    /** Whether the node listens on more than loopback, so that other machines can reach it. */
    isReachable: "boolean",
    /** Which of authentication (`tokens`) and `tls` are not required; empty unless `isReachable`. */
    lacks: "Protection[]",
    /** True if the node requires tokens and has peers, but no cluster secret; otherwise absent. */
    lacksSecret: "boolean?",
    /** Whether the node's disk is full or nearly full. */
    shortOfRoom: "boolean",
    /** The latest measurement of disk space; absent before the first, or without a data directory. */
    disk: "Disk?",
    /** The memory use and limits of the node's process. */
    process: "ProcessMemory",
    /** The typical duration of a log sync in the last five minutes, less what the event loop explains; absent if there were too few. */
    syncMs: "number?",
    /** The typical delay of the event loop in the last five minutes, or ten seconds if that is longer; absent just after a start. */
    eventLoopDelayMs: "number?",
    /** How long the node has been waiting for a sync or another change on its disk; absent below five seconds. */
    pendingSyncMs: "integer?",
    /** The operation of `pendingSyncMs`, such as `a sync of snapshot.saving`; absent for a sync of the log. */
    pendingOperation: "string?",
    /** The files of which a read has been pending for five seconds; absent if none. */
    stalledReads: "StalledRead[]?",
    /** The files in which a read has found damage within the last day; absent if none. */
    damagedReads: "DamagedReads[]?",
    /** How long this leader has had pending entries and committed none; absent below five seconds. */
    pendingCommitMs: "integer?",
    /** Connected followers that are behind and have stored nothing for five seconds; absent if none. */
    stalledFollowers: "StalledFollower[]?",
    /** The quota that fits the node's memory. Present only if the store's size forced a larger one. */
    fittingQuotaBytes: "integer?",
    /** The limits on the history that this node applies as leader. */
    retention: "Retention",
    /** Why the node cannot save the state of its custom state machine; absent if it can. */
    unsavedState: "UnsavedState?",
    /** Present while the node knows that the members' stores have different contents. */
    difference: "ContentDifference?",
  },
  StalledRead: {
    /** The kind of file: `log`, `snapshot` or `scratch`. */
    file: "string",
    /** The number of milliseconds for which the read has been pending. */
    stalledMs: "integer",
  },
  DamagedReads: {
    /** The kind of file: `log` or `scratch`. */
    file: "string",
    /** The number of such reads since the node started. */
    count: "integer",
    /** Why the last one failed. */
    reason: "string",
    /** The number of milliseconds since the last one. */
    ageMs: "integer",
  },
  StalledFollower: {
    /** The member id of the follower. */
    id: "string",
    /** The number of milliseconds for which the follower has been behind and stored no entry. */
    stalledMs: "integer",
  },
  ContentComparison: {
    /** The log index at which the members hashed the contents of their stores. */
    index: "integer",
    /** The members that took part, grouped by equal hashes. There is one group if all agree. */
    sides: "ContentSide[]",
  },
  ContentDifference: {
    /** The compared members, grouped by equal contents. A majority of the voters comes first. */
    sides: "ContentSide[]",
    /** Whether the first group is a majority of the voters. If so, the other groups shut down. */
    hasMajority: "boolean",
    /** The last revision at which all members agreed; absent if none since the node started. */
    agreedRevision: "integer?",
  },
  ContentSide: {
    /** The ids of members whose stores have equal contents. */
    members: "string[]",
  },
  UnsavedState: {
    /** Why saving failed, such as a value in the state that a snapshot would not restore. */
    reason: "string",
    /** Whether the program has also lost its state, which only replaying the log can restore. */
    isLost: "boolean",
  },
  CertificateExpiry: {
    /** The subject of the certificate. */
    subject: "string",
    /** When the certificate expires, in milliseconds since 1970. */
    expiresMs: "integer",
  },
  ExpiringTokens: {
    /** The number of access tokens that expire soon. */
    count: "integer",
    /** The number of milliseconds until the first of these tokens expires. */
    leftMs: "integer",
    /** The names of the first ten tokens to expire; empty unless the caller has the right `tokens`. */
    names: "string[]",
  },
  Protection: "'tokens' | 'tls'",
  Disk: {
    /** The total size of the files in the data directory. */
    usedBytes: "integer",
    /** The disk space that the data directory may need at the store's current size. */
    boundBytes: "integer",
    /** The free space on the disk; absent without `--allow-sys=statfs`, and on some FUSE volumes. */
    freeBytes: "integer?",
  },
  ProcessMemory: {
    /** The resident set size (RSS) of the node's process. */
    residentBytes: "integer",
    /** The amount of memory that the process may use. */
    residentBytesMax: "integer",
    /** The amount of V8's heap that is in use. */
    heapBytes: "integer",
    /** The size limit of V8's heap. */
    heapBytesMax: "integer",
  },
  Sample: {
    /** The number of milliseconds since the sample was taken. */
    ageMs: "integer",
    /** The rate of applied writes. Jumps of the revision and the replay at a start do not count. */
    revisionsPerSecond: "number",
    /** The rate of requests to this node, ignoring routes that health checks and dashboards poll. */
    requestsPerSecond: "number",
    /** The mean duration of the requests in `requestsPerSecond`; null if there were none. */
    requestMs: "number | null",
    /** The mean time to write and sync one batch of the log, less what the event loop explains; null if there was no batch. */
    fsyncMs: "number | null",
  },
  ClientLoad: {
    /** What identifies the client: a valid token, else a certificate, else its address; or `others`. */
    kind: "'token' | 'certificate' | 'address' | 'others'",
    /** The token's name, certificate's common name or IP address; empty for `others` or no address. */
    name: "string",
    /** The request rate over the last 5 to 10 seconds, counting rejections and each stream message. */
    requestsPerSecond: "number",
    /** The number of connections that the client has open to this node. */
    connections: "integer",
    /** The number of watches that the client has open on this node. */
    watches: "integer",
  },
  Probe: {
    /** `ok` if the check passed; otherwise `unavailable`, with HTTP status 503. */
    status: "'ok' | 'unavailable'",
    /** Why the check failed, such as `no_leader` or `stopping`; absent if it passed. */
    reason: "string?",
  },
  Event: "NodeEvent | MemoryEvent | LeaderEvent | PeerUpEvent | PeerDownEvent",
  NodeEvent: {
    /** `votes`: became a voter. `damaged`/`repaired`: corrupt data. `*_room`: disk full or not. */
    kind: "'started' | 'votes' | 'damaged' | 'repaired' | 'short_of_room' | 'has_room'",
    /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
  },
  MemoryEvent: {
    /** The level that the store's memory use has changed to: normal, near the quota, or full. */
    kind: "'memory_ok' | 'memory_high' | 'memory_full'",
    /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
  },
  LeaderEvent: {
    /** `leader_elected`: a leader became known. `leader_lost`: it fell silent or stepped down. */
    kind: "'leader_elected' | 'leader_lost'",
    /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** The id of the leader that was elected or lost. */
    leaderId: "string",
    /** The node's term at the time of the event. */
    term: "integer",
    /** If the node was the leader itself: why it stepped down, such as `no_quorum` or `slow_disk`. */
    reason: "string?",
  },
  PeerUpEvent: {
    /** Marks an event in which a connection to a peer was established. */
    kind: "'peer_up'",
    /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** The member id of the peer. */
    peer: "string",
  },
  PeerDownEvent: {
    /** Marks an event in which a connection to a peer broke, was refused or could not be opened. */
    kind: "'peer_down'",
    /** When the event happened, by the node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** The member id of the peer. */
    peer: "string",
    /** Why the connection ended or could not be opened. */
    reason: "string",
    /** True if an attempt to connect failed, but the failure has not lasted five seconds. */
    isTentative: "boolean?",
  },
} as const;
