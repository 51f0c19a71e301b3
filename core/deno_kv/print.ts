// Prints a value of Deno KV in a human-readable notation, which is close to that of `console.log`.
// `parse.ts` reads it back. Characters that could control a terminal or reorder a line are escaped.
//
// ```text
// { name: "Zoë", "first seen": 2026-01-31T12:00:00.000Z, visits: 3n, note: undefined }
// [1, <2 empty items>, NaN]    Set { "admin" }    Map { 1 => /^a/i }    Uint8Array [1, 255]
// TypeError { message: "No" }    String("boxed")    <ref *1> { self: *1 }
// ```

import { printableJson, printableJsonText } from "../api/printable.ts";
import {
  ELEMENTS,
  isPrimitive,
  type Leaf,
  type Primitive,
  type Start,
  type Token,
} from "./token.ts";
import { jsonStringChunks, STEP_BYTES } from "./v8_json.ts";

/**
 * A generator of the text fragments of a printed value. Each bracket and each `", "` between items
 * is a separate fragment, so that `wrapIntoLines` can break lines there.
 */
type Fragments = Generator<string, void, undefined>;

/**
 * For each object that occurs more than once in a value, maps its ordinal (the number of objects
 * before it) to the `n` of its label `<ref *n>`.
 */
type ReferenceLabels = ReadonlyMap<number, number>;

/** An object, array or other container that is still being printed. */
interface OpenContainer {
  readonly start: Start;
  /** The number of items, properties, or keys and values of a map, that were printed so far. */
  count: number;
}

/**
 * Assigns labels from 1 to the objects that `reference` tokens point to, in the order of their
 * first occurrence.
 */
export function assignReferenceLabels(tokens: readonly Token[]): ReferenceLabels {
  const ordinals = new Set<number>();
  for (const token of tokens) {
    if (!isPrimitive(token) && token.kind === "reference") ordinals.add(token.ordinal);
  }
  return new Map([...ordinals].sort((a, b) => a - b).map((ordinal, at) => [ordinal, at + 1]));
}

/**
 * Prints a value's tokens on one line, as fragments of text. Long strings are split, so that no
 * fragment takes long to produce.
 */
export function* printFragments(
  tokens: Iterable<Token>,
  labels: ReferenceLabels = new Map(),
): Fragments {
  const opened: OpenContainer[] = [];
  let ordinal = 0;
  let isNamed = false;
  for (const token of tokens) {
    if (!isPrimitive(token) && token.kind === "end") {
      yield* containerEndFragments(opened.pop()!);
      continue;
    }
    const open = opened.at(-1);
    if (open !== undefined && !isNamed) yield* openerOrSeparatorFragments(open);
    isNamed = false;
    if (isPrimitive(token)) yield* primitiveFragments(token);
    else if (token.kind === "name") {
      yield* IDENTIFIER.test(token.name) ? [token.name] : primitiveFragments(token.name);
      yield ": ";
      isNamed = true;
    } else if (token.kind === "holes") {
      yield `<${token.count} empty item${token.count === 1 ? "" : "s"}>`;
    } else if (token.kind === "reference") yield `*${labels.get(token.ordinal) ?? ""}`;
    else {
      const label = labels.get(ordinal++);
      if (label !== undefined) yield `<ref *${label}> `;
      yield* leafOrContainerStartFragments(token, opened);
    }
  }
}

/**
 * Joins the fragments of a printed value into lines of about `columns` characters. An object that
 * does not fit in its line gets a line for each of its items, except that numbers may share one.
 */
export function wrapIntoLines(fragments: readonly string[], columns: number): string {
  const lines: string[] = [];
  let line = "";
  let depth = 0;
  const breakLine = (step: number) => {
    lines.push(line);
    line = "  ".repeat(Math.min(depth += step, INDENT_LEVELS_MAX));
  };
  for (let at = 0; at < fragments.length; at++) {
    const fragment = fragments[at]!;
    if (OPENING_BRACKETS.has(fragment)) {
      const end = closingBracketIfFits(fragments, { start: at, columns: columns - line.length });
      line += end === null ? fragment.trim() : fragments.slice(at, end + 1).join("");
      if (end === null) breakLine(1);
      else at = end;
    } else if (CLOSING_BRACKETS.has(fragment)) {
      breakLine(-1);
      line += fragment.trim();
    } else if (fragment !== ", ") line += fragment;
    else if (line.length < columns - 8 && continuesLineOfNumbers(line, fragments[at + 1])) {
      line += fragment;
    } else {
      line += ",";
      breakLine(0);
    }
  }
  return [...lines, line].join("\n");
}

/**
 * Returns the index of the bracket that closes the one at `start`, if everything between them fits
 * in `columns`. Otherwise returns null.
 */
