// Converts between JSON and the values of Deno KV that JSON can represent without loss.

import { DecodeError } from "../codec/decode_error.ts";
import { LIMITS, VALUE_DEPTH_MAX } from "../limits.ts";
import { type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";
import { END, isPrimitive, type Primitive, type Token } from "./token.ts";
import { V8Reader } from "./v8_reader.ts";

/** About how many bytes of a value are converted in one step, after which the caller may pause. */
export const STEP_BYTES = 8_192;

/**
 * A Deno KV value in the readable form in which the store keeps it: a well-formed string as plain
 * text, and any other value as JSON.
 */
interface Readable {
  /** Whether `text` is the string itself or JSON. */
  readonly encoding: "text" | "json";
  /** The string, or the JSON. */
  readonly text: string;
}

/**
 * Converts a V8-serialized value to plain text or JSON, in steps. Returns null if JSON would lose
 * something, such as a date, `undefined` or an object that occurs twice, if it nests deeper than a
 * value may, or if the format is unknown. It also gives up between steps once the JSON exceeds the
 * size limit of a value, but the caller must still check the size of the result.
 */
export function* readableOfV8(
  bytes: Uint8Array,
  decodeLatin1?: (bytes: Uint8Array) => string,
): Steps<Readable | null> {
  try {
    const reader = new V8Reader(bytes, decodeLatin1);
    const first = reader.next();
    if (typeof first === "string" && first.isWellFormed()) return { encoding: "text", text: first };
    const text = yield* convertToJsonInSteps(reader, first);
    return text === null ? null : { encoding: "json", text };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Converts a value from `JSON.parse` to tokens, and writes them to `sink`. */
export function writeJsonValue(value: unknown, sink: { write(token: Token): void }): void {
  if (typeof value !== "object" || value === null) return sink.write(value as Primitive);
  if (Array.isArray(value)) {
    sink.write({ kind: "array", length: value.length, isSparse: false });
    for (const item of value) writeJsonValue(item, sink);
  } else {
    sink.write({ kind: "object" });
    for (const name of Object.keys(value)) {
      sink.write({ kind: "name", name });
      writeJsonValue((value as Record<string, unknown>)[name], sink);
    }
  }
  sink.write(END);
}

/** Yields a string as quoted JSON in chunks, since escapes may make it six times as long. */
export function* jsonStringChunks(text: string): Generator<string, void, undefined> {
  let start = 0;
  do {
    let end = start + STEP_BYTES;
    // A chunk must not end inside a surrogate pair, or each half would be escaped.
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
    const quoted = JSON.stringify(text.slice(start, end));
    yield quoted.slice(start === 0 ? 0 : 1, end < text.length ? -1 : undefined);
    start = end;
  } while (start < text.length);
}

function* convertToJsonInSteps(reader: V8Reader, first: Token): Steps<string | null> {
  /** The JSON from the earlier steps. `parts` collects that of the current step. */
  let json = "";
  const parts: string[] = [];
  const closers: string[] = [];
  let needsComma = false;
  let stepEndBytes = STEP_BYTES;
  for (let token = first;; token = reader.next()) {
    if (needsComma && token !== END) parts.push(",");
    const name = isPrimitive(token) || token.kind !== "name" ? null : token.name;
    if (name !== null && closers.at(-1) !== "}") return null;
    const text = name ?? token;
    const depth = closers.length;
    if (typeof text !== "string") {
      const part = tokenToJson(token, closers);
      if (part === null || closers.length > VALUE_DEPTH_MAX) return null;
      parts.push(part);
    } else if (text.length <= STEP_BYTES) parts.push(JSON.stringify(text));
    else {
      for (const chunk of jsonStringChunks(text)) {
        yield WORK_UNITS_PER_STEP;
        json += parts.splice(0).join("") + chunk;
        if (json.length > LIMITS.valueBytesMax) return null;
      }
    }
    if (name !== null) parts.push(":");
    needsComma = name === null && closers.length <= depth;
    if (reader.isAtEnd) return json + parts.join("");
    if (reader.offsetBytes < stepEndBytes) continue;
    json += parts.splice(0).join("");
    if (json.length > LIMITS.valueBytesMax) return null;
    stepEndBytes = reader.offsetBytes + STEP_BYTES;
    yield WORK_UNITS_PER_STEP;
  }
}

/**
 * Returns the JSON of a token other than a string or a name, or null if JSON cannot represent it.
 * Updates `closers`, the stack of pending closing brackets.
 */
function tokenToJson(token: Token, closers: string[]): string | null {
  if (isPrimitive(token)) {
    const isNumber = Number.isFinite(token) && !Object.is(token, -0);
    return isNumber || token === null || typeof token === "boolean" ? `${token}` : null;
  }
  if (token.kind === "end") return closers.pop()!;
  if (token.kind !== "object" && token.kind !== "array") return null;
  closers.push(token.kind === "object" ? "}" : "]");
  return token.kind === "object" ? "{" : "[";
}
