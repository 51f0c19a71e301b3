// Parses the notation that `print.ts` describes. It also takes JSON, strings in single quotes
// without escapes, trailing commas, dates without a time, and the sizes that `console.log` adds, as in
// `Set(1) { 5 }`.

import { endOfString } from "../api/json_scanner.ts";
import { isExactNumber } from "../exact_number.ts";
import { BIGINT_BYTES_MAX } from "../kv/records/deno_value.ts";
import {
  type ArrayStart,
  type BinaryType,
  DEPTH_MAX,
  ELEMENTS,
  END,
  ERROR_NAMES,
  type ErrorStart,
  type Leaf,
  type Primitive,
  type Start,
  type Token,
} from "./token.ts";

/**
 * Parses a value in the human-readable notation, such as `{ visits: 3n }`, into tokens.
 *
 * @throws {SyntaxError} with the line and column of the mistake
 */
export function parseValueNotation(text: string): Token[] {
  return new ValueNotationParser(text).parse();
}

class ValueNotationParser {
  readonly #text: string;
  readonly #tokens: Token[] = [];
  /**
   * Maps each label `<ref *n>` to the ordinal of its object, which is the number of objects before
   * it.
   */
  readonly #labels = new Map<string, number>();
  #ordinals = 0;
  #depth = 0;
  #at = 0;
  /** The position at which the parser last tried to match something. Errors report this position. */
  #errorPosition = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): Token[] {
    this.#value();
    if (this.#match(/$/y) === null) this.#fail("Expected the end");
    return this.#tokens;
  }

  #value(): void {
    const reference = this.#match(/\*(\d+)/y)?.[1];
    if (reference !== undefined) {
      const ordinal = this.#labels.get(reference) ?? this.#fail(`No <ref *${reference}>`);
      return void this.#tokens.push({ kind: "reference", ordinal });
    }
    const label = this.#match(/<ref \*(\d+)>/y)?.[1];
    if (label !== undefined) this.#labels.set(label, this.#ordinals);
    if (this.#maybeObject()) return;
    if (label !== undefined) this.#fail("Expected an object");
    this.#tokens.push(this.#primitive());
  }

  #maybeObject(): boolean {
    if (this.#skip("{")) {
      const names = new Set<string>();
      this.#container({ kind: "object" }, () => this.#property(names, this.#name()));
    } else if (this.#skip("[")) this.#array();
    else {
      const leaf = this.#maybeDate() ?? this.#maybeRegExp();
      if (leaf === null) return this.#maybeInstance();
      this.#object(leaf);
    }
    return true;
  }

