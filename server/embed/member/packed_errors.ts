// Errors on their way from the member's thread to the app's. A structured clone would lose their class,
// their name and their other fields.

import { ApiError } from "@raftkv/core/api";
import * as nodeErrors from "@raftkv/server/errors";

/** The classes that an error keeps. Each thread has its own copy of them. */
const CLASSES: ReadonlyMap<string, { readonly prototype: Error }> = new Map(
  Object.entries({
    ...Deno.errors,
    ...nodeErrors,
    ApiError,
    RangeError,
    SyntaxError,
    TypeError,
    Error,
  }),
);

/** An error as plain data. */
export interface PackedError {
  /** The name of its nearest class among `CLASSES`. */
  readonly className: string;
  readonly message: string;
  readonly stack?: string | undefined;
  readonly cause?: PackedError;
  /** Its name, and its other fields that hold plain data. */
  readonly fields?: Readonly<Record<string, unknown>>;
}

/** Returns an error as plain data, with its causes. */
export function packError(thrown: unknown, causesMax = 4): PackedError {
  if (!(thrown instanceof Error)) return { className: "Error", message: String(thrown) };
  const { name, message, stack, cause } = thrown;
  const own = Object.entries(thrown).filter(([key, value]) =>
    key !== "cause" && isCloneable(value)
  );
  const causes = cause === undefined || causesMax === 0
    ? {}
    : { cause: packError(cause, causesMax - 1) };
  const fields = { ...Object.fromEntries(own), name };
  return { className: classNameOf(thrown), message, stack, fields, ...causes };
}

/** Rebuilds an error that `packError` has sent from the member's thread. */
export function unpackError({ className, message, stack, cause, fields }: PackedError): Error {
  const error = new Error(message, cause && { cause: unpackError(cause) });
  if (stack !== undefined) error.stack = stack;
  return Object.setPrototypeOf(Object.assign(error, fields), CLASSES.get(className)!.prototype);
}

function classNameOf(error: object): string {
  const prototype = Object.getPrototypeOf(error);
  const [name] = CLASSES.entries().find(([, each]) => each.prototype === prototype) ?? [];
  return name ?? classNameOf(prototype);
}

function isCloneable(value: unknown): boolean {
  try {
    structuredClone(value);
    return true;
  } catch {
    return false;
  }
}
