// The routes of the other protocols: WebSocket, and KV Connect of `Deno.openKv(url)`.
// `../operations.ts` explains the notation.

/**
 * The routes of WebSocket and of Deno's KV Connect protocol. Their handlers parse the requests
 * themselves.
 */
export const PROTOCOL_OPERATIONS = {
  webSocket: {
    method: "GET",
    path: "/v1/ws",
    statuses: { "101": "The connection is a WebSocket from now on." },
  },
  kvConnect: {
    method: "POST",
    path: "/deno/{database}",
    isHttpOnly: true,
    body: {
      /** The versions of the KV Connect protocol that the client supports. */
      supportedVersions: "integer[]",
    },
    response: {
      /** The KV Connect version to use: the highest of 1, 2 and 3 that the client supports. */
      version: "integer",
      /** The UUID of the database, which is the same on all nodes of the cluster. */
      databaseId: "string",
      /** Where to send reads and writes. The list has one entry, for the responding node. */
      endpoints: "DatabaseEndpoint[]",
      /** The bearer token for those reads and writes: the one in this request, or else `none`. */
      token: "string",
      /** When the client must repeat this exchange (RFC 3339): 24 hours after the response. */
      expiresAt: "string",
    },
  },
  snapshotRead: {
    method: "POST",
    path: "/deno/{database}/snapshot_read",
    query: "Timed",
    media: { "application/x-protobuf": "A `SnapshotReadOutput`." },
  },
  atomicWrite: {
    method: "POST",
    path: "/deno/{database}/atomic_write",
    query: "Timed",
    header: "Idempotent",
    media: { "application/x-protobuf": "An `AtomicWriteOutput`." },
  },
  dryRun: {
    method: "POST",
    path: "/deno/{database}/dry_run",
    query: "Timed",
    media: { "application/x-protobuf": "An empty message." },
  },
  watchKeys: {
    method: "POST",
    path: "/deno/{database}/watch",
    query: "Timed",
    media: { "application/octet-stream": "Each `WatchOutput`, after its length in four bytes." },
  },
} as const;

/** The named JSON shapes that the routes of Deno's KV Connect protocol use. */
export const PROTOCOL_SHAPES = {
  DatabaseEndpoint: {
    /** The base URL of the database: absolute in protocol version 1, relative in later versions. */
    url: "string",
    /** The consistency that the endpoint offers, which is always `strong`. */
    consistency: "string",
  },
} as const;
