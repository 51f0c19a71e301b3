// Prints and parses stored values as Deno KV programs see them, in a human-readable notation.

import { runRemainingSteps } from "../steps.ts";
import { bytesOf } from "../codec/byte_string.ts";
import { DecodeError } from "../codec/decode_error.ts";
import { readUtf8, toUtf8BinaryString } from "../codec/utf8.ts";
import {
  type EncodedValue,
  encodeNumeric,
  u64In,
  unwrapOpaque,
  wrapOpaque,
} from "../kv/records/deno_value.ts";
import { ENCODING } from "../kv_connect/constants.ts";
import { parseValueNotation } from "./parse.ts";
import { assignReferenceLabels, printFragments, wrapIntoLines } from "./print.ts";
import { isPrimitive, type Token } from "./token.ts";
import { readableOfV8, writeJsonValue } from "./v8_json.ts";
import { V8Reader } from "./v8_reader.ts";
import { v8OfTokens } from "./v8_writer.ts";

/** Options for the layout and length of {@linkcode printValue}'s output. */
export interface PrintOptions {
  /** The width at which objects are broken into lines; one line if not given. */
  readonly columns?: number;
  /** The length after which the rest of the value may be left out. */
  readonly lengthMax?: number;
}

/** Whether a value is in V8's format, which only Deno KV writes. */
export function isSerialized({ encoding, value }: EncodedValue): boolean {
  return encoding === "bytes" && unwrapOpaque(value).encoding === ENCODING.v8;
}

/**
 * Formats a stored value as a Deno KV program sees it, in a notation close to that of
 * `console.log`. Returns null if {@linkcode V8Reader} refuses its bytes.
 */
export function printValue(stored: EncodedValue, options: PrintOptions = {}): string | null {
  const { columns, lengthMax = Infinity } = options;
  const u64 = storedKvU64Of(stored);
  if (u64 !== null) return `KvU64(${u64}n)`;
  let tokens: Token[];
  try {
    tokens = [...tokenizeStoredValue(stored)];
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
  const fragments: string[] = [];
  let length = 0;
  for (const fragment of printFragments(tokens, assignReferenceLabels(tokens))) {
    fragments.push(fragment);
    if ((length += fragment.length) > lengthMax) break;
  }
  return columns === undefined ? fragments.join("") : wrapIntoLines(fragments, columns);
}

/**
 * Yields the text of {@linkcode printValue} in short chunks, for searches and previews. It omits the
 * labels of shared objects and, unless `showsBytes` is set, the contents of binary data. It ends
 * early at bytes that {@linkcode V8Reader} refuses.
 */
export function* piecesOfValue(
  stored: EncodedValue,
  { showsBytes = false }: { readonly showsBytes?: boolean } = {},
): Generator<string, void, undefined> {
  try {
    if (storedKvU64Of(stored) !== null) return yield printValue(stored)!;
    const tokens = tokenizeStoredValue(stored);
    yield* printFragments(showsBytes ? tokens : withEmptiedBinaryTokens(tokens));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
}

/**
 * Parses a value in the notation of {@linkcode printValue}, and encodes it as the store would if a
 * Deno KV program had set it.
 *
 * @throws {SyntaxError} if the text is not in the notation
 */
export function parseValue(text: string): EncodedValue {
  if (text.trimStart().startsWith("KvU64")) return parseKvU64Literal(text.trim());
  const tokens = parseValueNotation(text);
  tokens.forEach(checkRegExp);
  const [first] = tokens;
  if (!isPrimitive(first) && first.kind === "binary" && first.type === "Uint8Array") {
    return wrapOpaque(first.bytes, ENCODING.bytes);
  }
  const v8 = v8OfTokens(tokens);
  const asText = runRemainingSteps(readableOfV8(v8));
  const readable = asText &&
    { encoding: asText.encoding, value: bytesOf(toUtf8BinaryString(asText.text)) };
  return readable !== null && storedKvU64Of(readable) === null
    ? readable
    : wrapOpaque(v8, ENCODING.v8);
}

/**
 * Throws the engine's `SyntaxError` if a token is an invalid regular expression, which would make
 * the stored value unreadable.
 */
function checkRegExp(token: Token): void {
  if (!isPrimitive(token) && token.kind === "regexp") new RegExp(token.source, token.flags);
}

function parseKvU64Literal(text: string): EncodedValue {
  const digits = /^KvU64\((\d{1,20})n\)$/.exec(text)?.[1];
  if (digits === undefined || BigInt(digits) >> 64n > 0n) {
    throw new SyntaxError("A KvU64 has a bigint from 0 to 2^64 - 1, as in KvU64(7n)");
  }
  return encodeNumeric({ type: "KvU64", value: BigInt(digits) });
}

function* withEmptiedBinaryTokens(tokens: Iterable<Token>): Generator<Token, void, undefined> {
  for (const token of tokens) {
    yield isPrimitive(token) || token.kind !== "binary"
      ? token
      : { ...token, bytes: new Uint8Array() };
  }
}

function storedKvU64Of({ encoding, value }: EncodedValue): bigint | null {
  return encoding === "json" ? u64In(value) : null;
}

function tokenizeStoredValue({ encoding, value }: EncodedValue): Iterable<Token> {
  if (encoding === "text") return [readUtf8(value)];
  if (encoding === "json") {
    const tokens: Token[] = [];
    writeJsonValue(JSON.parse(readUtf8(value)!), { write: (token) => tokens.push(token) });
    return tokens;
  }
  const { data: bytes, encoding: form } = unwrapOpaque(value);
  return form === ENCODING.v8
    ? new V8Reader(bytes)
    : [{ kind: "binary", type: "Uint8Array", bytes }];
}
