// `.env` files: entries of the form `NAME=VALUE`. Refuses lines that programs read in different ways.

import { endOfString } from "@raftkv/core/api/json-scanner";
import { BadLine } from "../failures.ts";
import { LineCounter, type Pair, toJsonStringValue, withLineFeeds } from "./pair.ts";

// White space is what `\s` and `trim` take for it, which includes the no-break space.
const NAME_AND_EQUALS_PATTERN = /(?:export[^\S\r\n]+)?([\w.-]+)[^\S\r\n]*=([^\S\r\n]*)/y;
const REST_OF_LINE_PATTERN = /[^\r\n]*/y;
const SPACE_AND_COMMENTS_PATTERN = /\s*(?:#[^\r\n]*\s*)*/y;
/** Escape sequences between double quotes. */
const CONTROL_CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = { n: "\n", r: "\r" };

/** Whether the first line that is not a comment sets a variable. */
export function isLikeEnv(text: string): boolean {
  return matchAt(NAME_AND_EQUALS_PATTERN, text, endOfComments(text, 0)) !== null;
}

/**
 * Reads the pairs of a `.env` file.
 *
 * @throws {BadLine} if a line is wrong, or programs read it in different ways
 */
export function readEnv(file: string): readonly Pair[] {
  // Then only a value whose quote is not closed reaches the end of the text.
  const text = `${withLineFeeds(file)}\n`;
  const pairs: Pair[] = [];
  const lines = new LineCounter(text);
  for (let at = endOfComments(text, 0); at < text.length;) {
    const line = lines.lineAt(at);
    const [start, key = "", space = ""] = matchAt(NAME_AND_EQUALS_PATTERN, text, at) ?? [];
    if (start === undefined) throw new BadLine(line, "The line is not of the form NAME=VALUE");
    at += start.length;
    const quoted = quotedTextAt(text, at);
    const [rest] = matchAt(REST_OF_LINE_PATTERN, text, at += quoted?.length ?? 0)!;
    if (quoted === null || (quoted !== "" && !/^\s*$|^\s+#/.test(rest))) {
      throw new BadLine(line, "The closing quote is missing, or text follows it");
    }
    const value = quoted === ""
      ? parseUnquotedValue(space + rest, line)
      : parseQuotedValue(quoted, line);
    pairs.push({ key, value: toJsonStringValue(value), line });
    at = endOfComments(text, at + rest.length);
  }
  return pairs;
}

/** Returns a text with its quotes; empty if none begins here, and null if it does not end. */
function quotedTextAt(text: string, at: number): string | null {
  const quote = text.charAt(at);
  if (!/["'`]/.test(quote)) return "";
  const end = quote === '"' ? endOfString(text, at) : text.indexOf(quote, at + 1) + 1;
  return end > 0 && end < text.length ? text.slice(at, end) : null;
}

function parseQuotedValue(quoted: string, line: number): string {
  const value = quoted.slice(1, -1);
  if (!quoted.startsWith('"')) return value;
  checkNoVariableReference(value, line);
  return value.replace(/\\([^])/g, (both, next) => {
    if (next === "t") {
      throw new BadLine(
        line,
        "\\t may be a tab or stay as it is: use single quotes, or a real tab",
      );
    }
    return CONTROL_CHARACTER_BY_ESCAPE[next] ?? (/["\\$]/.test(next) ? next : both);
  });
}

/** Reads the unquoted text after the equals sign. */
function parseUnquotedValue(text: string, line: number): string {
  const [comment = ""] = /\s#.*/s.exec(text) ?? [];
  const value = text.slice(0, text.length - comment.length).trim();
  // As in `COLOR = #ff0000`, `JSON={"a": "b #c"}` and `A=b\ #c`.
  const mayContinue = value === ""
    ? /^.#[^\s#]/.test(comment)
    : value.endsWith("\\") || ['"', "'"].some((quote) => value.split(quote).length % 2 === 0);
  if (value.includes("#") || (comment !== "" && mayContinue)) {
    throw new BadLine(line, "The # may be a comment or part of the value: put the value in quotes");
  }
  checkNoVariableReference(value, line);
  return value;
}

/** Refuses references to variables, which only some programs replace. */
function checkNoVariableReference(value: string, line: number): void {
  if (!/(?<!\\)\$[\w{]/.test(value)) return;
  const advice = "put the value in single quotes to store it as it is, or write what it stands for";
  // It may also be a part of a password, so the message does not quote it.
  throw new BadLine(line, `A $ may refer to a variable: ${advice}`);
}

function endOfComments(text: string, at: number): number {
  return at + matchAt(SPACE_AND_COMMENTS_PATTERN, text, at)![0].length;
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}
