// The output of `redis-cli --csv`: quoted strings with escapes of its own. The output does not
// show whether keys and values alternate, so it is read only with `--format`.

import { Buffer } from "node:buffer";
import { endOfString } from "@raftkv/core/api/json-scanner";
import { bytesOf, escapeBytes } from "@raftkv/core/codec";
import { BadLine } from "../failures.ts";
import { LineCounter, type Pair, toTextOrBase64Value } from "./pair.ts";

/** The closing quote of a string, and what separates it from the next. */
const STRING_END_PATTERN = /"(?:,|[ \t]*[\r\n]\s*|[ \t]*$)/y;
/** An escape sequence, or else a character that is not allowed in a string. */
const ESCAPE_SEQUENCE_PATTERN = /\\(?:x([\da-fA-F]{2})|(["\\abnrt]))|[\\\r\n]/g;
const CONTROL_CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  n: "\n",
  r: "\r",
  t: "\t",
};

/**
 * Whether a text looks like the output of `redis-cli --csv`: a single row of quoted strings that is
 * not just a plain CSV key and value.
 */
export function isLikeRedis(text: string): boolean {
  const row = text.trim();
  if (row.includes("\n") || !row.startsWith('"')) return false;
  try {
    return parseQuotedStrings(row).length !== 2 || row.includes("\\");
  } catch {
    return false;
  }
}

/**
 * Reads alternating keys and values, such as the response of `HGETALL`.
 *
 * @throws {BadLine} if there is something else, or a key without a value
 */
export function readRedis(text: string): readonly Pair[] {
  const texts = parseQuotedStrings(text);
  return texts.flatMap(({ binary, line }, place) => {
    if (place % 2 === 1) return [];
    const value = texts[place + 1];
    if (value === undefined) throw new BadLine(line, "The last key has no value");
    return { key: escapeBytes(binary), value: toTextOrBase64Value(bytesOf(value.binary)), line };
  });
}

/** Returns the strings with one character for each byte. */
function parseQuotedStrings(
  text: string,
): readonly { readonly binary: string; readonly line: number }[] {
  const texts = [];
  const lines = new LineCounter(text);
  for (let at = text.length - text.trimStart().length; at < text.length;) {
    const line = lines.lineAt(at);
    const refuse = (): never => {
      throw new BadLine(line, "Expected quoted strings, as redis-cli --csv writes them");
    };
    const end = STRING_END_PATTERN.lastIndex = endOfString(text, at) - 1;
    if (text[at] !== '"' || end === at || !STRING_END_PATTERN.test(text)) refuse();
    const binary = Buffer.from(text.slice(at + 1, end)).toString("latin1").replace(
      ESCAPE_SEQUENCE_PATTERN,
      (_, hex?: string, letter?: string) =>
        hex !== undefined
          ? String.fromCharCode(parseInt(hex, 16))
          : CONTROL_CHARACTER_BY_ESCAPE[letter ?? refuse()] ?? letter!,
    );
    texts.push({ binary, line });
    at = STRING_END_PATTERN.lastIndex;
  }
  return texts;
}
