// The operations that read and write keys. `../operations.ts` explains the notation.

/** The operations that read and write keys. */
export const KEY_OPERATIONS = {
  get: {
    method: "GET",
    path: "/v1/kv/{key}",
    query: { "...": "Read", revision: "integer?" },
    response: { "...": "KeyValue & Revision" },
    media: { "application/octet-stream": "The bytes of the value." },
    statuses: { "304": "The client has the current value." },
  },
  put: {
    method: "PUT",
    path: "/v1/kv/{key}",
    query: { "...": "Call", prevKv: "boolean?", lease: "digits?", ttl: "integer?" },
    header: { "...": "Conditions & Idempotent" },
    body: {
      /** The value to store: any JSON, or a base64 string if `encoding` is set. */
      value: "unknown",
      /** Set this to store binary data, which `value` then holds in base64. */
      encoding: "'base64'?",
    },
    response: { "...": "Key & Put & Revision" },
  },
  delete: {
    method: "DELETE",
    path: "/v1/kv/{key}",
    query: { "...": "Call", prevKv: "boolean?" },
    header: { "...": "Conditions & Idempotent" },
    response: {
      "...": "Key & Previous & Revision",
      /** The number of deleted keys: 0 or 1. */
      deleted: "integer",
    },
  },
  range: {
    method: "GET",
    path: "/v1/kv",
    query: {
      "...": "Range & Read",
      revision: "integer?",
      order: "'asc' | 'desc'?",
      keysOnly: "boolean?",
      countOnly: "boolean?",
      cursor: "string?",
      limit: "integer?",
    },
    response: "Page | KeyPage | Count",
    media: {
      "application/x-ndjson": "A line for each key, then one with `count`, `more` and `revision`.",
    },
  },
  deleteRange: {
    method: "DELETE",
    path: "/v1/kv",
    query: { "...": "Range & Call", all: "boolean?", prevKv: "boolean?" },
    header: "Idempotent",
    response: { "...": "Deleted & Revision" },
  },
  increment: {
    method: "POST",
    path: "/v1/increment",
    query: "Call",
    header: "Idempotent",
    body: { key: "string", delta: "Int64?", min: "Int64?", max: "Int64?" },
    response: { "...": "Key & Incremented & Revision" },
  },
  txn: {
    method: "POST",
    path: "/v1/txn",
    query: "Call",
    header: "Idempotent",
    body: { compare: "unknown[]?", success: "unknown[]?", failure: "unknown[]?" },
    response: { "...": "TxnResponse & Revision" },
  },
  watch: {
    method: "GET",
    path: "/v1/watch",
    query: {
      "...": "Range & Timed",
      key: "string?",
      revision: "integer?",
      prevKv: "boolean?",
      only: "'put' | 'delete'?",
      bookmark: "Duration?",
    },
    media: {
      "text/event-stream": "Server-sent events: `events`, `bookmark`, `compacted`.",
      "application/x-ndjson": "The same messages, one in each line.",
    },
  },
} as const;

