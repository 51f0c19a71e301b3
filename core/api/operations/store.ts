// The operations that browse the store, and those on leases, history, sessions and snapshots.
// `../operations.ts` explains the notation.

/** The operations that browse the store, and those on leases, history, sessions and snapshots. */
export const STORE_OPERATIONS = {
  folder: {
    summary: "Lists the keys and folders directly below a prefix, with the number of keys in each.",
    method: "GET",
    path: "/v1/folder",
    subject: "Keys",
    permission: "read",
    query: {
      "...": "Scan & Paged & Folders",
      /** Whether each folder has its sizes. The node then reads all their keys. */
      sizes: "boolean?",
    },
    response: {
      "...": "ScanPage",
      /** The folders of this page, in order. */
      folders: "Folder[]",
      /** The number of keys with the requested prefix, on all pages and at any depth. */
      count: "integer",
    },
  },
  sizes: {
    summary: "Returns the size of a prefix, and the largest keys and folders directly below it.",
    method: "GET",
    path: "/v1/sizes",
    subject: "Keys",
    permission: "read",
    query: { "...": "Scan & Folders" },
    response: {
      "...": "Revision & Sizes & Earliest",
      /** The number of keys with the requested prefix, at any depth. */
      count: "integer",
      /** The folders among the `limit` largest children, by `memoryBytes` and largest first. */
      folders: "SizedFolder[]",
      /** The keys among them, in the same order. */
      items: "SizedKey[]",
    },
  },
  search: {
    summary: "Lists the keys below a prefix whose rest, or value, contains a string.",
    method: "GET",
    path: "/v1/search",
    subject: "Keys",
    permission: "read",
    query: {
      "...": "Scan & Paged",
      /** The string to find, by bytes. Deno KV data is also searched as people see it. */
      contains: "string",
      /** Whether to search the values too. */
      values: "boolean?",
      /** Whether a match in a key may begin in the prefix, so that a key's full name finds it. */
      wholeKey: "boolean?",
      /** Whether to ignore the case of Latin, Greek and Cyrillic letters. */
      ignoreCase: "boolean?",
    },
    response: "ScanPage",
  },
  changes: {
    summary: "Lists the revisions that changed keys below a prefix, newest first.",
    method: "GET",
    path: "/v1/changes",
    subject: "Keys",
    permission: "read",
    query: "Scan",
    response: {
      "...": "Revision",
      /** The difference that each revision made, newest first. */
      revisions: "Diff[]",
      /** The `revision` of the next page; null on the last. */
      next: "integer | null",
    },
  },
  diff: {
    summary: "Lists the keys below a prefix that differ between `from` and `revision`.",
    method: "GET",
    path: "/v1/diff",
    subject: "Keys",
    permission: "read",
    query: {
      "...": "Scan",
      /** The earlier revision. */
      from: "integer",
    },
    response: "Diff",
  },
  history: {
    summary: "Lists the writes and deletions of one key that the history has, newest first.",
    method: "GET",
    path: "/v1/history",
    subject: "Keys",
    permission: "read",
    query: { "...": "Read", key: "string", revision: "integer?", limit: "integer?" },
    response: {
      "...": "Revision",
      /** The changes of this page, newest first. */
      versions: "KeyVersion[]",
      /** The `revision` of the next page; null on the last. */
      next: "integer | null",
      /** The first readable revision, or 0 if all are readable. */
      compactRevision: "integer",
    },
  },
  revisionAt: {
    summary: "Returns the revision that was current at a time.",
    method: "GET",
    path: "/v1/revision",
    subject: "Store",
    permission: "token",
    query: { "...": "Read", timeMs: "integer?", agoMs: "integer?" },
    response: {
      /** The last revision that was written up to that time. */
      revision: "integer",
      /** That time, in milliseconds since 1970. */
      timeMs: "integer",
    },
  },
  leaseGrant: {
    summary: "Grants a lease.",
    method: "POST",
    path: "/v1/leases",
    subject: "Leases",
    permission: "write",
    query: "Call",
    header: "Idempotent",
    body: { ttl: "integer", lease: "digits?" },
    response: "Lease",
  },
  leaseKeepAlive: {
    summary: "Renews a lease for its whole time to live.",
    method: "POST",
    path: "/v1/leases/{lease}/keepalive",
    subject: "Leases",
    permission: "write",
    query: "Call",
    header: "Idempotent",
    response: "Lease",
  },
  leaseRevoke: {
    summary: "Revokes a lease and deletes its keys.",
    method: "DELETE",
    path: "/v1/leases/{lease}",
    subject: "Leases",
    permission: "write",
    query: "Call",
    header: "Idempotent",
    response: { "...": "Revision", lease: "string", deleted: "integer" },
  },
  leaseTimeToLive: {
    summary: "Returns the remaining time of a lease, and its keys.",
    method: "GET",
    path: "/v1/leases/{lease}",
    subject: "Leases",
    permission: "read",
    query: "Read",
    response: {
      "...": "Lease",
      /** Seconds that it lives after each renewal. */
      grantedTtl: "number",
      /** The keys that are attached to it. */
      keys: "string[]",
    },
  },
  leases: {
    summary: "Lists the ids of leases in ascending order.",
    method: "GET",
    path: "/v1/leases",
    subject: "Leases",
    permission: "read",
    query: { "...": "Read", after: "digits?", limit: "integer?" },
    response: { "...": "Revision", leases: "string[]", more: "boolean" },
  },
  compact: {
    summary: "Compacts the history: revisions before the given one can no longer be read.",
    method: "POST",
    path: "/v1/compact",
    subject: "Store",
    permission: "compaction",
    query: "Call",
    header: "Idempotent",
    body: { revision: "integer" },
    response: {
      "...": "Revision",
      /** The first revision that can still be read. */
      compactRevision: "integer",
    },
  },
  raiseRevision: {
    summary: "Raises the revision to the given one, if it is lower, and then compacts all history.",
    method: "POST",
    path: "/v1/raise-revision",
    subject: "Store",
    permission: "compaction and write",
    query: "Call",
    body: { revision: "integer" },
    response: {
      "...": "Revision",
      /** The first revision that can still be read. */
      compactRevision: "integer",
    },
  },
  openSession: {
    summary: "Opens a session, within which a write takes effect once however often it is sent.",
    method: "POST",
    path: "/sessions",
    subject: "Store",
    permission: "token",
    query: "Timed",
    response: {
      "...": "Revision",
      /** The session's id, for `Idempotency-Key: <session>/<sequence>`. */
      session: "string",
    },
  },
  snapshot: {
    summary: "Streams the whole state as a backup file.",
    method: "GET",
    path: "/v1/snapshot",
    subject: "Store",
    permission: "snapshots",
    query: {
      "...": "Timed",
      /** With `stale`, the node sends its own state without a majority, and marks the file. */
      consistency: "'linearizable' | 'stale'?",
    },
    media: { "application/octet-stream": "The backup file." },
  },
  takeSnapshot: {
    summary:
      "Writes a snapshot to this node's disk, and deletes the log that the previous one covers.",
    method: "POST",
    path: "/v1/snapshot",
    subject: "Store",
    permission: "snapshots",
    isHttpOnly: true,
    query: "Timed",
    response: {
      /** The node that stores it. */
      nodeId: "string",
      /** The index of the last entry in it. */
      snapshotIndex: "integer",
      /** Its size in bytes. */
      sizeBytes: "integer",
    },
  },
} as const;

