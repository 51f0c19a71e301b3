// The operations on the cluster and its nodes. `../operations.ts` explains the notation.

/** The operations on the cluster and its nodes. */
export const CLUSTER_OPERATIONS = {
  node: {
    summary: "Returns the revisions and latest events of this node, and the caller's permissions.",
    method: "GET",
    path: "/v1/node",
    subject: "Cluster",
    permission: "token",
    response: {
      "...": "Revision",
      /** The first readable revision, or 0 if all are readable. */
      compactRevision: "integer",
      /** The node's wall clock, in milliseconds since 1970. */
      timeMs: "integer",
      /** The time since the node last applied an entry. */
      idleMs: "integer",
      /** The union of the caller's roles; everything if the cluster requires no token. */
      permissions: "Permissions",
      /** The name of the caller's token; left out if the cluster requires none. */
      tokenName: "string?",
      /** The latest events since the node started, oldest first. */
      events: "Event[]",
      /** The room of the history; left out while the node does not know the leader's limits. */
      history: "HistoryRoom?",
    },
  },
  samples: {
    summary: "Returns the rates and latencies of this node in the last five minutes.",
    method: "GET",
    path: "/v1/node/samples",
    subject: "Cluster",
    permission: "metrics",
    response: {
      /** The latest samples, oldest first. */
      samples: "Sample[]",
    },
  },
  clients: {
    summary: "Returns the request rate, connections and watches of each client of this node.",
    method: "GET",
    path: "/v1/node/clients",
    subject: "Cluster",
    permission: "tokens",
    response: {
      /** The responding node. */
      nodeId: "string",
      /** The 50 first clients by each figure, sorted by requests; then the sum of any others. */
      clients: "ClientLoad[]",
    },
  },
  status: {
    summary: "Returns the status of every member.",
    method: "GET",
    path: "/cluster/status",
    subject: "Cluster",
    permission: "token",
    query: "Timed",
    response: {
      /** The cluster's id, the same for all its nodes. */
      clusterId: "string",
      /** The id that no other store has, not even one with the same settings; from cluster version 6 on. */
      storeId: "string?",
      /** The responding node. */
      nodeId: "string",
      /** The leader that it follows, or null if it knows none. */
      leaderId: "string | null",
      /** Its current term. */
      term: "integer",
      /** All members, including the responding node. */
      nodes: "NodeStatus[]",
      /** The version of the data, which decides the releases that can be members. */
      clusterVersion: "integer?",
      /** The version of a program's own state machine, if the cluster replicates one. */
      machineVersion: "integer?",
      /** The memory of the responding node's store; nodes of earlier releases leave it out. */
      memory: "Memory?",
      /** Whether the responding node's disk is full; left out if it is not. */
      shortOfRoom: "boolean?",
      /** The scheduled backups; left out if no connected member has `--backup-dir`. */
      backups: "Backups?",
      /** The beginnings of the responding node's troubles; left out if it has none of them. */
      since: "Onsets?",
      /** The tokens in the last tenth of their life, and in its last week; left out if there are none. */
      expiringTokens: "ExpiringTokens?",
    },
  },
  comparison: {
    summary: "Has the members compare their contents now, and returns which of them agree.",
    method: "GET",
    path: "/cluster/comparison",
    subject: "Cluster",
    permission: "snapshots",
    isHttpOnly: true,
    query: "Timed",
    response: "ContentComparison",
  },
  leader: {
    summary: "Returns the leader that this node follows; it may be the node itself.",
    method: "GET",
    path: "/cluster/leader",
    subject: "Cluster",
    permission: "token",
    isLocal: true,
    response: "Leader",
  },
  moveLeader: {
    summary: "Transfers the leadership to a voter, and returns the new leader.",
    method: "POST",
    path: "/cluster/leader",
    subject: "Cluster",
    permission: "members",
    query: "Timed",
    body: {
      /** The id of the next leader; if not given, the nearest voter that keeps up. */
      member: "string?",
    },
    response: "Leader",
  },
  members: {
    summary: "Lists the members and their roles, with the log index of this configuration.",
    method: "GET",
    path: "/cluster/members",
    subject: "Cluster",
    permission: "token",
    query: { "...": "Timed", consistency: "Consistency?" },
    response: "Members",
  },
  changeMembers: {
    summary: "Changes the membership: all given changes in one step, or none of them.",
    method: "POST",
    path: "/cluster/members",
    subject: "Cluster",
    permission: "members",
    query: "Timed",
    body: {
      /** Nodes to add; each starts as a learner. */
      add: "NewMember[]?",
      /** Members whose roles go to new nodes: a voter leaves once that has caught up, a learner at once. */
      replace: "MemberUrl[]?",
      /** Ids of members to remove. */
      remove: "string[]?",
      /** Ids of learners that become voters. */
      promote: "string[]?",
      /** Members whose URL changes. */
      move: "MemberUrl[]?",
      /** A node that lost its data directory, and replaces its former self; allows no other field. */
      heal: "EmptyMember?",
      /** Refuses the change unless the current configuration has this log index. */
      expectedIndex: "integer?",
    },
    response: "Members",
  },
  health: {
    summary: "Returns 200 if the node can serve requests, else 503 with a `reason`.",
    method: "GET",
    path: "/health",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
    isHttpOnly: true,
    response: {
      /** `ok` if the node can serve requests. */
      status: "'ok' | 'unavailable'",
      /** The responding node. */
      nodeId: "string",
      /** The cluster it belongs to; nodes of earlier releases leave it out. */
      clusterId: "string?",
      /** The id of its store, once the node knows one. */
      storeId: "string?",
      /** Its role in its term. */
      role: "RaftRole",
      /** The leader that it follows, or null if it knows none. */
      leaderId: "string | null",
      /** The reason of `unavailable`; `disk_stalled` or `no_commits` if a disk hangs. */
      reason: "string?",
      /** With the reason `joining`: what the node waits for, once it has logged that. */
      problem: "string?",
      /** Whether its disk is full: it may refuse writes. Left out if it is not. */
      shortOfRoom: "boolean?",
      /** Whether the store has reached its memory quota and refuses to grow. Left out if not. */
      quotaFull: "boolean?",
      /** The status as etcd's clients read it: `true` or `false`. */
      health: "string?",
    },
    statuses: {
      "503": "`no_leader`, `joining`, `state_lost` (awaits a snapshot), `stopping`, `removed`.",
    },
  },
  livez: {
    summary: "Returns 200 as long as the node runs, with or without a leader.",
    method: "GET",
    path: "/livez",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
    isHttpOnly: true,
    response: "Probe",
  },
  readyz: {
    summary: "Returns 200 if a linearizable read succeeds on this node, else 503 with a `reason`.",
    method: "GET",
    path: "/readyz",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
    isHttpOnly: true,
    response: "Probe",
    statuses: { "503": "The node should get no requests." },
  },
  metrics: {
    summary: "Returns the metrics of this node for Prometheus.",
    method: "GET",
    path: "/metrics",
    subject: "Cluster",
    permission: "metrics",
    media: { "text/plain": "The text format of Prometheus." },
  },
} as const;

