// The limits of admission control, and the relations between them. Those that follow from a node's
// memory are in ../config/memory_limits.ts.

import { invariant, LIMITS } from "@raftkv/core";
import { FORWARDING_QUEUE_REQUESTS_MAX } from "@raftkv/core/replica";

// Limits for the thread's time. A read from a socket is charged less than a request, so that it
// waits less. Such a read may bring the renewal of a lease, and the node cannot see how long
// requests have waited in a socket.

/**
 * The number of small requests of one connection that are admitted as one batch. They mostly end
 * together, and their responses then share a write to the socket, which costs as much as the rest
 * of a response.
 */
export const REQUESTS_PER_ADMISSION_BATCH = 16;
/**
 * The admission cost of one read from a socket, not counting its bytes. It is the unit of all
 * admission costs.
 */
export const SOCKET_READ_COST = 1;
/** A socket read is charged one more unit of cost for this many bytes. */
export const SOCKET_BYTES_PER_COST_UNIT = 1_024;
/** The admission cost of starting a small request, which takes some 50 µs. */
export const REQUEST_COST = 4 * SOCKET_READ_COST;
/** The admission cost of a TLS handshake, not counting its socket reads. */
export const HANDSHAKE_COST = 8 * REQUEST_COST;
/**
 * The total cost of waiting work that is admitted in one slice of the scheduler. A larger slice
 * would delay the peers' messages.
 */
export const ADMITTED_COST_PER_SLICE_MAX = REQUESTS_PER_ADMISSION_BATCH * REQUEST_COST;
/**
 * The total cost of work that one `Admission` admits without queueing between two polls of the
 * sockets. Each port has two: one for reads and requests, and one for TLS handshakes.
 */
export const UNQUEUED_COST_PER_POLL_MAX = 6 * ADMITTED_COST_PER_SLICE_MAX;
/** The minimum cost that each admission counts toward `UNQUEUED_COST_PER_POLL_MAX`. */
export const UNQUEUED_ADMISSION_COST_MIN = REQUEST_COST;
/**
 * Queued work is charged extra: this share of the cost that its connection already has waiting,
 * counted up to `ADMITTED_COST_PER_SLICE_MAX`. The requests of a busy connection then accumulate,
 * and one socket read fetches several.
 */
export const BACKLOG_SURCHARGE_FRACTION = 1 / 8;
/** Deno 2.9 completes this many reads and writes per poll. */
const DENO_IO_OPS_PER_POLL_MAX = 128;

invariant(
  UNQUEUED_COST_PER_POLL_MAX / UNQUEUED_ADMISSION_COST_MIN < DENO_IO_OPS_PER_POLL_MAX,
  "the reads admitted after one poll fit in the next poll",
);
invariant(
  ADMITTED_COST_PER_SLICE_MAX / SOCKET_READ_COST <= DENO_IO_OPS_PER_POLL_MAX,
  "the reads admitted in one slice fit in one poll",
);
invariant(
  SOCKET_READ_COST + BACKLOG_SURCHARGE_FRACTION * REQUEST_COST < REQUEST_COST / 2,
  "a socket read, which may bring a lease renewal, is admitted before the waiting requests of others",
);
invariant(HANDSHAKE_COST <= ADMITTED_COST_PER_SLICE_MAX, "a handshake fits in a slice");

// Limits for requests in flight.

/**
 * The maximum number of requests on one HTTP/2 connection that are being handled or have an unsent
 * response. A streaming or waiting gRPC call counts only until it has begun.
 */
export const HTTP2_IN_FLIGHT_PER_CONNECTION_MAX = 8 * REQUESTS_PER_ADMISSION_BATCH;
/**
 * How many health probes and lease renewals an HTTP/2 connection may have in flight in addition to
 * `HTTP2_IN_FLIGHT_PER_CONNECTION_MAX`.
 */
