// Validates an array or object without splitting it into tokens. A value for the store stays text.

import {
  ARRAY_STATES,
  kindOfState,
  LOWEST_PARSER_STATE,
  OBJECT_STATES,
  PARSER_ACTION,
  TRANSITIONS,
} from "./json_grammar.ts";
import { RawJson } from "./raw_json.ts";
import { stringContentEnd } from "./tokenizer.ts";

/** The result of validating one more part of the text. */
type ValidationResult = "complete" | "incomplete" | "invalid" | "too deep";

/**
 * The maximum number of characters that go through the transition table in one run. After each run the
 * validator checks whether it is inside a string, which `stringContentEnd` skips faster than the table.
 */
const TABLE_SCAN_CHARACTERS_MAX = 2_048;
const FIRST_TABLE_SCAN_CHARACTERS = 32;

/**
 * Scratch buffer for the UTF-8 bytes of one run. Reading the characters from the string instead
 * would take as long as all the rest of the validation.
 */
const utf8Scratch = new Uint8Array(3 * TABLE_SCAN_CHARACTERS_MAX);
const encoder = new TextEncoder();

/** Validates one array or object, in slices. */
export class JsonValidator {
  /** The next position to read. If the text is invalid, it is where the error begins. */
  at: number;
  readonly #text: string;
  readonly #start: number;
  readonly #depthMax: number;
  /** For each open array or object, the parser state that follows one of its values. */
  readonly #open: number[] = [];
  #state = ARRAY_STATES.first;
  #depth = 0;
  #isCompact = true;

  /** Creates a validator for the array or object whose opening bracket is at `start`. */
  constructor(text: string, { start, depthMax }: { start: number; depthMax: number }) {
    this.#text = text;
    this.at = this.#start = start;
    this.#depthMax = depthMax;
  }

  /** The array or object, once it is complete. */
  get result(): RawJson {
    const source = this.#text.slice(this.#start, this.at);
    return new RawJson(source, this.#depth, { isCompact: this.#isCompact });
  }

  /** Reads to a position, or to the end of an escape that crosses it. */
  read(position: number): ValidationResult {
    const text = this.#text;
    const until = Math.min(position, text.length);
    // A text may have thousands of short values, so runs start short and grow with what has been read.
    while (this.at < until) {
      const units = Math.min(
        FIRST_TABLE_SCAN_CHARACTERS + 2 * (this.at - this.#start),
        TABLE_SCAN_CHARACTERS_MAX,
      );
      const result = this.#run(Math.min(this.at + units, until));
      if (result !== "incomplete") return result;
      if (kindOfState(this.#state) === "string") {
        this.at = stringContentEnd(text, { from: this.at, until });
      }
    }
    return this.at < text.length ? "incomplete" : this.#refuse(this.#state, this.at);
  }

  #run(until: number): ValidationResult {
    const { written } = encoder.encodeInto(this.#text.slice(this.at, until), utf8Scratch);
    // Local copies, since the loop would otherwise load and check each import at every use.
    const { close, skipSpace, endNumber, refuse, openArray } = PARSER_ACTION;
    const [table, firstState, open] = [TRANSITIONS, LOWEST_PARSER_STATE, this.#open];
    let state = this.#state;
    for (let at = 0; at < written; at++) {
      const next = table[state + utf8Scratch[at]!]!;
      // A predicted branch lets the processor read on inside a string, without waiting for `next`.
      if (next === state) continue;
      if (next >= firstState) {
        state = next;
      } else if (next === close && open.length === 1) {
        this.at += utf16LengthOf(utf8Scratch, at + 1);
        return "complete";
      } else if (next === close) {
        open.pop();
        state = open[open.length - 1]!;
      } else if (next === skipSpace || next === endNumber) {
        this.#isCompact = false;
        if (next === endNumber) state = open[open.length - 1]!;
      } else if (next === refuse) {
        return this.#refuse(state, this.at + utf16LengthOf(utf8Scratch, at));
      } else {
        if (open.length === this.#depthMax) return "too deep";
        const { first, afterValue } = next === openArray ? ARRAY_STATES : OBJECT_STATES;
        this.#depth = Math.max(this.#depth, open.push(afterValue));
        state = first;
      }
    }
    this.at = until;
    this.#state = state;
    return "incomplete";
  }

  /**
   * Reports invalid JSON at `at`. If that is inside an escape, number or literal, `this.at` is set
   * to its start.
   */
  #refuse(state: number, at: number): "invalid" {
    const kind = kindOfState(state);
    this.at = kind === "escape" ? this.#text.lastIndexOf("\\", at - 1) : at;
    while (kind === "word" && isNumberOrLiteralCharacter(this.#text.charCodeAt(this.at - 1))) {
      this.at--;
    }
    return "invalid";
  }
}

/** Returns how many UTF-16 code units the first `sizeBytes` bytes of some UTF-8 decode to. */
function utf16LengthOf(utf8: Uint8Array, sizeBytes: number): number {
  let units = 0;
  for (let at = 0; at < sizeBytes; at++) {
    const byte = utf8[at]!;
    if ((byte & 0xc0) !== 0x80) units += byte < 0xf0 ? 1 : 2;
  }
  return units;
}

/**
 * Whether a character continues a number or literal when scanning backwards: it is not white space,
 * `,`, `:` or `[`, which may precede a value.
 */
function isNumberOrLiteralCharacter(code: number): boolean {
  return code > SPACE && code !== COMMA && code !== COLON && code !== OPEN_BRACKET;
}

const SPACE = 0x20;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
