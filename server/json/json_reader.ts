// Splits JSON into tokens, in slices, and validates it (RFC 8259). Neither the call stack nor the
// memory that it needs grows with the text.

import { ApiError } from "@raftkv/core/api";
import { JsonValidator } from "./json_validator.ts";
import type { RawJson } from "./raw_json.ts";
import { NO_NUMBER, numberEnd, skipWhitespace, stringContentEnd } from "./tokenizer.ts";

/** The maximum nesting depth of arrays and objects in a body. */
export const BODY_DEPTH_MAX = 200;

/** Receives tokens in order, by their positions in the text. */
export interface JsonSink {
  /** Whether the sink wants the array or object that begins here as one text instead of as tokens. */
  wantsText?(): boolean;
  /** Receives an array or object that `wantsText` has asked for as text. */
  onText?(json: RawJson): void;
  /** An array or object begins. */
  onOpen(isList: boolean, start: number): void;
  /** The innermost array or object ends before `end`. */
  onClose(end: number): void;
  /**
   * Receives a part of a string or member name that continues in the next slice. No escape is split.
   */
  onPart(start: number, end: number): void;
  /** Receives the name of the next member, or its last part, without quotes. */
  onName(start: number, end: number): void;
  /** Receives a string, or its last part, without quotes. */
  onString(start: number, end: number): void;
  onNumber(start: number, end: number): void;
  /** `true`, `false` or `null`. */
  onLiteral(value: boolean | null): void;
}

/** The tokens that may come next. */
type ExpectedToken =
  | "value"
  | "valueOrEnd"
  | "name"
  | "nameOrEnd"
  | "colon"
  | "commaOrEnd"
  | "nothing"
  | "restOfString"
  | "restOfName";

/** Tokenizes one JSON text incrementally, and passes the tokens to a `JsonSink`. */
export class JsonReader {
  readonly #text: string;
  readonly #sink: JsonSink;
  /** The stack of open containers: true for an array, and false for an object. */
  readonly #open: boolean[] = [];
  #at = 0;
  /** The position in the text at which the current call of `read` stops. */
  #until = 0;
  #expected: ExpectedToken = "value";
  /** Reads the array or object that the sink wants as text; null outside of one. */
  #validator: JsonValidator | null = null;

  constructor(text: string, sink: JsonSink) {
    this.#text = text;
    this.#sink = sink;
  }

