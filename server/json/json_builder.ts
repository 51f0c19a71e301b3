// Builds the fields of a request from JSON tokens. Arrays and objects that are values for the store
// are kept as text, and so are numbers that a double cannot hold. A valid request has few members
// and elements outside of such values, and the builder limits how many it creates.

import { ApiError } from "@raftkv/core/api";
import { ExactNumber, RawJson } from "./raw_json.ts";
import type { JsonSink } from "./json_reader.ts";

/**
 * The maximum number of object members and array elements in one request, not counting those inside
 * stored values. It is about twice what the largest valid transaction has.
 */
export const REQUEST_JSON_ITEMS_MAX = 4_096;

/** A JSON member with this name holds a value for the store. */
const STORED_VALUE_FIELD = "value";

/** An array or object whose closing bracket has not been read yet. */
interface OpenContainer {
  readonly container: unknown[] | Record<string, unknown>;
  /** If the container is an object: the name of the member whose value comes next. */
  name: string;
}

/** Builds JavaScript values from the tokens that a `JsonReader` reports. */
export class JsonBuilder implements JsonSink {
  /** The result, complete after the last token. */
  result: unknown;
  /** The requests from which members were dropped because they exceed `REQUEST_JSON_ITEMS_MAX`. */
  truncated: Set<unknown> | undefined;
  readonly #text: string;
  readonly #unfinished: OpenContainer[] = [];
  #partsLeft = REQUEST_JSON_ITEMS_MAX;
  /** Whether the array or object that began last is within `REQUEST_JSON_ITEMS_MAX`, and so is kept. */
  #isKept = true;
  /** Where a string that arrives in several parts begins in the text, and its decoded parts so far. */
  #stringStart = NO_STRING_START;
  #parts = "";

  constructor(text: string) {
    this.#text = text;
  }

  /** Whether the array or object that begins here is a value for the store, which is kept as text. */
  wantsText(): boolean {
    this.#isKept = this.#isWithinLimit();
    return this.#isKept && this.#isValue;
  }

  /** Receives an array or object that `wantsText` has asked for as text. */
  onText(json: RawJson): void {
    this.#put(json);
  }

  /** Begins an array or object that is not kept as text. */
  onOpen(isList: boolean): void {
    const container = isList ? [] : {};
    if (this.#isKept) this.#put(container);
    this.#unfinished.push({ container, name: "" });
  }

  onClose(): void {
    this.#unfinished.pop();
  }

  /** Receives a part of a string or member name that continues. */
  onPart(start: number, end: number): void {
    if (this.#stringStart === NO_STRING_START) this.#stringStart = start;
    this.#parts += this.#decode(start, end);
  }

  onName(start: number, end: number): void {
    const top = this.#unfinished.at(-1);
    if (top !== undefined) top.name = this.#stringTo(start, end);
  }

  onString(start: number, end: number): void {
    const from = this.#stringStart === NO_STRING_START ? start : this.#stringStart;
    const text = this.#stringTo(start, end);
    if (!this.#isWithinLimit()) return;
    // Half a surrogate pair is valid JSON but not UTF-8: it is stored as the escape that the client
    // wrote.
    const isExact = !this.#isValue || text.isWellFormed();
    this.#put(isExact ? text : new RawJson(this.#text.slice(from - 1, end + 1), 0));
  }

  onNumber(start: number, end: number): void {
    if (!this.#isWithinLimit()) return;
    const source = this.#text.slice(start, end);
    const number = Number(source);
    const isExact = this.#isValue
      ? String(number) === source
      : Number.isSafeInteger(number) || (Number.isFinite(number) && !Number.isInteger(number));
    this.#put(isExact ? number : new ExactNumber(source));
  }

  onLiteral(value: boolean | null): void {
    if (this.#isWithinLimit()) this.#put(value);
  }

  /** Whether the next token belongs to a value for the store. */
  get #isValue(): boolean {
    const top = this.#unfinished.at(-1);
    return top !== undefined && top.name === STORED_VALUE_FIELD;
  }

  /** Decodes the last part of a string or member name, and returns it joined with the earlier parts. */
  #stringTo(start: number, end: number): string {
    const last = this.#decode(start, end);
    const whole = this.#parts === "" ? last : this.#parts + last;
    this.#parts = "";
    this.#stringStart = NO_STRING_START;
    return whole;
  }

  #decode(start: number, end: number): string {
    const inside = this.#text.slice(start, end);
    return inside.includes("\\") ? JSON.parse(`"${inside}"`) : inside;
  }

  /**
   * Counts one more member or element, and returns whether it is within `REQUEST_JSON_ITEMS_MAX` and so
   * is built.
   *
   * @throws {ApiError} `invalid_body` if the outermost array has more than `REQUEST_JSON_ITEMS_MAX` elements
   */
  #isWithinLimit(): boolean {
    const outermost = this.#unfinished.at(0);
    const inner = this.#unfinished.at(1);
    if (outermost === undefined) return true;
    if (inner === undefined && Array.isArray(outermost.container)) {
      if (outermost.container.length === REQUEST_JSON_ITEMS_MAX) {
        const message = `The body is a list of more than ${REQUEST_JSON_ITEMS_MAX} elements.`;
        throw new ApiError("invalid_body", message);
      }
      // Each element of an outermost array is a separate request, with its own limit.
      this.#partsLeft = REQUEST_JSON_ITEMS_MAX;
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
    // Assigning to `__proto__` would set the prototype.
    else if (name !== "__proto__") container[name] = value;
    else Object.defineProperty(container, name, { value, enumerable: true, configurable: true });
  }
}

/** The value of `#stringStart` while no string is in progress. */
const NO_STRING_START = -1;