/** The shapes of these operations. */
export const STORE_SHAPES = {
  Scan: {
    "...": "Read",
    /** The prefix of the keys; all keys if not given. */
    prefix: "string?",
    /** The revision to read; the current one if not given. */
    revision: "integer?",
    /** The most items in the response, from 1 to 1,000; 100 if not given. */
    limit: "integer?",
  },
  Paged: {
    /** The `next` of the previous page. */
    startAfter: "string?",
    /** The `previous` of the next page. */
    endBefore: "string?",
    /** Whether each key has a preview of its value, its sizes and its time. */
    details: "boolean?",
  },
  Folders: {
    /** The end of a folder's name; if not given, `/` outside the strings of a Deno KV key. */
    delimiter: "string?",
    /** Whether to list the only child of a folder in the place of that folder. */
    collapse: "boolean?",
  },
  ScanPage: {
    "...": "Revision & Earliest",
    /** The keys of this page, in order. */
    items: "ListedKey[]",
    /** The `startAfter` of the next page; null on the last. */
    next: "string | null",
    /** The `endBefore` of the previous page; left out on the first. */
    previous: "string?",
  },
  Earliest: {
    /** With details, the time at which the history begins. A key without `timeMs` is older. */
    earliestMs: "integer?",
  },
  Sizes: {
    /** The size of the values. */
    sizeBytes: "integer",
    /** An estimate of the part of the quota that keys and values take, without their history. */
    memoryBytes: "integer",
  },
  SizesOnRequest: {
    /** The size of the values, if the request asks for it. */
    sizeBytes: "integer?",
    /** An estimate of the part of the quota that keys and values take, in the same case. */
    memoryBytes: "integer?",
  },
  ListedKey: {
    "...": "KeyOnly & SizesOnRequest & Dated",
    /** With details, the beginning of the value as one line for people. */
    preview: "string?",
  },
  SizedKey: {
    "...": "KeyOnly & Sizes & Dated",
    /** The beginning of the value as one line for people. */
    preview: "string",
  },
  Counted: {
    /** The prefix, with the delimiter. */
    prefix: "string",
    /** The number of keys with the prefix, at any depth. */
    count: "integer",
  },
  Folder: { "...": "Counted & SizesOnRequest" },
  SizedFolder: { "...": "Counted & Sizes" },
  Change: {
    "...": "Key",
    /** Its `modRevision` at the earlier revision; 0 if it did not exist. */
    before: "integer",
    /** Its `modRevision` at the later revision; 0 if it did not exist. */
    after: "integer",
  },
  Dated: {
    /** The time of the revision, in milliseconds since 1970; left out if it is not known. */
    timeMs: "integer?",
  },
  KeyVersion: {
    "...": "Dated",
    /** The revision of the change. */
    revision: "integer",
    /** The entry that it wrote; null if it deleted the key. */
    kv: "KeyValue | null",
  },
  Diff: {
    "...": "Revision & Dated",
    /** The keys that differ, or as many of them as the limit allows. */
    changes: "Change[]",
    /** The number of all keys that differ. */
    count: "integer",
  },
  Lease: {
    "...": "Revision",
    /** The lease's id. */
    lease: "string",
    /** Seconds until it expires. */
    ttl: "number",
  },
  Backups: {
    /** The time between two backups: the shortest of any member. */
    intervalMs: "integer",
    /** The newest verified backup of any connected member; null if there is none yet. */
    last: "LastBackup | null",
    /** The members whose last attempt failed. */
    failures: "BackupFailure[]",
  },
  LastBackup: {
    /** The member in whose directory it is. */
    nodeId: "string",
    /** The time since it was taken. */
    ageMs: "integer",
    /** The last revision in it. */
    revision: "integer",
  },
  BackupDirectory: {
    /** Its path on the node's machine. */
    path: "string",
    /** The number of backups of this store in it. */
    count: "integer",
    /** The number that the node is set to keep. */
    keep: "integer",
    /** Whether it has fewer than that because space was short. */
    shortOfRoom: "boolean",
    /** The backups that the node does not delete, by store; of eight stores at most. */
    others: "OtherBackups[]",
    /** The backups of this store that the node has found damaged, if there are any. */
    damaged: "DamagedBackups?",
  },
  DamagedBackups: {
    /** Their number. */
    count: "integer",
    /** The path of the latest. */
    file: "string",
  },
  OtherBackups: {
    /** The store, as `raftkv snapshot list` names it. */
    store: "string",
    /** `lost` if the running store began empty in its place; `uncertain` if it may be the running one. */
    kind: "'other' | 'lost' | 'uncertain'",
    /** With `lost`: they are of the running store, which was set back and does not continue them. */
    setBack: "boolean?",
    /** The number of its backups. */
    count: "integer",
    /** The path of the one with the latest data. */
    file: "string",
    /** The last revision in that one. */
    revision: "integer",
    /** The time since that one was taken. */
    ageMs: "integer",
  },
  BackupFailure: { nodeId: "string", reason: "string" },
} as const;
