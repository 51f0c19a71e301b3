// A value of Deno KV as a sequence of tokens. V8's format, JSON and the notation for people are each
// read into tokens or written from them. No object of the value is ever created.

/** A value that is no object. */
export type Primitive = string | number | bigint | boolean | null | undefined;

/** A token. */
export type Token =
  | Primitive
  | Start
  | Leaf
  | { readonly kind: "end" }
  /** The name of the property whose value follows. */
  | { readonly kind: "name"; readonly name: string }
  /** Missing items of an array. */
  | { readonly kind: "holes"; readonly count: number }
  /** An object that occurred before. `ordinal` counts the starts and leaves from 0. */
  | { readonly kind: "reference"; readonly ordinal: number };

/**
 * The start of an object, whose content follows up to its `end`. A map has keys and values in turn,
 * and an object of the runtime (`host`) has one value that describes it.
 */
export type Start = { readonly kind: "object" | "map" | "set" | "host" } | ArrayStart | ErrorStart;

/** The start of an array. Its items and holes come before its properties. */
export interface ArrayStart {
  /** The kind of token. */
  readonly kind: "array";
  /** The number of its items and holes. */
  length: number;
  /** Whether it may have holes. */
  isSparse: boolean;
}

/** The start of an error. Its content is its cause, if any. `stack` is known only at its end. */
export interface ErrorStart {
  /** The kind of token. */
  readonly kind: "error";
  /** Its class. */
  name: ErrorName;
  /** Its message, if it has one. */
  message?: string;
  /** Its stack, if it has one. */
  stack?: string;
}

/** An object without content. */
export type Leaf =
  | { readonly kind: "date"; readonly timeMs: number }
  | { readonly kind: "regexp"; readonly source: string; readonly flags: string }
  | { readonly kind: "boxed"; readonly value: NonNullable<Primitive> }
  /** A buffer, or the part of one that a view shows. */
  | { readonly kind: "binary"; readonly type: BinaryType; readonly bytes: Uint8Array };

/** The end of an object. */
export const END: Token = { kind: "end" };

/** The deepest nesting of objects. */
export const DEPTH_MAX = 1_000;

/** The classes of errors. */
export const ERROR_NAMES = [
  "Error",
  "EvalError",
  "RangeError",
  "ReferenceError",
  "SyntaxError",
  "TypeError",
  "URIError",
] as const;

/** The class of an error. */
export type ErrorName = typeof ERROR_NAMES[number];

/** The classes of binary data, each with the type of its elements in `DataView` and their size. */
export const ELEMENTS = {
  ArrayBuffer: ["Uint8", 1],
  Buffer: ["Uint8", 1],
  DataView: ["Uint8", 1],
  Int8Array: ["Int8", 1],
  Uint8Array: ["Uint8", 1],
  Uint8ClampedArray: ["Uint8", 1],
  Int16Array: ["Int16", 2],
  Uint16Array: ["Uint16", 2],
  Int32Array: ["Int32", 4],
  Uint32Array: ["Uint32", 4],
  Float16Array: ["Float16", 2],
  Float32Array: ["Float32", 4],
  Float64Array: ["Float64", 8],
  BigInt64Array: ["BigInt64", 8],
  BigUint64Array: ["BigUint64", 8],
} as const;

/** A class of binary data. */
export type BinaryType = keyof typeof ELEMENTS;

/** Whether a token is a value that is no object. */
export function isPrimitive(token: Token): token is Primitive {
  return typeof token !== "object" || token === null;
}