  /**
   * Reads `units` characters, and then to the end of a number or literal.
   *
   * @returns Whether the end was reached.
   * @throws {ApiError} `invalid_json`, or `invalid_body` if it nests too deep
   */
  read(units: number): boolean {
    this.#until = this.#at + units;
    while (this.#at < this.#until) {
      if (this.#validator !== null) {
        this.#validate(this.#validator);
        continue;
      }
      if (this.#expected === "restOfString" || this.#expected === "restOfName") {
        this.#readStringContent(this.#expected === "restOfName");
        continue;
      }
      const until = Math.min(this.#until, this.#text.length);
      this.#at = skipWhitespace(this.#text, { from: this.#at, until });
      if (this.#at === this.#until) break;
      if (this.#at === this.#text.length && this.#expected === "nothing") return true;
      this.#onToken(this.#text.charCodeAt(this.#at));
    }
    return this.#at >= this.#text.length && this.#expected === "nothing";
  }

  #onToken(code: number): void {
    switch (this.#expected) {
      case "value":
        return this.#onValue(code);
      case "valueOrEnd":
        return code === CLOSE_BRACKET ? this.#close() : this.#onValue(code);
      case "name":
        return this.#onName(code);
      case "nameOrEnd":
        return code === CLOSE_BRACE ? this.#close() : this.#onName(code);
      case "colon":
        if (code !== COLON) return this.#fail();
        this.#at++;
        this.#expected = "value";
        return;
      case "commaOrEnd":
        return this.#onCommaOrEnd(code);
      default:
        return this.#fail();
    }
  }

  #onValue(code: number): void {
    switch (code) {
      case OPEN_BRACE:
        return this.#begin(false);
      case OPEN_BRACKET:
        return this.#begin(true);
      case QUOTE:
        this.#at++;
        return this.#readStringContent(false);
      case LOWER_T:
        return this.#onLiteral("true", true);
      case LOWER_F:
        return this.#onLiteral("false", false);
      case LOWER_N:
        return this.#onLiteral("null", null);
      default:
        return this.#onNumber();
    }
  }

  #onNumber(): void {
    const start = this.#at;
    const end = numberEnd(this.#text, start);
    if (end === NO_NUMBER) return this.#fail();
    this.#at = end;
    this.#sink.onNumber(start, end);
    this.#afterValue();
  }

  /** Reads a string or name after its first quote, to the last quote or the end of the slice. */
  #readStringContent(isName: boolean): void {
    const start = this.#at;
    this.#at = stringContentEnd(this.#text, { from: start, until: this.#until });
    const end = this.#at;
    if (this.#text.charCodeAt(end) !== QUOTE) {
      if (end < this.#until) return this.#fail();
      this.#sink.onPart(start, end);
      this.#expected = isName ? "restOfName" : "restOfString";
      return;
    }
    this.#at++;
    if (isName) {
      this.#sink.onName(start, end);
      this.#expected = "colon";
    } else {
      this.#sink.onString(start, end);
      this.#afterValue();
    }
  }

  #begin(isList: boolean): void {
    const depthMax = BODY_DEPTH_MAX - this.#open.length;
    if (depthMax === 0) throw nestingTooDeepError();
    if (this.#sink.wantsText?.()) {
      this.#validator = new JsonValidator(this.#text, { start: this.#at, depthMax });
      return;
    }
    this.#open.push(isList);
    this.#sink.onOpen(isList, this.#at++);
    this.#expected = isList ? "valueOrEnd" : "nameOrEnd";
  }

  #validate(validator: JsonValidator): void {
    const result = validator.read(this.#until);
    this.#at = validator.at;
    if (result === "incomplete") return;
    if (result === "invalid") return this.#fail();
    if (result === "too deep") throw nestingTooDeepError();
    this.#validator = null;
    this.#sink.onText?.(validator.result);
    this.#afterValue();
  }

  #close(): void {
    this.#open.pop();
    this.#sink.onClose(++this.#at);
    this.#afterValue();
  }

  #onName(code: number): void {
    if (code !== QUOTE) return this.#fail();
    this.#at++;
    this.#readStringContent(true);
  }

  #onLiteral(word: string, value: boolean | null): void {
    if (!this.#text.startsWith(word, this.#at)) return this.#fail();
    this.#at += word.length;
    this.#sink.onLiteral(value);
    this.#afterValue();
  }

  #onCommaOrEnd(code: number): void {
    const isList = this.#open.at(-1) === true;
    if (code === (isList ? CLOSE_BRACKET : CLOSE_BRACE)) return this.#close();
    if (code !== COMMA) return this.#fail();
    this.#at++;
    this.#expected = isList ? "value" : "name";
  }

  #afterValue(): void {
    this.#expected = this.#open.length === 0 ? "nothing" : "commaOrEnd";
  }

  #fail(): never {
    const place = this.#at < this.#text.length ? `at character ${this.#at + 1}` : "at its end";
    const hint = SHELL_STRIPPED_QUOTES_PATTERN.test(this.#text)
      ? " A shell may have removed its double quotes."
      : "";
    throw new ApiError("invalid_json", `The body is not valid JSON ${place}.${hint}`);
  }
}

/** Matches the start of `'{"name": 1}'` after cmd or PowerShell 5 has stripped its double quotes. */
const SHELL_STRIPPED_QUOTES_PATTERN = /^'?\{ ?\w{1,64}:/;

function nestingTooDeepError(): ApiError {
  return new ApiError("invalid_body", `The body nests deeper than ${BODY_DEPTH_MAX} levels.`);
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const LOWER_F = 0x66;
const LOWER_N = 0x6e;
const LOWER_T = 0x74;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
