// Quotes the words of a command line, in a way that sh, bash, zsh and fish understand.

import { printable } from "./printable.ts";

/** Returns a word as it must be typed. One without special characters stays as it is. */
export function shellQuote(word: string): string {
  return /^[\w./:@-]+$/.test(word) ? word : `'${Array.from(word, escapeForSingleQuotes).join("")}'`;
}

/**
 * Escapes a character for use between single quotes. A character that could control a terminal is
 * written as a `printf` substitution.
 */
function escapeForSingleQuotes(character: string): string {
  if (character === "'") return "'\\''";
  // A substitution would drop a line feed, and older shells lack `$'…'`.
  if (character === "\n" || printable(character) === character) return character;
  const octal = Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8)}`);
  return `'"$(printf '${octal.join("")}')"'`;
}