  /** Parses an object that begins with the name of its class. */
  #maybeInstance(): boolean {
    const name = this.#match(/(?!NaN|Infinity)[A-Z]\w*/y)?.[0];
    if (name === undefined) return false;
    const error = ERROR_NAMES.find((each) => each === name);
    if (Object.hasOwn(ELEMENTS, name)) this.#object(this.#binary(name as BinaryType));
    else if (error !== undefined) this.#error({ kind: "error", name: error });
    else if (name === "Map" || name === "Set") this.#collection(name === "Map" ? "map" : "set");
    else if (name === "HostObject") this.#host();
    else if (BOXED_CLASSES.includes(name)) this.#object(this.#boxed(name));
    else this.#fail(`Unknown class ${name}; a string needs quotes`);
    return true;
  }

  #object(token: Start | Leaf): void {
    this.#ordinals++;
    this.#tokens.push(token);
  }

  #container(start: Start, item: () => void): void {
    if (++this.#depth > DEPTH_MAX) this.#fail(`Objects nest deeper than ${DEPTH_MAX} levels`);
    this.#object(start);
    this.#items(start.kind === "array" ? "]" : "}", item);
    this.#tokens.push(END);
    this.#depth--;
  }

  #items(closer: string, item: () => void): void {
    while (!this.#skip(closer)) {
      item();
      if (this.#skip(closer)) return;
      if (!this.#skip(",")) this.#fail(`Expected "," or "${closer}"`);
    }
  }

  #property(names: Set<string>, name: string): void {
    if (names.has(name)) this.#fail(`The property ${JSON.stringify(name)} exists already`);
    names.add(name);
    this.#tokens.push({ kind: "name", name });
    this.#value();
  }

  #name(): string {
    return this.#maybeName() ?? this.#fail('Expected a name and ":"');
  }

  #maybeName(): string | null {
    const start = this.#at;
    const name = this.#maybeString() ?? this.#match(/[\p{ID_Continue}$]+/uy)?.[0];
    if (name !== undefined && this.#skip(":")) return name;
    this.#at = start;
    return null;
  }

  #array(): void {
    const array: ArrayStart = { kind: "array", length: 0, isSparse: false };
    const names = new Set(["length"]);
    this.#container(array, () => {
      const name = this.#maybeName();
      if (name !== null && isArrayIndex(name)) this.#fail("An item has no name");
      if (name !== null) return this.#property(names, name);
      if (names.size > 1) this.#fail("Items come before properties");
      const holes = this.#match(/<([1-9]\d*) empty items?>/y)?.[1];
      array.length += Number(holes ?? 1);
      if (array.length > ARRAY_LENGTH_MAX) this.#fail("The array is too long");
      if (holes === undefined) return this.#value();
      array.isSparse = true;
      this.#tokens.push({ kind: "holes", count: Number(holes) });
    });
  }

  #collection(kind: "map" | "set"): void {
    this.#match(SIZE_ANNOTATION_PATTERN);
    this.#expect("{");
    this.#container({ kind }, () => {
      this.#value();
      if (kind === "set") return;
      this.#expect("=>");
      this.#value();
    });
  }

  #host(): void {
    this.#expect("{");
    let count = 0;
    this.#container({ kind: "host" }, () => {
      count++;
      this.#value();
    });
    if (count !== 1) this.#fail("A HostObject has one value");
  }

  #error(error: ErrorStart): void {
    this.#expect("{");
    const left = new Set(["message", "cause", "stack"]);
    this.#container(error, () => {
      const name = this.#name();
      if (!left.delete(name)) this.#fail("An error has only a message, a cause and a stack");
      if (name === "message" || name === "stack") error[name] = this.#string();
      else this.#value();
    });
  }

  #binary(type: BinaryType): Leaf {
    const [element, sizeBytes] = ELEMENTS[type];
    const view = new DataView(new ArrayBuffer(sizeBytes));
    const set = view[`set${element}`] as (at: 0, value: unknown, isLittleEndian: true) => void;
    const get: (at: 0, isLittleEndian: true) => unknown = view[`get${element}`];
    const bytes: number[] = [];
    this.#match(SIZE_ANNOTATION_PATTERN);
    this.#expect("[");
    this.#items("]", () => {
      const value = this.#primitive();
      const isOfType = typeof value === typeof get.call(view, 0, true);
      if (isOfType) set.call(view, 0, value, true);
      if (!isOfType || (get.call(view, 0, true) !== value && !element.startsWith("Float"))) {
        this.#fail(`Expected an element of ${type}`);
      }
      for (let at = 0; at < sizeBytes; at++) bytes.push(view.getUint8(at));
    });
    return { kind: "binary", type, bytes: Uint8Array.from(bytes) };
  }

  #boxed(name: string): Leaf {
    this.#expect("(");
    const value = this.#primitive();
    const type: string = typeof value;
    if (type !== name.toLowerCase()) this.#fail(`Expected a ${name.toLowerCase()}`);
    this.#expect(")");
    return { kind: "boxed", value: value! };
  }

  #maybeDate(): Leaf | null {
    if (this.#skip("Invalid Date")) return { kind: "date", timeMs: NaN };
    const [text, day = "", time] = this.#match(DATE_PATTERN) ?? [];
    if (text === undefined) return null;
    const timeMs = Date.parse(text);
    // `Date.parse` accepts 31 February, and reads a time without a zone as local. Both are rejected
    // here.
    const exists = !Number.isNaN(timeMs) && new Date(day).toISOString().startsWith(day);
    if (!exists || (time !== undefined && !/[Z+-]/.test(time))) {
      this.#fail("Expected a date such as 2026-01-31T12:00:00Z");
    }
    return { kind: "date", timeMs };
  }

  #maybeRegExp(): Leaf | null {
    let [, source, flags = ""] = this.#match(/\/((?:[^\\/\n]|\\.)+)\/([a-z]*)/y) ?? [];
    if (source === undefined) {
      if (!this.#skip("RegExp(")) return null;
      source = this.#string();
      this.#expect(",");
      flags = this.#string();
      this.#expect(")");
    }
    return { kind: "regexp", source, flags };
  }

  #primitive(): Primitive {
    const string = this.#maybeString();
    if (string !== null) return string;
    const word = this.#match(/(?:true|false|null|undefined)\b/y)?.[0];
    if (word !== undefined) return word === "undefined" ? undefined : JSON.parse(word);
    const digits = this.#match(/(-?\d+)n/y)?.[1];
    if (digits === undefined) {
      const literal = this.#match(NUMBER_PATTERN)?.[0] ?? this.#fail("Expected a value");
      if (isExactNumber(literal)) return Number(literal);
      this.#fail("The number would change: put it in quotes, or end an integer with n");
    }
    // A byte has fewer than three decimal digits.
    const value = digits.length > 3 * BIGINT_BYTES_MAX ? BIGINT_MAGNITUDE_LIMIT : BigInt(digits);
    if (value >= BIGINT_MAGNITUDE_LIMIT || -value >= BIGINT_MAGNITUDE_LIMIT) {
      this.#fail("A bigint has at most 8,192 bits");
    }
    return value;
  }

  #string(): string {
    return this.#maybeString() ?? this.#fail("Expected a string");
  }

  #maybeString(): string | null {
    const plain = this.#match(/'([^'\\\n]*)'/y)?.[1];
    if (plain !== undefined || this.#text[this.#at] !== '"') return plain ?? null;
    const start = this.#at;
    this.#at = endOfString(this.#text, start);
    try {
      return JSON.parse(this.#text.slice(start, this.#at));
    } catch {
      return this.#fail("The string does not end in its line, or has an unknown escape");
    }
  }

  #expect(text: string): void {
    if (!this.#skip(text)) this.#fail(`Expected "${text}"`);
  }

  #skip(text: string): boolean {
    const isNext = this.#text.startsWith(text, this.#skipSpace());
    if (isNext) this.#at += text.length;
    return isNext;
  }

  #match(sticky: RegExp): RegExpExecArray | null {
    sticky.lastIndex = this.#skipSpace();
    const match = sticky.exec(this.#text);
    if (match !== null) this.#at = sticky.lastIndex;
    return match;
  }

  #skipSpace(): number {
    while (this.#text.charCodeAt(this.#at) <= 0x20) this.#at++;
    return this.#errorPosition = this.#at;
  }

  #fail(reason: string): never {
    const lines = this.#text.slice(0, this.#errorPosition).split("\n");
    throw new SyntaxError(`${reason} (line ${lines.length}, column ${lines.at(-1)!.length + 1})`);
  }
}

function isArrayIndex(name: string): boolean {
  return /^(?:0|[1-9]\d*)$/.test(name) && Number(name) < ARRAY_LENGTH_MAX;
}

const ARRAY_LENGTH_MAX = 2 ** 32 - 1;
const BIGINT_MAGNITUDE_LIMIT = 1n << BigInt(8 * BIGINT_BYTES_MAX);
const BOXED_CLASSES = ["String", "Number", "BigInt", "Boolean"];
const SIZE_ANNOTATION_PATTERN = /\(\d+\)/y;
const NUMBER_PATTERN = /NaN|-?(?:Infinity|\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)/y;
const DATE_PATTERN = /((?:[+-]\d\d)?\d{4}-\d\d-\d\d)(T[\d:.]+(?:Z|[+-]\d\d:\d\d)?)?/y;
