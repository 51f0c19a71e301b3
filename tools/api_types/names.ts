// The parts of the table of operations that have a public type name.

/** How a type differs from its shape. */
export interface Changes {
  /** Whether all its fields are optional. */
  readonly isPartial?: true;
  /** A field that the client leaves out. */
  readonly without?: string;
}

/** A name in `SHAPES`, or an operation with `.body` or `.response`; then the type's description. */
type PublicType = readonly [path: string, description: string, changes?: Changes];

/** The public types by name. */
export const PUBLIC_TYPES: Readonly<Record<string, PublicType>> = {
  PutBody: ["put.body", "Body of `PUT /kv/:key`."],
  AnswerHeader: [
    "Revision",
    "The field that responses about the store have in common: the revision that they reflect.",
  ],
  KeyValueJson: [
    "KeyValue",
    "A key with its value, its create and modification revisions, its version and its lease.",
  ],
  KeyJson: ["KeyOnly", "A key without its value."],
  PutAnswer: ["put.response", "Response to `PUT /kv/:key`."],
  GetAnswer: ["get.response", "Response to `GET /kv/:key`."],
  DeleteAnswer: ["delete.response", "Response to `DELETE /kv/:key`."],
  ListAnswer: ["Page", "Response to `GET /kv`: one page of a range of keys."],
  SessionAnswer: [
    "openSession.response",
    "Response to `POST /sessions`, which opens a session in which retried writes take effect " +
    "once.",
  ],
  TakenSnapshotAnswer: [
    "takeSnapshot.response",
    "Response to `POST /v1/snapshot`, which makes a node write a snapshot to its own disk.",
  ],
  LeaderAnswer: ["leader.response", "Response to `GET /cluster/leader`."],
  MemberJson: ["Member", "A member as `GET /cluster/members` shows it."],
  MembersAnswer: [
    "members.response",
    "Response to `GET /cluster/members`, and to a change of the members.",
  ],
  NewMemberJson: [
    "NewMember",
    "A node to add to the cluster: an element of `add` in {@linkcode MembersBody}.",
  ],
  MemberUrlJson: [
    "MemberUrl",
    "A member id and a new URL: an element of `replace` or `move` in {@linkcode MembersBody}.",
  ],
  MembersBody: [
    "changeMembers.body",
    "Body of `POST /cluster/members`. Its changes are applied together, or not at all.",
  ],
  MoveLeaderBody: [
    "moveLeader.body",
    "Body of `POST /cluster/leader`, which transfers the leadership.",
  ],
  NodeStatusJson: ["NodeStatus", "One node as `GET /cluster/status` shows it."],
  HostJson: [
    "Host",
    "A node's report on its own machine: clock, disk, memory, credentials, backups and stalls.",
  ],
  ClusterStatusAnswer: ["status.response", "Response to `GET /cluster/status`."],
  HealthAnswer: [
    "health.response",
    "Response to `GET /health`: status 200 if the node can serve requests, 503 if not.",
  ],
  EventJson: [
    "Event",
    "An event of the cluster as one node saw it. `timeMs` is the time of that node's wall clock.",
  ],
  NodeAnswer: [
    "node.response",
    "Response to `GET /v1/node`: one node's revisions and recent events, and the caller's " +
    "permissions.",
  ],
  SampleJson: [
    "Sample",
    "The rates and latencies of a node in one sampling interval of about two seconds.",
  ],
  SamplesAnswer: ["samples.response", "Response to `GET /v1/node/samples`."],
  RoleBody: [
    "Permissions",
    "Body of `PUT /v1/roles/{name}`: the permissions of a role. An omitted list counts as empty.",
    { isPartial: true },
  ],
  RoleJson: ["Role", "A role: a named set of permissions that access tokens can be given."],
  TokenJson: ["Token", "An access token as the API lists it, without its secret."],
  NewTokenAnswer: [
    "createToken.response",
    "A newly created access token, including the secret that is returned only this once.",
    { without: "revision" },
  ],
  AuthSettings: [
    "AuthSettings",
    "The cluster-wide settings that turn authentication and auditing on or off.",
  ],
  AuthAnswer: [
    "auth.response",
    "Response to `GET /v1/auth`: the cluster's auth settings, and the caller's own token.",
  ],
  AuthorJson: [
    "Author",
    "Who changed a key, when and from where, as recorded while auditing is on.",
  ],
  LastChangeAnswer: [
    "lastChange.response",
    "Response to `GET /v1/audit/key`: who last changed a key.",
  ],
  FolderJson: [
    "Folder",
    "A folder in a listing: it stands for all keys that share a prefix ending in the delimiter.",
  ],
  FolderAnswer: [
    "folder.response",
    "Response to `GET /v1/folder`: one page of the keys and folders directly below a prefix.",
  ],
  SearchAnswer: [
    "search.response",
    "Response to `GET /v1/search`: one page of the keys that match the search.",
  ],
  ChangeJson: ["Change", "A key that differs between two revisions."],
  DiffAnswer: [
    "diff.response",
    "Response to `GET /v1/diff`: the keys below a prefix that differ between two revisions.",
  ],
  ChangesAnswer: [
    "changes.response",
    "Response to `GET /v1/changes`: one page of the revisions that changed keys below a prefix.",
  ],
  MemoryJson: ["Memory", "How much memory a store uses, and its memory quota."],
  BackupsJson: [
    "Backups",
    "The state of a cluster's scheduled backups, as `GET /cluster/status` reports it.",
  ],
  BackupDirectoryJson: [
    "BackupDirectory",
    "The contents of one node's `--backup-dir` or bucket, as `GET /cluster/status` reports them.",
  ],
  OtherBackupsJson: [
    "OtherBackups",
    "A group of backups in a directory or bucket that the node does not treat as its own. " +
    "They are of another store, of an unknown store, or of a history that the running store has lost.",
  ],
  Onset: ["Onset", "The time at which a problem began, or at which a node first noticed it."],
  SizesAnswer: [
    "sizes.response",
    "Response to `GET /v1/sizes`: the size of a prefix, and its largest keys and folders.",
  ],
  KeysAnswer: [
    "KeyPage",
    "Response to `GET /kv` with `keysOnly`: one page of a range of keys, without values.",
  ],
  HistoryAnswer: [
    "history.response",
    "Response to `GET /v1/history`: one page of the writes and deletions of a key.",
  ],
  RevisionAtAnswer: [
    "revisionAt.response",
    "Response to `GET /v1/revision`: the revision that was current at a time.",
  ],
  LeaseTime: ["leaseTimeToLive.response", "The remaining time of a lease, and its keys.", {
    without: "revision",
  }],
  Deleted: ["deleteRange.response", "The result of deleting a range of keys.", {
    without: "prevKvs",
  }],
  Compacted: ["compact.response", "The result of a compaction, or of raising the revision."],
};