/** The shapes of these operations. */
export const CLUSTER_SHAPES = {
  RaftRole: "'follower' | 'pre_candidate' | 'candidate' | 'leader' | 'learner'",
  Leader: {
    /** The leader's id. */
    id: "string",
    /** Its base URL. */
    url: "string",
    /** The term in which it leads. */
    term: "integer",
  },
  Member: {
    /** Its id, which is never given to another node. */
    id: "string",
    /** Its base URL. */
    url: "string",
    // A learner receives the log and has no vote. Raft's candidate is a role in `NodeStatus`.
    /** A `candidate` votes once it has caught up, and a `leaving` voter until the change commits. */
    role: "'voter' | 'candidate' | 'learner' | 'leaving'",
    /** The member that a `candidate` replaces: it is removed when the candidate becomes a voter. */
    replaces: "string?",
    /** The id of its data directory; left out until the node has joined the cluster. */
    incarnation: "string?",
    /** A learner's need: a `connection` from the leader to its URL, the `log`, or a larger `quota`. */
    waitsFor: "'connection' | 'log' | 'quota'?",
  },
  Members: {
    /** The cluster's id, the same for all its nodes. */
    clusterId: "string",
    /** The id of the store, once the node knows one. */
    storeId: "string?",
    /** The leader that the responding node follows, or null if it knows none. */
    leaderId: "string | null",
    /** The log index of this configuration. Pass it as `expectedIndex` with a change. */
    index: "integer",
    /** Whether the configuration is joint: a change is in progress and needs old and new voters. */
    joint: "boolean",
    /** Whether the responding node knows that the configuration is committed. */
    committed: "boolean",
    /** All members, in order of their ids. */
    members: "Member[]",
  },
  NewMember: {
    /** The base URL that it will have. */
    url: "string",
    /** Whether it becomes a voter as soon as it has caught up; true if not given. */
    voter: "boolean?",
  },
  EmptyMember: {
    /** Its base URL. */
    url: "string",
    /** The name that its new id begins with; if not given, that of the member at this URL. */
    name: "string?",
    /** The id of its process. The request is refused unless that process answers at the URL. */
    run: "string?",
  },
  MemberUrl: {
    /** The member's id. */
    id: "string",
    /** The base URL of the new node, or of the member from now on. */
    url: "string",
  },
  NodeStatus: {
    /** The node's id. */
    id: "string",
    /** Its base URL. */
    url: "string",
    /** Whether it responded in time. If not, the fields about its state are left out. */
    reachable: "boolean",
    /** The time since which the responding node has had no link to it, if it did not respond. */
    silentSince: "Onset?",
    /** Its role in its term. */
    role: "RaftRole?",
    /** Its current term. */
    term: "integer?",
    /** The leader that it follows, or null if it knows none. */
    leaderId: "string | null?",
    /** The index of the last entry in its log. */
    lastIndex: "integer?",
    /** The index of the last entry that it knows to be committed. */
    commitIndex: "integer?",
    /** The index of the last entry that it has applied. */
    appliedIndex: "integer?",
    /** The index of the last entry in its snapshot. */
    snapshotIndex: "integer?",
    /** The revision of its store. */
    revision: "integer?",
    /** The newest cluster version that it agrees to; left out if its release does not say. */
    clusterVersionMax: "integer?",
    /** The newest version of a program's own state machine that it declares. */
    machineVersionMax: "integer?",
    /** The least by which its clock is ahead of the responding node's; negative if it is behind. */
    clockSkewMs: "integer?",
    /** Its memory quota; left out if it has none, or its release does not say. */
    quotaBytes: "integer?",
    /** Its need as a learner, as in the list of members. */
    waitsFor: "'connection' | 'log' | 'quota'?",
    /** Its machine; left out until it has reported that, and by earlier releases. */
    host: "Host?",
  },
  Onsets: {
    /** The time since which it has known no leader. */
    leaderless: "Onset?",
    /** The time since which the `level` of its memory has been `high`, or `full`. */
    memory: "Onset?",
    /** The time since which its disk has been full. */
    shortOfRoom: "Onset?",
  },
  Memory: {
    /** The memory of everything that the store keeps. */
    usedBytes: "integer",
    /** The part of it that compaction can free. */
    historyBytes: "integer",
    /** The part of it that leases take; nodes of earlier releases leave it out. */
    leaseBytes: "integer?",
    /** The smallest quota of the members, without learners that wait for a larger one. */
    quotaBytes: "integer",
    /** `high` from 80% of the quota without the history; `full` while the store refuses to grow. */
    level: "'ok' | 'high' | 'full'",
  },
  Retention: {
    /** The age at which history is compacted. */
    ageMsMax: "integer",
    /** The most revisions. */
    revisionsMax: "integer",
    /** The most memory; the quota may allow less. It is 0 while the disk is full. */
    bytesMax: "integer",
  },
  HistoryRoom: {
    /** The limits of the leader. */
    retention: "Retention",
    /** The memory of the node's store. */
    memory: "Memory",
    /** Whether the history is too large or too long, so that the leader compacts it. */
    isOverLimit: "boolean",
  },
  Host: {
    /** Its wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** Its `--backup-dir`; left out without one, and until the node has reached a majority. */
    backups: "BackupDirectory?",
    /** The certificate of the node's chain that expires first; left out without TLS. */
    certificate: "CertificateExpiry?",
    /** The credentials whose files the node cannot use, so that it keeps the old ones. */
    unusable: "string[]",
    /** The faults of the credentials that the node uses, each with its cause. */
    faults: "string[]",
    /** Whether other machines can reach the port. */
    isReachable: "boolean",
    /** The protections that are off although other machines can reach the port. */
    lacks: "Protection[]",
    /** Whether its disk is full. */
    shortOfRoom: "boolean",
    /** Its disk as last measured; left out before that, and without a data directory. */
    disk: "Disk?",
    /** The memory of its process; left out by earlier releases. */
    process: "ProcessMemory?",
    /** The typical time of a sync in the last five minutes; left out after few syncs. */
    syncMs: "number?",
    /** The time for which a sync has been pending; left out below five seconds. */
    pendingSyncMs: "integer?",
    /** The time for which it has led with waiting entries, and committed none; left out below five seconds. */
    pendingCommitMs: "integer?",
    /** Its connected followers that lack entries and have stored none for five seconds; left out without any. */
    stalledFollowers: "StalledFollower[]?",
    /** The quota that fits its memory; left out unless it keeps a larger one for the store. */
    fittingQuotaBytes: "integer?",
    /** The history that it keeps when it leads; left out by earlier releases. */
    retention: "Retention?",
    /** The state of a program's machine that it cannot save; left out if it can. */
    unsavedState: "UnsavedState?",
    /** The members whose contents it has seen to differ; left out if there are none. */
    difference: "ContentDifference?",
  },
  StalledFollower: {
    /** The follower's id. */
    id: "string",
    /** The time for which it has not advanced. */
    stalledMs: "integer",
  },
  ContentComparison: {
    /** The log index at which the members have hashed their contents. */
    index: "integer",
    /** The members that took part. There is one side if they agree. */
    sides: "ContentSide[]",
  },
  ContentDifference: {
    /** The members, grouped by their contents. */
    sides: "ContentSide[]",
    /** Whether the first side is a majority of the voters, so that the others stop. */
    hasMajority: "boolean",
    /** The revision at which all members last agreed; left out if they have not since the node's start. */
    agreedRevision: "integer?",
  },
  ContentSide: {
    /** The ids of members with equal contents. */
    members: "string[]",
  },
  UnsavedState: {
    /** The cause, with the value or the function of the program. */
    reason: "string",
    /** Whether the program has lost the state, so that only a replay of the log brings it back. */
    isLost: "boolean",
  },
  CertificateExpiry: {
    /** The subject of the certificate. */
    subject: "string",
    /** The end of its validity, in milliseconds since 1970. */
    expiresMs: "integer",
  },
  ExpiringTokens: {
    /** Their number. */
    count: "integer",
    /** The time until the first of them expires. */
    leftMs: "integer",
    /** The names of the first ten to expire; empty without the right `tokens`. */
    names: "string[]",
  },
  Protection: "'tokens' | 'tls'",
  Disk: {
    /** The size of the data directory. */
    usedBytes: "integer",
    /** The space that log and snapshots may need. */
    boundBytes: "integer",
    /** The free space; left out unless the node has the permission `--allow-sys=statfs`. */
    freeBytes: "integer?",
  },
  ProcessMemory: {
    /** The resident memory. */
    residentBytes: "integer",
    /** The memory that the process may use. */
    residentBytesMax: "integer",
    /** The used part of V8's heap. */
    heapBytes: "integer",
    /** The limit of that heap. */
    heapBytesMax: "integer",
  },
  Sample: {
    /** The time since the sample was taken. */
    ageMs: "integer",
    /** The revisions that the node applied: the writes of the whole cluster. */
    revisionsPerSecond: "number",
    /** The requests that the node answered, without those that only observe it. */
    requestsPerSecond: "number",
    /** The mean duration of these requests; null without any. */
    requestMs: "number | null",
    /** The mean time to write and sync a batch of the log; null without any. */
    fsyncMs: "number | null",
  },
  ClientLoad: {
    /** A valid `token`, a `certificate` without roles, else an `address`; or the sum of all `others`. */
    kind: "'token' | 'certificate' | 'address' | 'others'",
    /** The token's name, the common name or the IP address; empty for `others` and without an address. */
    name: "string",
    /** Its requests in the last five to ten seconds, with refused ones and each message of a stream. */
    requestsPerSecond: "number",
    /** Its open connections. */
    connections: "integer",
    /** Its open watches. */
    watches: "integer",
  },
  Probe: { status: "'ok' | 'unavailable'", reason: "string?" },
  Event: "NodeEvent | MemoryEvent | LeaderEvent | PeerUpEvent | PeerDownEvent",
  NodeEvent: {
    kind: "'started' | 'votes' | 'damaged' | 'repaired' | 'short_of_room' | 'has_room'",
    timeMs: "integer",
  },
  MemoryEvent: { kind: "'memory_ok' | 'memory_high' | 'memory_full'", timeMs: "integer" },
  LeaderEvent: {
    kind: "'leader_elected' | 'leader_lost'",
    timeMs: "integer",
    leaderId: "string",
    term: "integer",
    /** The reason why the node has stepped down, such as `no_quorum` or `slow_disk`. */
    reason: "string?",
  },
  PeerUpEvent: { kind: "'peer_up'", timeMs: "integer", peer: "string" },
  PeerDownEvent: {
    kind: "'peer_down'",
    timeMs: "integer",
    peer: "string",
    reason: "string",
    /** Whether an attempt to connect has failed, and the failure has not lasted for five seconds. */
    isTentative: "boolean?",
  },
} as const;
