// Values as text, JSON, hexadecimal bytes and in the notation of Deno KV. Editing text, JSON or
// bytes changes no byte or digit that the user has not changed.

import { jsonTokens } from "@raftkv/core/api/json-scanner";
import { printable, printableJson, printableJsonText } from "@raftkv/core/api/printable";
import { denoKeyOf, parseValue, printValue } from "@raftkv/core/deno-kv";
import { hexdump } from "./hexdump.ts";
import { withLineEndsOf } from "./line_ends.ts";

/** The display names of the value encodings. */
export const ENCODING_LABELS = { text: "Text", json: "JSON", bytes: "Bytes" } as const;

/** The encoding with which a value was stored: text, JSON or bytes. */
export type Encoding = keyof typeof ENCODING_LABELS;

/** A value as it is stored. */
export interface Value {
  readonly bytes: Uint8Array;
  readonly encoding: Encoding;
}

/** A format for displaying and editing a value: one of the encodings, or Deno KV notation. */
export type ValueForm = Encoding | "deno";

/** A value as text in the editor, with what is needed to convert it back to bytes. */
export interface Draft {
  readonly text: string;
  readonly form: ValueForm;
  /**
   * The escapes in `text` that replace characters which an editor would change or hide, each paired
   * with the stored character. `parseDraft` substitutes them back.
   */
  readonly escapes?: readonly (readonly [shown: string, stored: string])[];
  /** The stored text, from which `parseDraft` restores the line endings. */
  readonly original?: string | undefined;
}

/** Returns the formats that the user can choose from, with their labels. */
export function selectableFormatLabels(
  withDeno: boolean,
): Readonly<Partial<Record<ValueForm, string>>> {
  return withDeno ? { deno: "Deno KV", ...ENCODING_LABELS } : ENCODING_LABELS;
}

/** Returns the default display format for the value of a key. */
export function defaultDisplayFormat(value: Value, key: string): ValueForm {
  return isDenoKvValue(value, key) ? "deno" : isBinary(value) ? "bytes" : value.encoding;
}

/**
 * Formats a value for display, with escapes for characters that could mislead.
 *
 * @param options `lengthMax` is the length after which the rest may be left out, and `lineBytes` the number
 * of bytes in a line of a hex dump.
 */
export function formatValue(
  value: Value,
  as: ValueForm = value.encoding,
  options: { readonly lengthMax?: number; readonly lineBytes?: number } = {},
): string {
  const { lengthMax = Infinity, lineBytes } = options;
  const { bytes } = value;
  if (as === "deno") {
    return formatInDenoKvNotation(value, lengthMax) ?? formatValue(value, "bytes", options);
  }
  if (as === "bytes") {
    return hexdump(bytes.subarray(0, lengthMax / HEXDUMP_COLUMNS_PER_BYTE_MIN), lineBytes);
  }
  const text = decodeUtf8KeepingBom(bytes);
  if (as === "text") {
    const start = text.slice(0, lengthMax + 1).toWellFormed();
    const readable = isBinary(value) ? start.replace(/[\p{Cc}\ufffd]/gu, "·") : start;
    return readable.replace(/[^\n\t]+/g, printable);
  }
  return jsonErrorOf(text) === null
    ? printableJsonText(indentJson(text, withFewestEscapes))
    : printableJson(text);
}

/**
 * Converts a stored value to editable text. Text with characters that an editor would change or hide
 * is presented as a JSON string.
 */
