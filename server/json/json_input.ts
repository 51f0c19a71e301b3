// Parses JSON in slices, so that the largest body delays other requests by no more than one slice
// takes.

import { ApiError, type FailureCode } from "@raftkv/core/api";
import { JsonBuilder, REQUEST_PARTS_MAX } from "./json_builder.ts";
import { JsonReader } from "./json_reader.ts";

/** The characters of a slice: two milliseconds at most. */
export const SLICE_UNITS = 131_072;

/** The fields of an object. */
export type JsonFields = Record<string, unknown>;

/** A text that is being parsed. */
export class JsonInput {
  readonly #builder: JsonBuilder;
  readonly #reader: JsonReader;

  /** Creates the parser of a text. */
  constructor(text: string) {
    this.#builder = new JsonBuilder(text);
    this.#reader = new JsonReader(text, this.#builder);
  }

  /**
   * Parses one slice.
   *
   * @returns Whether it was the last.
   * @throws {ApiError} `invalid_json`, or `invalid_body` if it nests too deep
   */
  readSlice(): boolean {
    return this.#reader.read(SLICE_UNITS);
  }

  /** The result, complete after the last slice. */
  get result(): unknown {
    return this.#builder.result;
  }

  /**
   * Checks that a request is complete: the parser skips members beyond the limit.
   *
   * @param request The result, or one of its elements.
   * @param failures How what is asked for can fail.
   * @throws {ApiError} `too_many_operations` if that is one of them, else `invalid_body`
   */
  checkComplete(request: unknown, failures: readonly FailureCode[]): void {
    if (!this.#builder.truncated?.has(request)) return;
    if (failures.includes("too_many_operations")) throw new ApiError("too_many_operations");
    const reason = `The body has more than ${REQUEST_PARTS_MAX} fields and elements.`;
    throw new ApiError("invalid_body", reason);
  }
}

/**
 * Returns the fields of an object.
 *
 * @throws {ApiError} `invalid_body` if it is none
 */
export function fieldsOf(value: unknown): JsonFields {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return value as JsonFields;
  }
  throw new ApiError("invalid_body", "The body is not an object.");
}
