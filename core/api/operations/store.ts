// The operations that browse the store, and those on leases, history, sessions and snapshots.
// `../operations.ts` explains the notation.

/** The operations that browse the store, and those on leases, history, sessions and snapshots. */
export const STORE_OPERATIONS = {
  folder: {
    method: "GET",
    path: "/v1/folder",
    query: {
      "...": "Scan & Paged & Folders",
      /** Whether to return the sizes of each folder. The node must then read all keys in them. */
      sizes: "boolean?",
    },
    response: {
      "...": "ScanPage",
      /** The folders on this page, sorted by prefix. */
      folders: "Folder[]",
      /** The number of keys with the requested prefix, on all pages and at any depth. */
      count: "integer",
    },
  },
  sizes: {
    method: "GET",
    path: "/v1/sizes",
    query: { "...": "Scan & Folders" },
    response: {
      /** `earliestMs`: The history's start, in ms since 1970. Keys without `timeMs` are older. */
      "...": "Revision & Sizes & Earliest",
      /** The number of keys with the requested prefix, at any depth. */
      count: "integer",
      /** The folders among the `limit` children with the most `memoryBytes`, largest first. */
      folders: "SizedFolder[]",
      /** The keys among the `limit` children with the most `memoryBytes`, largest first. */
      items: "SizedKey[]",
    },
  },
  search: {
    method: "GET",
    path: "/v1/search",
    query: {
      "...": "Scan & Paged",
      /** The string to find, compared by bytes. Deno KV data is also searched in decoded form. */
      contains: "string",
      /** Whether to search the values too. */
      values: "boolean?",
      /** Whether a match may start inside `prefix`, so that a search for a full key finds it. */
      wholeKey: "boolean?",
      /** Whether to ignore the case of Latin, Greek and Cyrillic letters. */
      ignoreCase: "boolean?",
    },
    response: "ScanPage",
  },
  changes: {
    method: "GET",
    path: "/v1/changes",
    query: "Scan",
    response: {
      "...": "Revision",
      /** The changes that each revision made below the prefix, newest revision first. */
      revisions: "Diff[]",
      /** Pass this as `revision` to read the next (older) page; null on the last page. */
      next: "integer | null",
    },
  },
  diff: {
    method: "GET",
    path: "/v1/diff",
    query: {
      "...": "Scan",
      /** The earlier of the two revisions to compare. */
      from: "integer",
    },
    response: "Diff",
  },
  history: {
    method: "GET",
    path: "/v1/history",
    query: { "...": "Read", key: "string", revision: "integer?", limit: "integer?" },
    response: {
      "...": "Revision",
      /** The writes and deletions of the key on this page, newest first. */
      versions: "KeyVersion[]",
      /** Pass this as `revision` to read the next (older) page; null on the last page. */
      next: "integer | null",
      /** The oldest revision that can still be read; 0 if nothing has been compacted. */
      compactRevision: "integer",
    },
  },
  revisionAt: {
    method: "GET",
    path: "/v1/revision",
    query: { "...": "Read", timeMs: "integer?", agoMs: "integer?" },
    response: {
      /** The revision that was current at the requested time. */
      revision: "integer",
      /** The requested time, in milliseconds since 1970. */
      timeMs: "integer",
    },
  },
  leaseGrant: {
    method: "POST",
    path: "/v1/leases",
    query: "Call",
    header: "Idempotent",
    body: { ttl: "integer", lease: "digits?" },
    response: "Lease",
  },
  leaseKeepAlive: {
    method: "POST",
    path: "/v1/leases/{lease}/keepalive",
    query: "Call",
    header: "Idempotent",
    response: "Lease",
  },
  leaseRevoke: {
    method: "DELETE",
    path: "/v1/leases/{lease}",
    query: "Call",
    header: "Idempotent",
    response: {
      "...": "Revision",
      /** The id of the revoked lease. */
      lease: "string",
      /** The number of keys that were deleted with the lease. */
      deleted: "integer",
    },
  },
  leaseTimeToLive: {
    method: "GET",
    path: "/v1/leases/{lease}",
    query: "Read",
    response: {
      "...": "Lease",
      /** The full time to live in seconds, to which each renewal resets the lease. */
      grantedTtl: "number",
      /** The keys that are attached to the lease. */
      keys: "string[]",
    },
  },
  leases: {
    method: "GET",
    path: "/v1/leases",
    query: { "...": "Read", after: "digits?", limit: "integer?" },
    response: {
      "...": "Revision",
      /** The lease ids on this page, in ascending order. */
      leases: "string[]",
      /** Whether more leases follow. To list them, pass the last id as `after`. */
      more: "boolean",
    },
  },
  compact: {
    method: "POST",
    path: "/v1/compact",
    query: "Call",
    header: "Idempotent",
    body: { revision: "integer" },
    response: {
      "...": "Revision",
      /** The oldest revision that can still be read. */
      compactRevision: "integer",
    },
  },
  raiseRevision: {
    method: "POST",
    path: "/v1/raise-revision",
    query: "Call",
    body: { revision: "integer" },
    response: {
      "...": "Revision",
      /** The oldest revision that can still be read. */
      compactRevision: "integer",
    },
  },
  openSession: {
    method: "POST",
    path: "/sessions",
    query: "Timed",
    response: {
      "...": "Revision",
      /** The id of the new session. Writes send it as `Idempotency-Key: <session>/<sequence>`. */
      session: "string",
    },
  },
  snapshot: {
    method: "GET",
    path: "/v1/snapshot",
    query: {
      "...": "Timed",
      /** With `stale`, the node needs no majority, and marks the backup as possibly stale. */
      consistency: "'linearizable' | 'stale'?",
    },
    media: { "application/octet-stream": "The backup file." },
  },
  takeSnapshot: {
    method: "POST",
    path: "/v1/snapshot",
    isHttpOnly: true,
    query: "Timed",
    response: {
      /** The id of the node that wrote the snapshot to its disk. */
      nodeId: "string",
      /** The index of the last log entry that the snapshot covers. */
      snapshotIndex: "integer",
      /** The size of the snapshot in bytes. */
      sizeBytes: "integer",
    },
  },
} as const;

