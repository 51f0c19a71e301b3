// Parses JSON incrementally, in slices of limited size, so that even the largest body delays other
// requests by no more than the time of one slice.

import { ApiError, type FailureCode } from "@raftkv/core/api";
import { JsonBuilder, REQUEST_JSON_ITEMS_MAX } from "./json_builder.ts";
import { JsonReader } from "./json_reader.ts";

/** The number of characters that are parsed in one slice, which takes two milliseconds at most. */
export const PARSE_SLICE_CHARACTERS = 131_072;

/** The members of a parsed JSON object. */
export type JsonFields = Record<string, unknown>;

/** A JSON text that is parsed incrementally, one slice per call of `readSlice`. */
export class IncrementalJsonParser {
  readonly #builder: JsonBuilder;
  readonly #reader: JsonReader;

  constructor(text: string) {
    this.#builder = new JsonBuilder(text);
    this.#reader = new JsonReader(text, this.#builder);
  }

  /**
   * Parses the next `PARSE_SLICE_CHARACTERS` characters.
   *
   * @returns Whether the end of the text was reached.
   * @throws {ApiError} `invalid_json`, or `invalid_body` if it nests too deep
   */
  readSlice(): boolean {
    return this.#reader.read(PARSE_SLICE_CHARACTERS);
  }

  /** The result, complete after the last slice. */
  get result(): unknown {
    return this.#builder.result;
  }

  /**
   * Throws if the parser has dropped members of a request because it exceeds `REQUEST_JSON_ITEMS_MAX`.
   *
   * @param request The parsed result, or one of its elements.
   * @param failures The failure codes that the requested operation can have.
   * @throws {ApiError} `too_many_operations` if `failures` includes it, else `invalid_body`
   */
  checkComplete(request: unknown, failures: readonly FailureCode[]): void {
    if (!this.#builder.truncated?.has(request)) return;
    if (failures.includes("too_many_operations")) throw new ApiError("too_many_operations");
    const reason = `The body has more than ${REQUEST_JSON_ITEMS_MAX} fields and elements.`;
    throw new ApiError("invalid_body", reason);
  }
}

/**
 * Returns a parsed JSON value as an object of fields.
 *
 * @throws {ApiError} `invalid_body` if the value is not an object
 */
export function requireJsonObject(value: unknown): JsonFields {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return value as JsonFields;
  }
  throw new ApiError("invalid_body", "The body is not an object.");
}