/** The named JSON shapes for keys, transactions and watches, and those common to many operations. */
export const KEY_SHAPES = {
  Duration: "number | string",
  Int64: "integer | digits",
  Consistency: "'linearizable' | 'lease' | 'stale'",
  Timed: { timeout: "Duration?" },
  Call: { "...": "Timed", explain: "boolean?" },
  Read: {
    "...": "Call",
    consistency: "Consistency?",
    maxStaleness: "Duration?",
    minRevision: "integer?",
  },
  Range: { prefix: "string?", start: "string?", end: "string?" },
  Conditions: { ifMatch: "integer | string?", ifNoneMatch: "integer | string?" },
  Idempotent: { idempotencyKey: "string?" },

  Onset: {
    /** The start time by the responding node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** The number of milliseconds that have passed since the start time. */
    ageMs: "integer",
    /** Whether the problem began at `timeMs`. If false, the node only noticed it then. */
    isExact: "boolean",
  },
  Revision: {
    /** The revision of the store that the response reflects. */
    revision: "integer",
  },
  Key: {
    /** The name of the key. */
    key: "string",
  },
  Written: {
    /** The revision at which the key was last created. */
    createRevision: "integer",
    /** The revision at which the key was last written. */
    modRevision: "integer",
    /** The number of writes to the key since it was created; 1 for a new key. */
    version: "integer",
  },
  Leased: {
    /** The id of the key's lease, if it has one. The key is deleted when the lease ends. */
    lease: "string?",
  },
  Previous: {
    /** The key's previous entry, or null if it had none. Present only if the request sets `prevKv`. */
    prevKv: "KeyValue | null?",
  },
  KeyOnly: { "...": "Key & Written & Leased" },
  KeyValue: {
    "...": "KeyOnly",
    /** The stored value: any JSON, or a base64 string if `encoding` is present. */
    value: "json",
    /** Present if the stored value is binary, in which case `value` holds it in base64. */
    encoding: "'base64'?",
  },
  ListedKeyValue: "KeyValue | KeyOnly",
  Page: {
    "...": "Revision",
    /** The entries of this page, sorted by the bytes of their keys in the requested `order`. */
    items: "KeyValue[]",
    /** Pass this as `cursor` to read the next page; null on the last page. */
    cursor: "string | null",
  },
  KeyPage: {
    "...": "Revision",
    /** The keys of this page without values, sorted by their bytes in the requested `order`. */
    items: "KeyOnly[]",
    /** Pass this as `cursor` to read the next page; null on the last page. */
    cursor: "string | null",
  },
  Count: {
    "...": "Revision",
    /** The number of keys in the range. */
    count: "integer",
  },

  Got: {
    /** The entry that was read; null if the key does not exist. */
    kv: "KeyValue | null",
  },
  Put: { "...": "Written & Leased & Previous" },
  Deleted: {
    /** The number of deleted keys. */
    deleted: "integer",
    /** The deleted entries. Present only if the request sets `prevKv`. */
    prevKvs: "KeyValue[]?",
  },
  Listed: {
    /** The entries that were read: without values for `keysOnly`, and none for `countOnly`. */
    items: "ListedKeyValue[]",
    /** The number of keys in the whole range, regardless of `limit`. */
    count: "integer",
    /** Whether a limit cut `items` short of the whole range; always false for `countOnly`. */
    more: "boolean",
  },
  Incremented: {
    "...": "Written",
    /** The key's value after the increment, as a decimal string because it may need 64 bits. */
    value: "digits",
  },
  TxnResponse: {
    /** Whether all comparisons held. If so, the `success` operations ran; otherwise `failure`. */
    succeeded: "boolean",
    /** The result of each operation that ran, in order. */
    responses: "OperationResponse[]",
  },
  OperationResponse: {
    /** The result, if the operation was a `get`. */
    get: "Got?",
    /** The result, if the operation was a `put`. */
    put: "Put?",
    /** The result, if the operation was a `delete`. */
    delete: "Deleted?",
    /** The result, if the operation was a `range`. */
    range: "Listed?",
    /** The result, if the operation was an `increment`. */
    increment: "Incremented?",
    /** The result, if the operation was a nested transaction. */
    txn: "TxnResponse?",
  },

  WatchMessage: "WatchEvents | WatchBookmark | WatchCompacted",
  WatchEvents: {
    /** `revision`: The revision at which these changes were made. */
    "...": "Revision",
    /** Marks a watch message that carries the changes of one revision. */
    type: "'events'",
    /** The changes that this revision made to the watched keys. */
    events: "WatchEvent[]",
  },
  WatchBookmark: {
    /** `revision`: The watch has been sent all its events up to this revision. */
    "...": "Revision",
    /** Marks a watch message that reports progress, and carries no changes. */
    type: "'bookmark'",
    /** The node's leader. Nodes send it only when an HTTP watch is idle, and never as null. */
    leaderId: "string | null?",
  },
  WatchCompacted: {
    /** Marks the last message of a watch whose next revision has been compacted. */
    type: "'compacted'",
    /** The oldest revision that can still be read. A watch can start only after it. */
    compactRevision: "integer",
  },
  WatchEvent: "PutEvent | DeleteEvent",
  PutEvent: {
    /** `prevKv`: If requested, the old entry or null; omitted beyond 1 MiB of them per revision. */
    "...": "Previous",
    /** Marks an event in which a key was created or overwritten. */
    type: "'put'",
    /** The entry that was written. */
    kv: "KeyValue",
  },
  DeleteEvent: {
    /** `prevKv`: If requested, the old entry or null; omitted beyond 1 MiB of them per revision. */
    "...": "Key & Previous",
    /** Marks an event in which a key was deleted. */
    type: "'delete'",
  },
} as const;
