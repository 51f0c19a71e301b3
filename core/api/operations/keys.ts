// The operations that read and write keys. `../operations.ts` explains the notation.

/** The operations that read and write keys. */
export const KEY_OPERATIONS = {
  get: {
    summary: "Reads a key.",
    method: "GET",
    path: "/v1/kv/{key}",
    subject: "Keys",
    permission: "read",
    query: { "...": "Read", revision: "integer?" },
    otherHeaders: {
      "If-Match": "Entity tags: the response is 412 if none of them is that of the key.",
      "If-None-Match": "Entity tags: the response is 304 if one of them is that of the key.",
    },
    response: { "...": "KeyValue & Revision" },
    media: { "application/octet-stream": "The bytes of the value." },
    statuses: { "304": "The client has the current value." },
  },
  put: {
    summary: "Sets the value of a key.",
    method: "PUT",
    path: "/v1/kv/{key}",
    subject: "Keys",
    permission: "write",
    query: { "...": "Call", prevKv: "boolean?", lease: "digits?", ttl: "integer?" },
    header: { "...": "Conditions & Idempotent" },
    body: { value: "unknown", encoding: "'base64'?" },
    response: { "...": "Key & Put & Revision" },
  },
  delete: {
    summary: "Deletes a key if it exists.",
    method: "DELETE",
    path: "/v1/kv/{key}",
    subject: "Keys",
    permission: "write",
    query: { "...": "Call", prevKv: "boolean?" },
    header: { "...": "Conditions & Idempotent" },
    response: {
      "...": "Key & Previous & Revision",
      /** The number of deleted keys: 0 or 1. */
      deleted: "integer",
    },
  },
  range: {
    summary: "Reads a page of a range. All pages are of one revision.",
    method: "GET",
    path: "/v1/kv",
    subject: "Keys",
    permission: "read",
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
    summary: "Deletes the keys of a range at one revision.",
    method: "DELETE",
    path: "/v1/kv",
    subject: "Keys",
    permission: "write",
    query: { "...": "Range & Call", prevKv: "boolean?" },
    header: "Idempotent",
    response: { "...": "Deleted & Revision" },
  },
  increment: {
    summary: "Adds to a 64-bit integer that is stored as JSON. A missing key counts as 0.",
    method: "POST",
    path: "/v1/increment",
    subject: "Transactions",
    permission: "read and write",
    query: "Call",
    header: "Idempotent",
    body: { key: "string", delta: "Int64?", min: "Int64?", max: "Int64?" },
    response: { "...": "Key & Incremented & Revision" },
  },
  txn: {
    summary:
      "Executes `success` if all comparisons in `compare` hold, else `failure`, at one revision.",
    method: "POST",
    path: "/v1/txn",
    subject: "Transactions",
    permission: "read or write",
    query: "Call",
    header: "Idempotent",
    body: { compare: "unknown[]?", success: "unknown[]?", failure: "unknown[]?" },
    response: { "...": "TxnResponse & Revision" },
  },
  watch: {
    summary: "Streams every revision that changed a watched key, in order, each once and complete.",
    method: "GET",
    path: "/v1/watch",
    subject: "Watches",
    permission: "read",
    query: {
      "...": "Range & Timed",
      key: "string?",
      revision: "integer?",
      prevKv: "boolean?",
      only: "'put' | 'delete'?",
      bookmark: "Duration?",
    },
    otherHeaders: {
      "Last-Event-ID":
        "The revision of the last message that the client has received. Browsers send it.",
    },
    media: {
      "text/event-stream": "Server-sent events: `events`, `bookmark`, `compacted`.",
      "application/x-ndjson": "The same messages, one in each line.",
    },
  },
} as const;

/** The shapes of keys, and those that operations of all subjects share. */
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
    /** The time of the responding node's wall clock, in milliseconds since 1970. */
    timeMs: "integer",
    /** The time that has passed since. */
    ageMs: "integer",
    /** Whether the trouble began then. If not, the node first saw it then, and it may be older. */
    isExact: "boolean",
  },
  Revision: {
    /** The revision of the store that the response reflects. */
    revision: "integer",
  },
  Key: {
    /** The key. */
    key: "string",
  },
  Written: {
    /** The revision at which the key was last created. */
    createRevision: "integer",
    /** The revision of its last change. */
    modRevision: "integer",
    /** The number of writes since it was created; 1 for a new key. */
    version: "integer",
  },
  Leased: {
    /** The lease that the key is attached to, if any. The key is deleted when the lease ends. */
    lease: "string?",
  },
  Previous: {
    /** The previous entry, if the request has `prevKv`; null if there was none. */
    prevKv: "KeyValue | null?",
  },
  KeyOnly: { "...": "Key & Written & Leased" },
  KeyValue: {
    "...": "KeyOnly",
    /** The value: any JSON; a base64 string if `encoding` says so. */
    value: "json",
    /** Present if the value is bytes, which are shown in base64. */
    encoding: "'base64'?",
  },
  ListedKeyValue: "KeyValue | KeyOnly",
  Page: {
    "...": "Revision",
    /** One page in the order of the keys' bytes. */
    items: "KeyValue[]",
    /** Pass it as `cursor` for the next page; null after the last. */
    cursor: "string | null",
  },
  KeyPage: { "...": "Revision", items: "KeyOnly[]", cursor: "string | null" },
  Count: { "...": "Revision", count: "integer" },

  Got: { kv: "KeyValue | null" },
  Put: { "...": "Written & Leased & Previous" },
  Deleted: {
    /** The number of deleted keys. */
    deleted: "integer",
    /** The deleted entries, if the request has `prevKv`. */
    prevKvs: "KeyValue[]?",
  },
  Listed: { items: "ListedKeyValue[]", count: "integer", more: "boolean" },
  Incremented: { "...": "Written", value: "digits" },
  TxnResponse: { succeeded: "boolean", responses: "OperationResponse[]" },
  OperationResponse: {
    get: "Got?",
    put: "Put?",
    delete: "Deleted?",
    range: "Listed?",
    increment: "Incremented?",
    txn: "TxnResponse?",
  },

  WatchMessage: "WatchEvents | WatchBookmark | WatchCompacted",
  WatchEvents: { "...": "Revision", type: "'events'", events: "WatchEvent[]" },
  WatchBookmark: {
    "...": "Revision",
    type: "'bookmark'",
    /** The leader that the node follows; null if it has none, absent if the node does not say. */
    leaderId: "string | null?",
  },
  WatchCompacted: { type: "'compacted'", compactRevision: "integer" },
  WatchEvent: "PutEvent | DeleteEvent",
  PutEvent: { "...": "Previous", type: "'put'", kv: "KeyValue" },
  DeleteEvent: { "...": "Key & Previous", type: "'delete'" },
} as const;
