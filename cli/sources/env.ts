// `.env` files: entries of the form `NAME=VALUE`. Refuses lines that programs read in different ways.

import { BadLine } from "../failures.ts";
import { LineCounter, type Pair, toJsonStringValue } from "./pair.ts";

/** A name and the equals sign. */
const NAME_AND_EQUALS_PATTERN = /(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*/y;
/** A value in quotes, and the rest of its line. */
const QUOTED_VALUE_PATTERN =
  /(?:"((?:\\[^]|[^"\\])*)"|'([^']*)'|`([^`]*)`)(?:[ \t]+(?:#[^\r\n]*)?)?(?=\r|\n|$)/y;
const UNQUOTED_VALUE_PATTERN = /[^\r\n]*/y;
const SPACE_AND_COMMENTS_PATTERN = /(?:\s|#[^\r\n]*(?:[\r\n]|$))*/y;
/** Escape sequences between double quotes. */
const CONTROL_CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" };

/** Whether the first line that is not a comment sets a variable. */
export function isLikeEnv(text: string): boolean {
  const start = matchAt(SPACE_AND_COMMENTS_PATTERN, text, 0)?.[0].length ?? 0;
  return matchAt(NAME_AND_EQUALS_PATTERN, text, start) !== null;
}

/**
 * Reads the pairs of a `.env` file.
 *
 * @throws {BadLine} if a line is wrong, or programs read it in different ways
 */
export function readEnv(text: string): readonly Pair[] {
  const pairs: Pair[] = [];
  const lines = new LineCounter(text);
  let at = matchAt(SPACE_AND_COMMENTS_PATTERN, text, 0)?.[0].length ?? 0;
  while (at < text.length) {
    const line = lines.lineAt(at);
    const [start, key = ""] = matchAt(NAME_AND_EQUALS_PATTERN, text, at) ?? [];
    if (start === undefined) throw new BadLine(line, "The line is not of the form NAME=VALUE");
    at += start.length;
    const isQuoted = /["'`]/.test(text.charAt(at));
    const found = matchAt(isQuoted ? QUOTED_VALUE_PATTERN : UNQUOTED_VALUE_PATTERN, text, at);
    if (found === null) throw new BadLine(line, "The closing quote is missing, or text follows it");
    const value = isQuoted
      ? parseQuotedValue(found, line)
      : parseUnquotedValue(start.slice(start.indexOf("=") + 1) + found[0], line);
    pairs.push({ key, value: toJsonStringValue(value), line });
    at += found[0].length;
    at += matchAt(SPACE_AND_COMMENTS_PATTERN, text, at)?.[0].length ?? 0;
  }
  return pairs;
}

function parseQuotedValue([, value, ...asIs]: RegExpExecArray, line: number): string {
  if (value === undefined) return asIs.join("");
  checkNoVariableReference(value, line);
  return value.replace(
    /\\([^])/g,
    (both, next) => CONTROL_CHARACTER_BY_ESCAPE[next] ?? (/["\\$]/.test(next) ? next : both),
  );
}

/** Reads the unquoted text after the equals sign. */
function parseUnquotedValue(text: string, line: number): string {
  const [comment = ""] = /[ \t]#.*/s.exec(text) ?? [];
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

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}
