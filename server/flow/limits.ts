// The limits of admission control, and the relations between them. Those that follow from a node's
// memory are in ../config/memory_limits.ts.

import { invariant, LIMITS } from "@raftkv/core";
import { FORWARDED_REQUESTS_MAX } from "@raftkv/core/internal";

// The thread. A read from a socket is charged less than a request, so that it waits less. It may
// bring the renewal of a lease, and the node cannot see how long requests have waited in a socket.

/**
 * The number of small requests of one connection that are admitted as one batch. They mostly end
 * together, and their responses then share a write to the socket, which costs as much as the rest
 * of a response.
 */
export const BATCH_REQUESTS_MAX = 16;
/** The cost of a read from a socket, without its bytes. */
export const READ_COST = 1;
/** The bytes of a read that cost as much again. */
export const BYTES_PER_COST = 1_024;
/** The cost of starting a small request, some 50 µs. */
export const REQUEST_COST = 4 * READ_COST;
/** The cost of a TLS handshake, without its reads. */
export const HANDSHAKE_COST = 8 * REQUEST_COST;
/** The waiting cost that one slice of the scheduler admits. A larger slice delays the peers' messages. */
export const SLICE_COST = BATCH_REQUESTS_MAX * REQUEST_COST;
/** The cost that a node admits at once after one poll of the sockets. */
export const POLL_COST = 6 * SLICE_COST;
/** The least that one admission counts toward `POLL_COST`. */
export const ADMISSION_COST_MIN = REQUEST_COST;
/**
 * A connection pays this share of the cost that it has waiting as a surcharge. The requests of a busy
 * connection then gather, and share a read.
 */
export const BACKLOG_SHARE = 1 / 8;
/** Deno 2.9 completes this many reads and writes per poll. */
const RUNTIME_OPERATIONS_MAX = 128;

invariant(
  POLL_COST / ADMISSION_COST_MIN < RUNTIME_OPERATIONS_MAX,
  "the reads admitted after one poll fit in the next poll",
);
invariant(
  SLICE_COST / READ_COST <= RUNTIME_OPERATIONS_MAX,
  "the reads admitted in one slice fit in one poll",
);
invariant(
  READ_COST + BACKLOG_SHARE * REQUEST_COST < REQUEST_COST / 2,
  "a socket read, which may bring a lease renewal, is admitted before the waiting requests of others",
);
invariant(HANDSHAKE_COST <= SLICE_COST, "a handshake fits in a slice");

// Requests under way.

/** Most requests of an HTTP/2 connection that are handled, or whose response is unsent. */
export const HANDLERS_MAX = 8 * BATCH_REQUESTS_MAX;
/** The further handlers that its probes and renewals have. */
export const URGENT_HANDLERS_MAX = 2 * BATCH_REQUESTS_MAX;
/** Most small writes that a node has under way. A burst must not need many round trips or syncs. */
export const SMALL_WRITES_MAX = 8_000;
/** Most renewals that it has under way. */
export const RENEWALS_MAX = 1_000;
/** The highest cost of a small write, in the unit of `writeCostOf`. */
export const SMALL_COST_MAX = 10;
/** The cost of an entry and its response, whatever it writes. */
export const ENTRY_COST = 16;
/** A node proposes no further costly write while those without a result cost this much. */
export const PROPOSED_COST_MAX = 128 * ENTRY_COST;

invariant(
  SMALL_WRITES_MAX + RENEWALS_MAX + PROPOSED_COST_MAX / ENTRY_COST < FORWARDED_REQUESTS_MAX,
  "a follower can forward all writes that it has under way",
);

// Bytes.

/** The budget of a node with the least memory. */
export const BUDGET_BYTES_MIN = 16_777_216;
/** A request up to this size takes no budget, and is parsed at once. A head may be as large. */
export const SMALL_REQUEST_BYTES = 16_384;
/** A connection reads this much of a request without a reservation. */
export const UNRESERVED_BYTES = 4 * SMALL_REQUEST_BYTES;
/** The writes of a WebSocket that has more pending are costly together. */
export const PIPELINE_BYTES_MAX = 16 * SMALL_REQUEST_BYTES;
/** The size of the waiting writes of one priority class. */
export const WAITING_BYTES_MAX = 67_108_864;
/** Their share of a smaller budget. */
export const WAITING_SHARE_MAX = 0.75;
/** A waiting write counts with at least this size, for the memory of its request. */
export const WAITING_BYTES_MIN = 1_024;
/** The large gRPC calls in work. */
export const LARGE_CALLS_BYTES_MAX = WAITING_BYTES_MAX / 8;
/** The bodies that an HTTP/2 connection lets in: two of the largest, in the gateway's base64. */
export const ADMITTED_BYTES_MAX = 4 * LIMITS.requestBytesMax;

invariant(
  LIMITS.requestBytesMax <= LARGE_CALLS_BYTES_MAX,
  "the largest request fits in the limit for large gRPC calls",
);
invariant(
  LARGE_CALLS_BYTES_MAX <= WAITING_SHARE_MAX * BUDGET_BYTES_MIN,
  "the smallest write queue holds all large gRPC calls, since etcd's clients do not retry writes",
);
