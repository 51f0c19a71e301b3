// Converts the key prefixes of a role to and from the lines of a text field. Editing a role must
// never widen a prefix by accident.

import { printable, printableJson } from "@raftkv/core/api/printable";
import { prefixOfText } from "../keys/names.ts";
import { jsonErrorOf } from "../keys/value.ts";

/**
 * Returns one line per prefix, with `*` for the empty prefix. A prefix that `prefixesOfLines` would
 * misread, or that has unprintable characters, is written as a JSON string.
 */
export function linesOfPrefixes(prefixes: readonly string[]): string {
  return prefixes.map((prefix) => {
    if (prefix === "") return "*";
    const isPlain = printable(prefix) === prefix && prefixOfText(prefix.trim()) === prefix &&
      !prefix.startsWith('"') && !prefix.endsWith("*");
    return isPlain ? prefix : printableJson(prefix);
  }).join("\n");
}

/**
 * Parses the text of `linesOfPrefixes`: one prefix per line, ignoring blank lines. `*` means all
 * keys.
 *
 * @throws {SyntaxError} if an unquoted prefix ends with a star, or a quoted one is not a valid JSON
 * string
 */
export function prefixesOfLines(text: string): string[] {
  return text.split("\n").map((line) => line.trim()).filter((line) => line !== "").map((line) => {
    if (line === "*") return "";
    if (line.startsWith('"')) {
      if (jsonErrorOf(line) === null) return JSON.parse(line);
      throw new SyntaxError(
        `A prefix that begins with a quote must be a whole JSON string: ${line}`,
      );
    }
    if (!line.endsWith("*")) return prefixOfText(line);
    throw new SyntaxError(`A prefix is the start of keys, without a star: ${line}`);
  });
}