function closingBracketIfFits(
  fragments: readonly string[],
  { start, columns }: { readonly start: number; readonly columns: number },
): number | null {
  let left = columns;
  for (let at = start, depth = 0; at < fragments.length; at++) {
    const fragment = fragments[at]!;
    if ((left -= fragment.length) < 0) return null;
    if (OPENING_BRACKETS.has(fragment)) depth++;
    else if (CLOSING_BRACKETS.has(fragment) && --depth === 0) return at;
  }
  return null;
}

/**
 * Whether a line has only numbers so far and the next fragment is a number too, so that they may
 * share the line.
 */
function continuesLineOfNumbers(line: string, next = ""): boolean {
  return ONLY_NUMBERS_PATTERN.test(next) && ONLY_NUMBERS_PATTERN.test(line);
}

/**
 * Yields the opening bracket or the separator before a container's next item. The bracket is
 * delayed until the first item, so that an empty object prints as `{}` without spaces.
 */
function* openerOrSeparatorFragments(open: OpenContainer): Fragments {
  const { kind } = open.start;
  if (open.count === 0) yield kind === "array" ? "[" : "{ ";
  else yield kind === "map" && open.count % 2 === 1 ? " => " : ", ";
  if (kind === "error") yield "cause: ";
  open.count++;
}

function* containerEndFragments({ start, count }: OpenContainer): Fragments {
  if (start.kind === "array") return yield count === 0 ? "[]" : "]";
  if (start.kind === "error" && start.stack !== undefined) {
    yield* [count === 0 ? "{ " : ", ", "stack: "];
    yield* primitiveFragments(start.stack);
  } else if (count === 0) return yield "{}";
  yield " }";
}

function* leafOrContainerStartFragments(token: Start | Leaf, opened: OpenContainer[]): Fragments {
  switch (token.kind) {
    case "date": {
      const date = new Date(token.timeMs);
      return yield Number.isNaN(date.getTime()) ? "Invalid Date" : date.toISOString();
    }
    case "regexp": {
      const { source, flags } = token;
      if (source.length < STEP_BYTES && PRINTABLE_REGEXP_PATTERN.test(source)) {
        return yield `/${source}/${flags}`;
      }
      yield "RegExp(";
      yield* primitiveFragments(source);
      return yield `, "${flags}")`;
    }
    case "boxed":
      yield `${
        BOXED_CLASS_NAMES_BY_TYPE[typeof token.value as keyof typeof BOXED_CLASS_NAMES_BY_TYPE]
      }(`;
      yield* primitiveFragments(token.value);
      return yield ")";
    case "binary":
      return yield* binaryFragments(token);
    case "error":
      opened.push({ start: token, count: token.message === undefined ? 0 : 1 });
      yield `${token.name} `;
      if (token.message === undefined) return;
      yield* ["{ ", "message: "];
      return yield* primitiveFragments(token.message);
    default:
      opened.push({ start: token, count: 0 });
      if (token.kind !== "object" && token.kind !== "array") {
        yield `${CLASS_NAMES_BY_CONTAINER_KIND[token.kind]} `;
      }
  }
}

function* binaryFragments({ type, bytes }: Leaf & { readonly kind: "binary" }): Fragments {
  const [element, sizeBytes] = ELEMENTS[type];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const get: (at: number, isLittleEndian: true) => number | bigint = view[`get${element}`];
  yield `${type} `;
  for (let at = 0; at < bytes.length; at += sizeBytes) {
    yield at === 0 ? "[" : ", ";
    yield printPrimitive(get.call(view, at, true));
  }
  yield bytes.length === 0 ? "[]" : "]";
}

function* primitiveFragments(value: Primitive): Fragments {
  if (typeof value !== "string" || value.length <= STEP_BYTES) return yield printPrimitive(value);
  for (const fragment of jsonStringChunks(value)) yield printableJsonText(fragment);
}

function printPrimitive(value: Primitive): string {
  if (typeof value === "string") return printableJson(value);
  return typeof value === "bigint" ? `${value}n` : Object.is(value, -0) ? "-0" : `${value}`;
}

const CLASS_NAMES_BY_CONTAINER_KIND = { map: "Map", set: "Set", host: "HostObject" };
const BOXED_CLASS_NAMES_BY_TYPE = {
  string: "String",
  number: "Number",
  bigint: "BigInt",
  boolean: "Boolean",
};
const OPENING_BRACKETS: ReadonlySet<string> = new Set(["{ ", "["]);
const CLOSING_BRACKETS: ReadonlySet<string> = new Set([" }", "]"]);
const INDENT_LEVELS_MAX = 16;
const IDENTIFIER = /^[A-Za-z_$][\w$]{0,255}$/;
const ONLY_NUMBERS_PATTERN = /^[-\d.n, ]+$/;
/**
 * Matches the source of a regular expression that can be printed as a `/…/` literal: printable
 * ASCII in which each slash is escaped.
 */
const PRINTABLE_REGEXP_PATTERN = /^(?:[ -.0-[\]-~]|\\[ -~])+$/;
