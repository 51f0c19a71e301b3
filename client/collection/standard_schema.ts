// The common interface of validators such as zod, valibot and arktype: Standard Schema, version 1
// (https://standardschema.dev).

import { brand } from "../brand.ts";
import { isErrorLike } from "../kv_error.ts";

/** A validator that takes `Input` and returns `Output`. */
export interface StandardSchema<Input = unknown, Output = Input> {
  /** The properties that Standard Schema requires of a validator. */
  readonly "~standard": {
    /** The version of the Standard Schema interface. */
    readonly version: 1;
    /** The name of the library that made the validator, such as `zod`. */
    readonly vendor: string;
    /** Checks a value. */
    readonly validate: (
      value: unknown,
    ) => StandardResult<Output> | Promise<StandardResult<Output>>;
    /** Used only by the type checker. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The result of a validator. */
export type StandardResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly StandardIssue[] };

/** One problem that a validator found in a value. */
export interface StandardIssue {
  /** The description of the problem. */
  readonly message: string;
  /** The path to the invalid part of the value. */
  readonly path?:
    | readonly (PropertyKey | { readonly key: PropertyKey })[]
    | undefined;
}

/** The error for a value that does not match its schema. */
export class SchemaError extends Error {
  /** Always `SchemaError`. */
  override readonly name = "SchemaError";
  /** The key of the value. A collection names it without its prefix. */
  readonly key: string;
  /** All problems that the validator found in the value. */
  readonly issues: readonly StandardIssue[];

  static {
    brand(this, "SchemaError");
  }

  /** Creates the error. Its message names the key and the first issue. */
  constructor(key: string, issues: readonly StandardIssue[]) {
    const [first] = issues;
    super(`Cannot use the value of "${key}": ${first?.message ?? "It does not match its schema"}`);
    this.key = key;
    this.issues = issues;
  }
}

/**
 * Validates a value, and returns the schema's output for it.
 *
 * @throws {SchemaError} if it does not match
 */
export async function validated<Output>(
  schema: StandardSchema<unknown, Output>,
  { key, value }: { readonly key: string; readonly value: unknown },
): Promise<Output> {
  return unwrapValidationResult(key, await schema["~standard"].validate(value));
}

/**
 * Returns the value in the result of a validation.
 *
 * @throws {SchemaError} if the result has issues
 */
export function unwrapValidationResult<Output>(
  key: string,
  result: StandardResult<Output>,
): Output {
  if (result.issues !== undefined) throw new SchemaError(key, result.issues);
  return result.value;
}

/** Wraps an exception that a validator threw for a key's value in a `SchemaError`. */
export function schemaErrorFromException(key: string, cause: unknown): SchemaError {
  const message = isErrorLike(cause) ? cause.message : "The validator threw";
  return Object.assign(new SchemaError(key, [{ message }]), { cause });
}
