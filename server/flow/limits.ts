// The limits of admission control, and the relations between them. Those that follow from a node's
// memory are in ../config/memory_limits.ts.

import { invariant, LIMITS } from "@raftkv/core";
import { FORWARDED_REQUESTS_MAX } from "@raftkv/core/internal";

// Limits for the thread's time. A read from a socket is charged less than a request, so that it
// waits less. Such a read may bring the renewal of a lease, and the node cannot see how long
// requests have waited in a socket.

/**
 * The number of small requests of one connection that are admitted as one batch. They mostly end
 * together, and their responses then share a write to the socket, which costs as much as the rest
 * of a response.
 */
export const BATCH_REQUESTS_MAX = 16;
/**
 * The admission cost of one read from a socket, not counting its bytes. It is the unit of all
 * costs.
 */
export const READ_COST = 1;
/** A socket read is charged one more unit of cost for this many bytes. */
export const BYTES_PER_COST = 1_024;
/** The admission cost of starting a small request, which takes some 50 µs. */
export const REQUEST_COST = 4 * READ_COST;
/** The admission cost of a TLS handshake, not counting its socket reads. */
export const HANDSHAKE_COST = 8 * REQUEST_COST;
/**
 * The total cost of waiting work that is admitted in one slice of the scheduler. A larger slice
 * would delay the peers' messages.
 */
export const SLICE_COST = BATCH_REQUESTS_MAX * REQUEST_COST;
/** The total cost of work that a node admits without queueing between two polls of the sockets. */
export const POLL_COST = 6 * SLICE_COST;
/** The minimum cost that each admission counts toward `POLL_COST`. */
export const ADMISSION_COST_MIN = REQUEST_COST;
/**
 * Queued work is charged extra: this share of the cost that its connection already has waiting. The
 * requests of a busy connection then accumulate, and one socket read fetches several.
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

// Limits for requests in flight.

/**
 * The maximum number of requests on one HTTP/2 connection that are being handled or have an unsent
 * response.
 */
export const HANDLERS_MAX = 8 * BATCH_REQUESTS_MAX;
/**
 * How many health probes and lease renewals an HTTP/2 connection may have in flight in addition to
 * `HANDLERS_MAX`.
 */
export const URGENT_HANDLERS_MAX = 2 * BATCH_REQUESTS_MAX;
/**
 * The maximum number of small writes that a node has proposed and is waiting for. It is high, so
 * that a burst does not need many round trips or syncs.
 */
export const SMALL_WRITES_MAX = 8_000;
/**
 * The maximum number of lease renewals that a node has proposed and is waiting for. Slow ones stop
 * counting (`RENEWAL_WAIT_MS_MAX`).
 */
export const RENEWALS_MAX = 1_000;
/** The highest cost of a small write, in the unit of `writeCostOf`. */
export const SMALL_COST_MAX = 10;
/** The fixed cost of a log entry and its response, which is added to the cost of a costly write. */
export const ENTRY_COST = 16;
/**
 * A node proposes no further costly write while the total cost of those in flight is at least this.
 */
export const PROPOSED_COST_MAX = 128 * ENTRY_COST;

invariant(
  SMALL_WRITES_MAX + RENEWALS_MAX + PROPOSED_COST_MAX / ENTRY_COST < FORWARDED_REQUESTS_MAX,
  "a follower can forward all writes that it has under way",
);

// Limits for memory.

/** The smallest size of the byte budget, which a node with very little memory gets. */
export const BUDGET_BYTES_MIN = 16_777_216;
/**
 * A request up to this size is not charged to the byte budget, and is parsed at once. The head of
 * an HTTP request may be this large too.
 */
export const SMALL_REQUEST_BYTES = 16_384;
/** A connection reads this much of a request before it must reserve memory in the byte budget. */
export const UNRESERVED_BYTES = 4 * SMALL_REQUEST_BYTES;
/**
 * If a WebSocket has more bytes of requests pending than this, even its small writes count as
 * costly.
 */
export const PIPELINE_BYTES_MAX = 16 * SMALL_REQUEST_BYTES;
/**
 * The limit for the total size of the writes that wait in one priority class of the write queue.
 * Clients with few waiting bytes may exceed it by a quarter.
 */
export const WAITING_BYTES_MAX = 67_108_864;
/**
 * The waiting writes of one priority class may take at most this share of the byte budget, if that
 * is less than `WAITING_BYTES_MAX`.
 */
export const WAITING_SHARE_MAX = 0.75;
/** A waiting write counts as at least this many bytes, to cover the memory of its request. */
export const WAITING_BYTES_MIN = 1_024;
/** The maximum total size of the large gRPC requests that are processed at a time. */
export const LARGE_CALLS_BYTES_MAX = WAITING_BYTES_MAX / 8;
/**
 * The maximum total size of the request bodies that one HTTP/2 connection admits at a time. It fits
 * two of the largest requests in the base64 of etcd's JSON gateway.
 */
export const ADMITTED_BYTES_MAX = 4 * LIMITS.requestBytesMax;

invariant(
  LIMITS.requestBytesMax <= LARGE_CALLS_BYTES_MAX,
  "the largest request fits in the limit for large gRPC calls",
);
invariant(
  LARGE_CALLS_BYTES_MAX <= WAITING_SHARE_MAX * BUDGET_BYTES_MIN,
  "the smallest write queue holds all large gRPC calls, since etcd's clients do not retry writes",
);
