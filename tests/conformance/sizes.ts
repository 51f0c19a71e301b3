// Sizes of values on both sides of each threshold at which a call takes another path through the code.

import { WORK_UNITS_PER_STEP, workUnitsForBytes } from "@raftkv/core";
import { WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import { BYTES_PER_COST_UNIT } from "../../core/kv/commands/write_cost.ts";
import { CHUNK_BYTES } from "../../server/etcd/protocol/message_type.ts";
import {
  READ_BEFORE_RESERVING_BYTES_MAX,
  SMALL_REQUEST_BYTES,
  SMALL_WRITE_COST_MAX,
  WEBSOCKET_COSTLY_BACKLOG_BYTES,
} from "../../server/flow/limits.ts";
import { RESPONSE_MEMORY_WINDOW_BYTES } from "../../server/flow/response_windows.ts";

const THRESHOLDS: readonly number[] = [
  // A costly write waits in the node's queue.
  SMALL_WRITE_COST_MAX * BYTES_PER_COST_UNIT,
  // The translation of a message pauses between its steps.
  WORK_UNITS_PER_STEP / workUnitsForBytes(1),
  // A request takes memory from the budget, and gRPC and Deno KV queue it.
  SMALL_REQUEST_BYTES,
  // Deno KV leaves the WebSocket.
  WEBSOCKET_REQUEST_BYTES_MAX,
  // A body needs a reservation.
  READ_BEFORE_RESERVING_BYTES_MAX,
  // etcd's API sends a response in pieces.
  CHUNK_BYTES,
  // A response needs a window, and Deno KV repeats the read over HTTP.
  RESPONSE_MEMORY_WINDOW_BYTES,
  // The pending writes of a WebSocket count as costly.
  WEBSOCKET_COSTLY_BACKLOG_BYTES,
];

/** More than a key and the other fields of a request take. */
export const MARGIN_BYTES = 384;

/** The size of a value that is below every threshold. */
export const SMALL_BYTES = 16;

/**
 * The sizes in bytes, ascending: a small one, and one just above each threshold. Each is below the
 * next threshold, also where base64 inflates it.
 */
export const SIZES: readonly number[] = [
  ...new Set([SMALL_BYTES, ...THRESHOLDS.map((bytes) => bytes + MARGIN_BYTES)]),
].sort((a, b) => a - b);

/** Returns a value of this size. */
export function valueOf(sizeBytes: number, letter = "v"): string {
  return letter.repeat(sizeBytes);
}
