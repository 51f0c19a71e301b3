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
import { quotedPieces, STEP_BYTES } from "./v8_json.ts";

/**
 * A generator of the text fragments of a printed value. Each bracket and each `", "` between items
 * is a separate fragment, so that `layOut` can break lines there.
 */
export type Pieces = Generator<string, void, undefined>;

/**
 * For each object that occurs more than once in a value, maps its ordinal (the number of objects
 * before it) to the `n` of its label `<ref *n>`.
 */
export type Labels = ReadonlyMap<number, number>;

/** An object, array or other container that is still being printed. */
interface Open {
  readonly start: Start;
  /** The number of items, properties, or keys and values of a map, that were printed so far. */
  count: number;
}

/**
 * Assigns labels from 1 to the objects that `reference` tokens point to, in the order of their
 * first occurrence.
 */
export function labelsOf(tokens: readonly Token[]): Labels {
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
export function* piecesOf(tokens: Iterable<Token>, labels: Labels = new Map()): Pieces {
  const opened: Open[] = [];
  let ordinal = 0;
  let isNamed = false;
  for (const token of tokens) {
    if (!isPrimitive(token) && token.kind === "end") {
      yield* endPieces(opened.pop()!);
      continue;
    }
    const open = opened.at(-1);
    if (open !== undefined && !isNamed) yield* separatorPieces(open);
    isNamed = false;
    if (isPrimitive(token)) yield* primitivePieces(token);
    else if (token.kind === "name") {
      yield* IDENTIFIER.test(token.name) ? [token.name] : primitivePieces(token.name);
      yield ": ";
      isNamed = true;
    } else if (token.kind === "holes") {
      yield `<${token.count} empty item${token.count === 1 ? "" : "s"}>`;
    } else if (token.kind === "reference") yield `*${labels.get(token.ordinal) ?? ""}`;
    else {
      const label = labels.get(ordinal++);
      if (label !== undefined) yield `<ref *${label}> `;
      yield* objectPieces(token, opened);
    }
  }
}

/**
 * Joins the fragments of a printed value into lines of about `columns` characters. An object that
 * does not fit in its line gets a line for each of its items.
 */
export function layOut(pieces: readonly string[], columns: number): string {
  const lines: string[] = [];
  let line = "";
  let depth = 0;
  const breakLine = (step: number) => {
    lines.push(line);
    line = "  ".repeat(Math.min(depth += step, INDENT_LEVELS_MAX));
  };
  for (let at = 0; at < pieces.length; at++) {
    const piece = pieces[at]!;
    if (OPENERS.has(piece)) {
      const end = endWithin(pieces, { start: at, columns: columns - line.length });
      line += end === null ? piece.trim() : pieces.slice(at, end + 1).join("");
      if (end === null) breakLine(1);
      else at = end;
    } else if (CLOSERS.has(piece)) {
      breakLine(-1);
      line += piece.trim();
    } else if (piece !== ", ") line += piece;
    else if (line.length < columns - 8 && continuesNumbers(line, pieces[at + 1])) line += piece;
    else {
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
function endWithin(
  pieces: readonly string[],
  { start, columns }: { readonly start: number; readonly columns: number },
): number | null {
  let left = columns;
  for (let at = start, depth = 0; at < pieces.length; at++) {
    const piece = pieces[at]!;
    if ((left -= piece.length) < 0) return null;
    if (OPENERS.has(piece)) depth++;
    else if (CLOSERS.has(piece) && --depth === 0) return at;
  }
  return null;
}

/**
 * Whether a line has only numbers so far and the next fragment is a number too, so that they may
 * share the line.
 */
function continuesNumbers(line: string, next = ""): boolean {
  return NUMBERS.test(next) && NUMBERS.test(line);
}

/**
 * Yields the opening bracket or the separator before a container's next item. The bracket is
 * delayed until the first item, so that an empty object prints as `{}` without spaces.
 */
function* separatorPieces(open: Open): Pieces {
  const { kind } = open.start;
  if (open.count === 0) yield kind === "array" ? "[" : "{ ";
  else yield kind === "map" && open.count % 2 === 1 ? " => " : ", ";
  if (kind === "error") yield "cause: ";
  open.count++;
}

function* endPieces({ start, count }: Open): Pieces {
  if (start.kind === "array") return yield count === 0 ? "[]" : "]";
  if (start.kind === "error" && start.stack !== undefined) {
    yield* [count === 0 ? "{ " : ", ", "stack: "];
    yield* primitivePieces(start.stack);
  } else if (count === 0) return yield "{}";
  yield " }";
}

function* objectPieces(token: Start | Leaf, opened: Open[]): Pieces {
  switch (token.kind) {
    case "date": {
      const date = new Date(token.timeMs);
      return yield Number.isNaN(date.getTime()) ? "Invalid Date" : date.toISOString();
    }
    case "regexp": {
      const { source, flags } = token;
      if (source.length < STEP_BYTES && LITERAL.test(source)) return yield `/${source}/${flags}`;
      yield "RegExp(";
      yield* primitivePieces(source);
      return yield `, "${flags}")`;
    }
    case "boxed":
      yield `${BOXES[typeof token.value as keyof typeof BOXES]}(`;
      yield* primitivePieces(token.value);
      return yield ")";
    case "binary":
      return yield* binaryPieces(token);
    case "error":
      opened.push({ start: token, count: token.message === undefined ? 0 : 1 });
      yield `${token.name} `;
      if (token.message === undefined) return;
      yield* ["{ ", "message: "];
      return yield* primitivePieces(token.message);
    default:
      opened.push({ start: token, count: 0 });
      if (token.kind !== "object" && token.kind !== "array") yield `${CLASSES[token.kind]} `;
  }
}

function* binaryPieces({ type, bytes }: Leaf & { readonly kind: "binary" }): Pieces {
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

function* primitivePieces(value: Primitive): Pieces {
  if (typeof value !== "string" || value.length <= STEP_BYTES) return yield printPrimitive(value);
  for (const piece of quotedPieces(value)) yield printableJsonText(piece);
}

function printPrimitive(value: Primitive): string {
  if (typeof value === "string") return printableJson(value);
  return typeof value === "bigint" ? `${value}n` : Object.is(value, -0) ? "-0" : `${value}`;
}

const CLASSES = { map: "Map", set: "Set", host: "HostObject" };
const BOXES = { string: "String", number: "Number", bigint: "BigInt", boolean: "Boolean" };
const OPENERS: ReadonlySet<string> = new Set(["{ ", "["]);
const CLOSERS: ReadonlySet<string> = new Set([" }", "]"]);
const INDENT_LEVELS_MAX = 16;
const IDENTIFIER = /^[A-Za-z_$][\w$]{0,255}$/;
const NUMBERS = /^[-\d.n, ]+$/;
/**
 * Matches the source of a regular expression that can be printed as a `/…/` literal: printable
 * ASCII in which each slash is escaped.
 */
const LITERAL = /^(?:[ -.0-[\]-~]|\\[ -~])+$/;
