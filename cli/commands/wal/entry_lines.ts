// Log entries as JSON and as lines of text.

import { bytesOf, decodeConfiguration, DecodeError } from "@raftkv/core/codec";
import { ANONYMOUS, decodeCommand, splitCaller } from "@raftkv/core/kv";
import type { Entry } from "@raftkv/core/raft";
import { formatBytesPreview } from "../../terminal/binary.ts";
import { printable, shortened } from "../../terminal/printable.ts";

/** Returns the decoded content of an entry, or its bytes if they cannot be decoded. */
export function contentOf({ kind, payload }: Entry): JsonValue {
  if (kind === "noop") return null;
  try {
    if (kind !== "command") return toJson(decodeConfiguration(payload));
    const { caller, encoded } = splitCaller(payload);
    return toJson({ ...decodeCommand(encoded), caller: caller === ANONYMOUS ? undefined : caller });
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { undecodable: error.reason, base64: payload.toBase64() };
  }
}

/** An entry as one line. A terminal gets the readable parts of bytes in place of their base64. */
export function describeEntry(entry: Entry, { isTerminal = false } = {}): string {
  const { index, term, kind, timeMs } = entry;
  const content = kind === "noop" ? "" : ` ${describeContent(contentOf(entry), isTerminal)}`;
  return `entry ${index}  term ${term}  ${new Date(timeMs).toISOString()}  ${kind}${content}`;
}

const VALUE_CHARACTERS_MAX = 60;

/**
 * Formats decoded content in one line. An object is shown as its `kind`, followed by `name=value`
 * for each other field.
 */
function describeContent(content: JsonValue, isTerminal: boolean): string {
  if (typeof content === "string") return quoteAndTruncateIfNeeded(content);
  if (content === null || typeof content !== "object") return String(content);
  if (Array.isArray(content)) {
    return `[${content.map((each) => describeContent(each, isTerminal)).join("; ")}]`;
  }
  if (isTerminal && typeof content.base64 === "string" && !("undecodable" in content)) {
    const bytes = Uint8Array.fromBase64(content.base64);
    return shortened(formatBytesPreview(bytes, VALUE_CHARACTERS_MAX), VALUE_CHARACTERS_MAX);
  }
  const { kind, ...fields } = content;
  const rest = Object.entries(fields).map(([name, field]) =>
    `${name}=${describeFieldValue(field, isTerminal)}`
  );
  return [...(typeof kind === "string" ? [kind] : []), ...rest].join(" ");
}

function describeFieldValue(field: JsonValue, isTerminal: boolean): string {
  const isNested = field !== null && typeof field === "object" && !Array.isArray(field);
  const text = describeContent(field, isTerminal);
  return isNested ? `{${text}}` : text;
}

function quoteAndTruncateIfNeeded(text: string): string {
  if (/^[\w./:@-]{1,60}$/.test(text)) return text;
  const start = printable(JSON.stringify(text.slice(0, VALUE_CHARACTERS_MAX)));
  return text.length <= VALUE_CHARACTERS_MAX ? start : `${start}… (${text.length} characters)`;
}

/** A JSON value. */
type JsonValue = null | boolean | number | string | JsonValue[] | {
  [name: string]: JsonValue;
};

/**
 * A decoded command as JSON. Byte strings (keys) become text; bytes become text, or base64 in an
 * object if they are not UTF-8.
 */
function toJson(value: unknown): JsonValue {
  if (value === null || typeof value === "number" || typeof value === "boolean") return value;
  if (typeof value === "string") return textOfByteString(value);
  if (typeof value === "bigint") return value.toString();
  if (value instanceof Uint8Array) return bytesToTextOrBase64(value);
  if (Array.isArray(value)) return value.map(toJson);
  if (typeof value !== "object") return null;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, toJson(field)]));
}

/**
 * Decodes a byte string (one character per byte) as UTF-8. It is applied to every string. One that
 * is ASCII, such as the name of a kind, or has a character above U+00FF stays unchanged.
 */
function textOfByteString(text: string): JsonValue {
  for (let at = 0; at < text.length; at++) {
    if (text.charCodeAt(at) > 0xff) return text;
  }
  return bytesToTextOrBase64(bytesOf(text));
}

function bytesToTextOrBase64(bytes: Uint8Array): JsonValue {
  try {
    return decoder.decode(bytes);
  } catch {
    return { base64: bytes.toBase64() };
  }
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