export function draftOf(value: Value, key: string): Draft {
  const { bytes, encoding } = value;
  // Use Deno KV notation for JSON only if parsing loses nothing: it could round another client's
  // numbers.
  const isExact = encoding !== "json" ||
    JSON.stringify(JSON.parse(decodeUtf8KeepingBom(bytes))) === decodeUtf8KeepingBom(bytes);
  const form = isExact && isDenoKvValue(value, key) ? "deno" : encoding;
  if (form === "bytes") {
    const text = bytes.toHex().replace(
      /..(?!$)/g,
      (pair, at) => pair + (at % 32 === 30 ? "\n" : " "),
    );
    return { text, form };
  }
  if (form === "deno") return { text: formatValue(value, form), form };
  const text = decodeUtf8KeepingBom(bytes);
  if (form === "json") return draftOfJson(text);
  // The store keeps a JSON string as its text, which a JSON file would need in quotes.
  const isJsonString = hasJsonExtension(key) && !/[[{"\n]/.test(text) && jsonErrorOf(text) !== null;
  return isJsonString && text !== ""
    ? { text: printableJson(text), form: "json" }
    : draftOfText(text);
}

/** Whether a key is named like a JSON file. */
export function hasJsonExtension(key: string): boolean {
  return /\.json$/i.test(key);
}

function draftOfText(stored: string): Draft {
  const text = stored.replaceAll("\r\n", "\n");
  // The editor shows a byte-order mark.
  const rest = text.replace(/^\ufeff/, "");
  if (rest.replace(/[^\n\t]+/g, printable) !== rest) {
    return { text: printableJson(stored), form: "json" };
  }
  return { text, form: "text", original: stored };
}

function draftOfJson(stored: string): Draft {
  const escapes = Array.from(new Set(stored), (each) => [printableJsonText(each), each] as const)
    .filter(([shown, character]) => shown !== character && !stored.includes(shown));
  return { text: printableJsonText(indentJson(stored)), form: "json", escapes };
}

/**
 * Converts the text in the editor to the value to store.
 *
 * @throws {SyntaxError} if the text is not valid in the draft's format
 */
export function parseDraft(
  { text: typed, form: encoding, escapes = [], original = "" }: Draft,
): Value {
  const text = escapes.reduce(
    (all, [shown, stored]) => all.replaceAll(shown, stored),
    withLineEndsOf(original, typed),
  );
  if (encoding === "deno") {
    const stored = parseValue(text);
    return { bytes: stored.value, encoding: stored.encoding };
  }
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

/**
 * Returns the `value` field of a put request, and `encoding` for bytes, as JSON text without braces.
 */
export function valueFields({ bytes, encoding }: Value): string {
  if (encoding === "bytes") return `"value":"${bytes.toBase64()}","encoding":"base64"`;
  return `"value":${
    encoding === "json" ? decodeUtf8KeepingBom(bytes) : JSON.stringify(decodeUtf8KeepingBom(bytes))
  }`;
}

function isDenoKvValue(value: Value, key: string): boolean {
  return denoKeyOf(key) !== null && formatInDenoKvNotation(value, 0) !== null;
}

/** Whether a value is not meant as text. etcd's API stores protobuf as text if it happens to be UTF-8. */
function isBinary({ bytes, encoding }: Value): boolean {
  return encoding === "bytes" ||
    bytes.some((byte) => byte < 0x20 && !CONTROL_BYTES_IN_TEXT.includes(byte));
}

function formatInDenoKvNotation({ bytes, encoding }: Value, lengthMax: number): string | null {
  return printValue({ value: bytes, encoding }, { columns: DENO_VALUE_WRAP_COLUMNS, lengthMax });
}

/** Decodes UTF-8, and keeps a byte-order mark. */
export function decodeUtf8KeepingBom(bytes: Uint8Array): string {
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

/** Returns the reason why a text is not JSON; null if it is. */
export function jsonErrorOf(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Indents valid JSON. Parsing it would round numbers, and reorder or drop fields. */
function indentJson(json: string, spell = (token: string) => token): string {
  let depth = 0;
  const newLine = (step: number) => `\n${"  ".repeat(Math.min(depth += step, INDENT_LEVELS_MAX))}`;
  return Array.from(jsonTokens(json), (token) => {
    if (token === "{" || token === "[") return token + newLine(1);
    if (token === "}" || token === "]") return newLine(-1) + token;
    return token === "," ? token + newLine(0) : token === ":" ? ": " : spell(token);
  }).join("");
}

function withFewestEscapes(token: string): string {
  return token.includes("\\") ? JSON.stringify(JSON.parse(token)) : token;
}

/** Tab, line feed, form feed, carriage return and escape. */
const CONTROL_BYTES_IN_TEXT = [0x09, 0x0a, 0x0c, 0x0d, 0x1b];
/** A lower bound on the characters that a hex dump uses per byte. */
const HEXDUMP_COLUMNS_PER_BYTE_MIN = 4;
const DENO_VALUE_WRAP_COLUMNS = 60;
const INDENT_LEVELS_MAX = 16;