/** The named JSON shapes for browsing the store, for leases and for scheduled backups. */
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
    /** To page forwards, the `next` field of the last response. */
    startAfter: "string?",
    /** To page backwards, the `previous` field of the last response. */
    endBefore: "string?",
    /** Whether to return `preview`, `sizeBytes`, `memoryBytes` and `timeMs` for each key. */
    details: "boolean?",
  },
  Folders: {
    /** The string that ends a folder's name; by default `/`, except in a Deno KV key's strings. */
    delimiter: "string?",
    /** Whether a folder that has only one child is replaced by that child in the list. */
    collapse: "boolean?",
  },
  ScanPage: {
    "...": "Revision & Earliest",
    /** The keys on this page, in ascending order. */
    items: "ListedKey[]",
    /** Pass this as `startAfter` to read the next page; null on the last page. */
    next: "string | null",
    /** Pass this as `endBefore` to read the previous page; absent on the first page. */
    previous: "string?",
  },
  Earliest: {
    /** With details: the start of the history, in ms since 1970. Keys without `timeMs` are older. */
    earliestMs: "integer?",
  },
  Sizes: {
    /** The total size of the values, in bytes. */
    sizeBytes: "integer",
    /** An estimate of how much memory quota the keys and values use, without old versions. */
    memoryBytes: "integer",
  },
  SizesOnRequest: {
    /** The total size of the values. Needs `details` for a key, and `sizes` for a folder. */
    sizeBytes: "integer?",
    /** The estimated memory quota that the keys and values use. Present if `sizeBytes` is. */
    memoryBytes: "integer?",
  },
  ListedKey: {
    /** `timeMs`: With `details`, when the key was last written, in ms since 1970; absent if unknown. */
    "...": "KeyOnly & SizesOnRequest & Dated",
    /** With `details`, a one-line excerpt of the value: its start, or the match of a search. */
    preview: "string?",
  },
  SizedKey: {
    /** `timeMs`: When the key was last written, in milliseconds since 1970; absent if unknown. */
    "...": "KeyOnly & Sizes & Dated",
    /** The start of the value, as one line of readable text. */
    preview: "string",
  },
  Counted: {
    /** The prefix that all keys in the folder share, including the closing delimiter. */
    prefix: "string",
    /** The number of keys in the folder, at any depth. */
    count: "integer",
  },
  Folder: { "...": "Counted & SizesOnRequest" },
  SizedFolder: { "...": "Counted & Sizes" },
  Change: {
    "...": "Key",
    /** The key's `modRevision` at the earlier revision; 0 if the key did not exist then. */
    before: "integer",
    /** The key's `modRevision` at the later revision; 0 if the key did not exist then. */
    after: "integer",
  },
  Dated: {
    /** When `revision` was written, in milliseconds since 1970; absent if unknown. */
    timeMs: "integer?",
  },
  KeyVersion: {
    "...": "Dated",
    /** The revision at which the key was written or deleted. */
    revision: "integer",
    /** The entry that this revision wrote; null if the revision deleted the key. */
    kv: "KeyValue | null",
  },
  Diff: {
    /** `revision`: The later of the two revisions that are compared. */
    "...": "Revision & Dated",
    /** The keys that differ: at most `limit` for `/v1/diff`, and at most five for `/v1/changes`. */
    changes: "Change[]",
    /** The total number of keys that differ, including those not listed in `changes`. */
    count: "integer",
  },
  Lease: {
    "...": "Revision",
    /** The id of the lease. */
    lease: "string",
    /** The number of seconds until the lease expires, unless it is renewed. */
    ttl: "number",
  },
  Backups: {
    /** The time between scheduled backups. If connected members' settings differ, the shortest. */
    intervalMs: "integer",
    /** The newest verified backup of any connected member; null if there is none yet. */
    last: "LastBackup | null",
    /** The connected members whose last attempt to write a backup failed. */
    failures: "BackupFailure[]",
  },
  LastBackup: {
    /** The id of the member that has the backup in its directory or bucket. */
    nodeId: "string",
    /** The number of milliseconds since the backup was taken. */
    ageMs: "integer",
    /** The latest revision that the backup contains. */
    revision: "integer",
  },
  BackupDirectory: {
    /** The absolute path of the directory on the node's machine, or the URL of the bucket. */
    path: "string",
    /** The number of backups of the running store there. */
    count: "integer",
    /** The number of backups that the node is configured to keep (`--backup-keep`). */
    keep: "integer",
    /** Whether there are fewer than `keep` backups because some were deleted to free space. */
    shortOfRoom: "boolean",
    /** Backups that are not of the running store, by store (at most 8). The node keeps them. */
    others: "OtherBackups[]",
    /** The backups of the running store that the node has found corrupt; absent if none are. */
    damaged: "DamagedBackups?",
    /** For how many milliseconds the target has lacked a write. Only the leader reports it. */
    behindMs: "integer?",
    /** Why the last attempt to read or write the target failed; absent if it did not. */
    failure: "string?",
    /** True if the node has no key for the newest object. It then writes and deletes nothing. */
    lacksKey: "boolean?",
  },
  DamagedBackups: {
    /** The number of corrupt backups. */
    count: "integer",
    /** The path of the latest corrupt backup. */
    file: "string",
  },
  OtherBackups: {
    /** The store that these backups were taken of, as `raftkv snapshot list` names it. */
    store: "string",
    /** `lost`: writes that the running store has lost. Otherwise `other`. */
    kind: "'other' | 'lost'",
    /** True if the running store was rolled back, and lacks writes that these backups hold. */
    setBack: "boolean?",
    /** The number of backups of that store there. */
    count: "integer",
    /** The path of the backup with the latest data, preferring one not known to be corrupt. */
    file: "string",
    /** The latest revision that the backup in `file` contains. */
    revision: "integer",
    /** The number of milliseconds since the backup in `file` was taken. */
    ageMs: "integer",
  },
  BackupFailure: {
    /** The id of the member that failed to write a backup. */
    nodeId: "string",
    /** Why the backup failed, followed by the directory or the bucket. */
    reason: "string",
  },
} as const;
