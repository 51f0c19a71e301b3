/**
 * The size limit for Deno KV requests over a WebSocket, on which clients and nodes must agree.
 *
 * @module
 */

/**
 * The largest Deno KV read or write request that a node accepts as a WebSocket message. Larger
 * requests must use HTTP. A node translates a read request of this size without yielding, and a
 * larger message would delay the calls queued behind it on the same WebSocket.
 */
export const WEBSOCKET_REQUEST_BYTES_MAX = 32_768;

/** The largest result of a Deno KV read that a node returns as one message. Only HTTP can stream. */
export const MESSAGE_RESULT_BYTES_MAX = 131_072;
