/**
 * The keys and values of Deno KV: their forms in the store, and the notation in which people read
 * and type them.
 *
 * @module
 */

export * from "./key_path.ts";
export * from "./keys.ts";
export * from "./portable.ts";
export type * from "./token.ts";
export { END, isPrimitive } from "./token.ts";
export { type Readable, readableOfV8, STEP_BYTES, type Steps, writeJsonValue } from "./v8_json.ts";
export * from "./v8_reader.ts";
export * from "./v8_writer.ts";
export * from "./values.ts";
