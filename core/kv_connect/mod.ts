/**
 * The messages of KV Connect, the protocol of `Deno.openKv(url)`.
 *
 * @module
 */

export * from "./constants.ts";
export * from "./messages.ts";
export type { MessageCodec } from "./protobuf.ts";
export * from "./repetition.ts";
export * from "./tuple.ts";
