// The output of `redis-cli --csv`: quoted strings with escapes of its own. The output does not
// show whether keys and values alternate, so it is read only with `--format`.

import { BadLine } from "../failures.ts";
import { LineCounter, type Pair, toTextOrBase64Value } from "./pair.ts";

const QUOTED_STRING_PATTERN =
  /"((?:[^"\\\r\n]|\\["\\abnrt]|\\x[\da-fA-F]{2})*)"(?:,|[ \t]*[\r\n]\s*|[ \t]*$)/y;
const ESCAPE_SEQUENCE_PATTERN = /\\(?:x([\da-f]{2})|(.))/gi;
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
  return texts.flatMap(({ bytes, line }, place) => {
    if (place % 2 === 1) return [];
    const value = texts[place + 1];
    const key = toTextOrBase64Value(bytes);
    if (value === undefined) throw new BadLine(line, "The last key has no value");
    if (key.encoding !== undefined) throw new BadLine(line, "The key is not UTF-8 text");
    return { key: JSON.parse(key.json), value: toTextOrBase64Value(value.bytes), line };
  });
}

function parseQuotedStrings(
  text: string,
): readonly { readonly bytes: Uint8Array; readonly line: number }[] {
  const texts = [];
  const lines = new LineCounter(text);
  for (let at = text.length - text.trimStart().length; at < text.length;) {
    const line = lines.lineAt(at);
    QUOTED_STRING_PATTERN.lastIndex = at;
    const [all, escaped = ""] = QUOTED_STRING_PATTERN.exec(text) ?? [];
    if (all === undefined) {
      throw new BadLine(line, "Expected quoted strings, as redis-cli --csv writes them");
    }
    texts.push({ bytes: bytesOf(escaped), line });
    at += all.length;
  }
  return texts;
}

/** Decodes escape sequences, one byte for each; all other characters are UTF-8. */
function bytesOf(escaped: string): Uint8Array {
  let latin = "";
  for (const byte of new TextEncoder().encode(escaped)) latin += String.fromCharCode(byte);
  const text = latin.replace(
    ESCAPE_SEQUENCE_PATTERN,
    (_, hex: string | undefined, letter: string) =>
      hex === undefined
        ? CONTROL_CHARACTER_BY_ESCAPE[letter] ?? letter
        : String.fromCharCode(parseInt(hex, 16)),
  );
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}
