/**
 * The limit of Deno KV's messages, on which clients and nodes must agree. Any release may change this
 * name.
 *
 * @module
 */

/**
 * The size of the largest read or write of Deno KV that a node takes as a message; a larger one needs
 * HTTP. A node translates a read of this size in one step, and a larger message would delay the calls
 * behind it on its WebSocket.
 */
export const MESSAGE_BYTES_MAX = 32_768;
