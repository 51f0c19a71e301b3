// Adjusts a V8-serialized value so that a different runtime from the one that wrote it can read it.
//
// Some limits remain. Node cannot read Deno's host objects.
// A value that reaches `Deno.openKv` through `raftkv proxy` keeps its Node-specific encodings.

import { DecodeError } from "../codec/decode_error.ts";
import { isPrimitive, type Token } from "./token.ts";
import { type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";
import { V8Reader } from "./v8_reader.ts";
import { V8Writer } from "./v8_writer.ts";

/**
 * Returns a V8-serialized value with its header changed from format 16, which Node refuses,
 * to format 15. The two differ only for buffers above 4 GiB. The input is not modified.
 */
export function asFormat15(serialized: Uint8Array): Uint8Array {
  if (serialized[1] !== 16) return serialized;
  const copy = new Uint8Array(serialized);
  copy[1] = 15;
  return copy;
}

/**
 * Re-encodes a V8-serialized value without the encodings that Node writes and `Deno.openKv`
 * refuses: a typed array as a host object, and an error with its stack last. A `Buffer` becomes a
 * `Uint8Array`. A value that is not in format 15, or cannot be read, is returned unchanged.
 */
export function* withoutNodeForms(serialized: Uint8Array): Steps<Uint8Array> {
  if (serialized[1] !== 15) return serialized;
  const tokens: Token[] = [];
  try {
    const reader = new V8Reader(serialized);
    while (!reader.isAtEnd) {
      if (tokens.push(reader.next()) % TOKENS_PER_YIELD === 0) yield WORK_UNITS_PER_STEP;
    }
    if (!reader.hasNodeForms) return serialized;
  } catch (error) {
    if (error instanceof DecodeError) return serialized;
    throw error;
  }
  const writer = new V8Writer(serialized.length);
  for (const [at, token] of tokens.entries()) {
    const isBuffer = !isPrimitive(token) && token.kind === "binary" && token.type === "Buffer";
    writer.write(isBuffer ? { ...token, type: "Uint8Array" } : token);
    if ((at + 1) % TOKENS_PER_YIELD === 0) yield WORK_UNITS_PER_STEP;
  }
  return writer.finish();
}

const TOKENS_PER_YIELD = 2_048;
