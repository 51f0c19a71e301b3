/**
 * Values as text, JSON and hexadecimal bytes. No conversion changes a byte or a digit.
 *
 * @module
 */

import { jsonTokens } from "@raftkv/core/api/json-scanner";
import { printable, printableJson, printableJsonText } from "@raftkv/core/api/printable";

/** The names of the encodings. */
export const ENCODINGS = { text: "Text", json: "JSON", bytes: "Bytes" } as const;

/** The way in which a value was written. */
export type Encoding = keyof typeof ENCODINGS;

/** A value as it is stored. */
export interface Value {
  readonly bytes: Uint8Array;
  readonly encoding: Encoding;
}

/** A value as it is edited. */
export interface Draft {
  readonly text: string;
  readonly encoding: Encoding;
}

/** Returns a value for reading, with escapes for characters that could mislead. */
export function display({ bytes, encoding }: Value, as: Encoding = encoding): string {
  if (as === "bytes") {
    return bytes.toHex().replace(/..(?!$)/g, (pair, at) => pair + (at % 32 === 30 ? "\n" : " "));
  }
  const text = decode(bytes);
  if (as === "text") return text.replace(/[^\n\t]+/g, printable);
  return jsonErrorOf(text) === null ? printableJsonText(indent(text)) : printableJson(text);
}

/** Returns a value for editing. Text that a field would change or hide becomes a JSON string. */
export function draftOf(value: Value): Draft {
  const { bytes, encoding } = value;
  const text = display(value);
  if (encoding !== "text" || text === decode(bytes)) return { text, encoding };
  return { text: printableJson(decode(bytes)), encoding: "json" };
}

/**
 * Reads what the user has typed.
 *
 * @throws {SyntaxError} if it is not of its encoding
 */
export function parseDraft({ text, encoding }: Draft): Value {
  if (encoding === "bytes") {
    const hex = text.replace(/\s/g, "");
    if (hex.length % 2 === 0 && !/[^\da-f]/i.test(hex)) {
      return { bytes: Uint8Array.fromHex(hex), encoding };
    }
    throw new SyntaxError("Bytes are pairs of hexadecimal digits, as in 00 ff");
  }
  const error = encoding === "json" ? jsonErrorOf(text) : null;
  if (error !== null) throw new SyntaxError(`The value is not JSON: ${error}`);
  return { bytes: new TextEncoder().encode(text), encoding };
}

/** Returns the JSON fields of a put that stores a value. */
export function valueFields({ bytes, encoding }: Value): string {
  if (encoding === "bytes") return `"value":"${bytes.toBase64()}","encoding":"base64"`;
  return `"value":${encoding === "json" ? decode(bytes) : JSON.stringify(decode(bytes))}`;
}

function decode(bytes: Uint8Array): string {
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

function jsonErrorOf(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Indents valid JSON. Parsing it would round numbers, and reorder or drop fields. */
function indent(json: string): string {
  let depth = 0;
  const newLine = (step: number) => `\n${"  ".repeat(Math.min(depth += step, INDENT_LEVELS_MAX))}`;
  return Array.from(jsonTokens(json), (token) => {
    if (token === "{" || token === "[") return token + newLine(1);
    if (token === "}" || token === "]") return newLine(-1) + token;
    return token === "," ? token + newLine(0) : token === ":" ? ": " : token;
  }).join("");
}

const INDENT_LEVELS_MAX = 16;