export const HTTP2_EXTRA_URGENT_REQUESTS_MAX = 2 * REQUESTS_PER_ADMISSION_BATCH;
/**
 * The maximum number of small writes that a node has proposed and is waiting for. It is high, so
 * that a burst does not need many round trips or syncs.
 */
export const SMALL_WRITES_IN_FLIGHT_MAX = 8_000;
/**
 * The maximum number of lease renewals that a node has proposed and is waiting for. Slow ones stop
 * counting (`RENEWAL_SLOTS_RESET_AFTER_MS`).
 */
export const LEASE_RENEWALS_IN_FLIGHT_MAX = 1_000;
/** The highest cost of a small write, in the unit of `writeCostOf`. */
export const SMALL_WRITE_COST_MAX = 10;
/** The fixed cost of a log entry and its response, which is added to the cost of a costly write. */
export const LOG_ENTRY_FIXED_COST = 16;
/**
 * A node proposes no further costly write while the total cost of those in flight is at least this.
 */
export const COSTLY_WRITES_IN_FLIGHT_COST_MAX = 128 * LOG_ENTRY_FIXED_COST;

invariant(
  SMALL_WRITES_IN_FLIGHT_MAX + LEASE_RENEWALS_IN_FLIGHT_MAX +
      COSTLY_WRITES_IN_FLIGHT_COST_MAX / LOG_ENTRY_FIXED_COST < FORWARDING_QUEUE_REQUESTS_MAX,
  "a follower can forward all writes that it has under way",
);

// Limits for memory.

/** The smallest size of the byte budget, which a node with very little memory gets. */
export const BUDGET_BYTES_MIN = 16_777_216;
/** A request up to this size is not charged to the byte budget, and may be parsed at once. */
export const SMALL_REQUEST_BYTES = 16_384;
/** A connection reads this much of a request before it must reserve memory in the byte budget. */
export const READ_BEFORE_RESERVING_BYTES_MAX = 4 * SMALL_REQUEST_BYTES;
/**
 * If a WebSocket has more bytes of requests pending than this, even its small writes count as
 * costly. While costly writes wait, the threshold is `SMALL_REQUEST_BYTES` instead.
 */
export const WEBSOCKET_COSTLY_BACKLOG_BYTES = 16 * SMALL_REQUEST_BYTES;
/**
 * The limit for the total size of the writes that wait in one priority class of the write queue.
 * Clients with few waiting bytes may exceed it by a quarter.
 */
export const WRITE_QUEUE_CLASS_BYTES_MAX = 67_108_864;
/**
 * The waiting writes of one priority class may take at most this share of the byte budget, if that
 * is less than `WRITE_QUEUE_CLASS_BYTES_MAX`.
 */
export const WRITE_QUEUE_CLASS_BUDGET_SHARE_MAX = 0.75;
/** A waiting write counts as at least this many bytes, to cover the memory of its request. */
export const QUEUED_WRITE_CHARGE_BYTES_MIN = 1_024;
/** The maximum total size of the large unary gRPC requests that are processed at a time. */
export const LARGE_GRPC_IN_FLIGHT_BYTES_MAX = WRITE_QUEUE_CLASS_BYTES_MAX / 8;
/**
 * The maximum total size of the request bodies that one HTTP/2 connection admits at a time, not
 * counting gRPC. It fits two of the largest requests in the base64 of etcd's JSON gateway.
 */
export const HTTP2_BODY_BYTES_PER_CONNECTION_MAX = 4 * LIMITS.requestBytesMax;

invariant(
  LIMITS.requestBytesMax <= LARGE_GRPC_IN_FLIGHT_BYTES_MAX,
  "the largest request fits in the limit for large gRPC calls",
);
invariant(
  LARGE_GRPC_IN_FLIGHT_BYTES_MAX <= WRITE_QUEUE_CLASS_BUDGET_SHARE_MAX * BUDGET_BYTES_MIN,
  "the smallest write queue holds all large gRPC calls, since etcd's clients do not retry writes",
);
