// The prefixes of a role as the lines of a text field. An edit must never widen one by accident.

import { printable, printableJson } from "@raftkv/core/api/printable";
import { prefixOfText } from "../keys/names.ts";

/** Returns a line for each prefix. One that would be read as another becomes a JSON string. */
export function linesOfPrefixes(prefixes: readonly string[]): string {
  return prefixes.map((prefix) => {
    if (prefix === "") return "*";
    const isPlain = printable(prefix) === prefix && prefixOfText(prefix.trim()) === prefix &&
      !prefix.startsWith('"') && !prefix.endsWith("*");
    return isPlain ? prefix : printableJson(prefix);
  }).join("\n");
}

/**
 * Returns the prefix in each line that is not blank.
 *
 * @throws {SyntaxError} if a line ends with a star, or is a malformed JSON string
 */
export function prefixesOfLines(text: string): string[] {
  return text.split("\n").map((line) => line.trim()).filter((line) => line !== "").map((line) => {
    if (line === "*") return "";
    if (line.startsWith('"')) return JSON.parse(line);
    if (!line.endsWith("*")) return prefixOfText(line);
    throw new SyntaxError(`A prefix is the start of keys, without a star: ${line}`);
  });
}
