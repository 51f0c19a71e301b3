// The common interface of validators such as zod, valibot and arktype: Standard Schema, version 1
// (https://standardschema.dev).

import { brand } from "../brand.ts";
import { isError } from "../kv_error.ts";

/** A validator that takes `Input` and returns `Output`. */
export interface StandardSchema<Input = unknown, Output = Input> {
  /** The properties that the interface requires. */
  readonly "~standard": {
    /** The version of the interface. */
    readonly version: 1;
    /** The library of the validator. */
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

/** A problem of a value. */
export interface StandardIssue {
  /** The description of the problem. */
  readonly message: string;
  /** The path to it within the value. */
  readonly path?:
    | readonly (PropertyKey | { readonly key: PropertyKey })[]
    | undefined;
}

/** A value that does not match its schema. */
export class SchemaError extends Error {
  /** Always `SchemaError`. */
  override readonly name = "SchemaError";
  /** The key of the value. A collection names it without its prefix. */
  readonly key: string;
  /** All problems of the value. */
  readonly issues: readonly StandardIssue[];

  static {
    brand(this, "SchemaError");
  }

  /** Creates the error. */
  constructor(key: string, issues: readonly StandardIssue[]) {
    const [first] = issues;
    super(`Cannot use the value of "${key}": ${first?.message ?? "It does not match its schema"}`);
    this.key = key;
    this.issues = issues;
  }
}

/**
 * Returns a value as its schema returns it.
 *
 * @throws {SchemaError} if it does not match
 */
export async function validated<Output>(
  schema: StandardSchema<unknown, Output>,
  { key, value }: { readonly key: string; readonly value: unknown },
): Promise<Output> {
  return outputOf(key, await schema["~standard"].validate(value));
}

/**
 * Returns the value in the result of a validation.
 *
 * @throws {SchemaError} if the result has issues
 */
export function outputOf<Output>(key: string, result: StandardResult<Output>): Output {
  if (result.issues !== undefined) throw new SchemaError(key, result.issues);
  return result.value;
}

/** Returns the error for a value at which a validator has thrown. */
export function schemaErrorOf(key: string, cause: unknown): SchemaError {
  const message = isError(cause) ? cause.message : "The validator threw";
  return Object.assign(new SchemaError(key, [{ message }]), { cause });
}
