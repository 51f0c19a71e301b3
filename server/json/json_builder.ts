// Builds the fields of a request from JSON tokens. Values for the store stay text, and so do
// numbers that a double cannot hold. Only a few parts of a request are outside of values, and the
// builder creates no more of them than a valid request has.

import { ApiError } from "@raftkv/core/api";
import { ExactNumber, RawJson } from "./raw_json.ts";
import type { JsonSink } from "./json_reader.ts";

/**
 * Most members and elements of one request outside of values: about twice as many as the largest
 * valid transaction has.
 */
export const REQUEST_PARTS_MAX = 4_096;

/** The name of members that hold a value for the store. */
const VALUE = "value";

/** An array or object that is not complete. */
interface Unfinished {
  readonly container: unknown[] | Record<string, unknown>;
  /** The name of the next member, if it is an object. */
  name: string;
}

/** Builds values from tokens. */
export class JsonBuilder implements JsonSink {
  /** The result, complete after the last token. */
  result: unknown;
  /** Objects that lack members because the request has too many. */
  truncated: Set<unknown> | undefined;
  readonly #text: string;
  readonly #unfinished: Unfinished[] = [];
  #partsLeft = REQUEST_PARTS_MAX;
  /** Whether the last array or object that began is within the limit. */
  #isKept = true;
  /** The start of a string that came in parts, and the parts so far. */
  #stringStart = NONE;
  #parts = "";

  /** Creates a builder for the tokens of a text. */
  constructor(text: string) {
    this.#text = text;
  }

  /** Whether the array or object that begins is a value for the store. */
  wantsText(): boolean {
    this.#isKept = this.#isWithinLimit();
    return this.#isKept && this.#isValue;
  }

  /** Such an array or object. */
  onText(json: RawJson): void {
    this.#put(json);
  }

  /** Any other array or object begins. */
  onOpen(isList: boolean): void {
    const container = isList ? [] : {};
    if (this.#isKept) this.#put(container);
    this.#unfinished.push({ container, name: "" });
  }

  /** The innermost array or object ends. */
  onClose(): void {
    this.#unfinished.pop();
  }

  /** A part of a string or name. */
  onPart(start: number, end: number): void {
    if (this.#stringStart === NONE) this.#stringStart = start;
    this.#parts += this.#decode(start, end);
  }

  /** The name of a member. */
  onName(start: number, end: number): void {
    const top = this.#unfinished.at(-1);
    if (top !== undefined) top.name = this.#stringTo(start, end);
  }

  /** A string. */
  onString(start: number, end: number): void {
    const from = this.#stringStart === NONE ? start : this.#stringStart;
    const text = this.#stringTo(start, end);
    if (!this.#isWithinLimit()) return;
    // Half a surrogate pair is valid JSON but not UTF-8: it is stored as the escape that the client
    // wrote.
    const isExact = !this.#isValue || text.isWellFormed();
    this.#put(isExact ? text : new RawJson(this.#text.slice(from - 1, end + 1), 0));
  }

  /** A number. */
  onNumber(start: number, end: number): void {
    if (!this.#isWithinLimit()) return;
    const source = this.#text.slice(start, end);
    const number = Number(source);
    const isExact = this.#isValue
      ? String(number) === source
      : Number.isSafeInteger(number) || (Number.isFinite(number) && !Number.isInteger(number));
    this.#put(isExact ? number : new ExactNumber(source));
  }

  /** A literal. */
  onLiteral(value: boolean | null): void {
    if (this.#isWithinLimit()) this.#put(value);
  }

  /** Whether the next token belongs to a value for the store. */
  get #isValue(): boolean {
    const top = this.#unfinished.at(-1);
    return top !== undefined && top.name === VALUE;
  }

  /** Returns the string or name whose last part ends at `end`. */
  #stringTo(start: number, end: number): string {
    const last = this.#decode(start, end);
    const whole = this.#parts === "" ? last : this.#parts + last;
    this.#parts = "";
    this.#stringStart = NONE;
    return whole;
  }

  #decode(start: number, end: number): string {
    const inside = this.#text.slice(start, end);
    return inside.includes("\\") ? JSON.parse(`"${inside}"`) : inside;
  }

  /**
   * Counts one more member or element, and returns whether to build it.
   *
   * @throws {ApiError} `invalid_body` if the outermost array has more elements than that
   */
  #isWithinLimit(): boolean {
    const outermost = this.#unfinished.at(0);
    const inner = this.#unfinished.at(1);
    if (outermost === undefined) return true;
    if (inner === undefined && Array.isArray(outermost.container)) {
      if (outermost.container.length === REQUEST_PARTS_MAX) {
        const message = `The body is a list of more than ${REQUEST_PARTS_MAX} elements.`;
        throw new ApiError("invalid_body", message);
      }
      // Each of its elements is a request of its own.
      this.#partsLeft = REQUEST_PARTS_MAX;
      return true;
    }
    if (this.#partsLeft > 0) {
      this.#partsLeft--;
      return true;
    }
    this.truncated ??= new Set();
    this.truncated.add(Array.isArray(outermost.container) ? inner?.container : outermost.container);
    return false;
  }

  /** Adds a value to the innermost array or object. */
  #put(value: unknown): void {
    const top = this.#unfinished.at(-1);
    if (top === undefined) {
      this.result = value;
      return;
    }
    const { container, name } = top;
    if (Array.isArray(container)) container.push(value);
    // This name would otherwise set the prototype.
    else if (name !== "__proto__") container[name] = value;
    else Object.defineProperty(container, name, { value, enumerable: true, configurable: true });
  }
}

/** The start of no string. */
const NONE = -1;
