// A value of Deno KV as a sequence of tokens. V8's format, JSON and the human-readable notation are
// each read into tokens or written from them. V8's format is never deserialized into objects.

/** A JavaScript primitive that a Deno KV value can contain. */
export type Primitive = string | number | bigint | boolean | null | undefined;

/**
 * One element of a Deno KV value in its flattened form: a primitive, the start or end of a
 * container, a property name, and so on.
 */
export type Token =
  | Primitive
  | Start
  | Leaf
  | { readonly kind: "end" }
  /** The name of the property whose value follows. */
  | { readonly kind: "name"; readonly name: string }
  /** Missing items of an array. */
  | { readonly kind: "holes"; readonly count: number }
  /**
   * A reference to an object that occurred before. `ordinal` is its index among all `Start` and
   * `Leaf` tokens, from 0.
   */
  | { readonly kind: "reference"; readonly ordinal: number };

/**
 * The token that opens a container, whose content follows up to the matching `end`. A map has
 * alternating keys and values. An object of the runtime (`host`), such as a `Blob`, has one value
 * that describes it.
 */
export type Start = { readonly kind: "object" | "map" | "set" | "host" } | ArrayStart | ErrorStart;

/** The start of an array. Its items and holes come before its properties. */
export interface ArrayStart {
  /** The kind of token. */
  readonly kind: "array";
  /** The length of the array: its items and holes. */
  length: number;
  /** Whether the array may have holes. */
  isSparse: boolean;
}

/**
 * The start of an error. Its only content is its cause, if it has one. `stack` may be filled in as
 * late as the `end` token.
 */
export interface ErrorStart {
  /** The kind of token. */
  readonly kind: "error";
  /** The class of the error, such as `TypeError`. */
  name: ErrorName;
  /** The error's message, if it has one. */
  message?: string;
  /** The error's stack trace, if it has one. */
  stack?: string;
}

/**
 * An object that is a single token, because it contains no other values: a date, a regular
 * expression, a boxed primitive or binary data.
 */
export type Leaf =
  | { readonly kind: "date"; readonly timeMs: number }
  | { readonly kind: "regexp"; readonly source: string; readonly flags: string }
  | { readonly kind: "boxed"; readonly value: NonNullable<Primitive> }
  /** A buffer, or the part of one that a view shows. */
  | { readonly kind: "binary"; readonly type: BinaryType; readonly bytes: Uint8Array };

/** The token that closes the innermost open container. */
export const END: Token = { kind: "end" };

/** Maximum nesting depth of objects in a value that is read or parsed. */
export const DEPTH_MAX = 1_000;

/** The names of the error classes that V8's serialization preserves. */
export const ERROR_NAMES = [
  "Error",
  "EvalError",
  "RangeError",
  "ReferenceError",
  "SyntaxError",
  "TypeError",
  "URIError",
] as const;

/** The name of an error class that V8's serialization preserves. */
export type ErrorName = typeof ERROR_NAMES[number];

/**
 * For each class of binary data: its element type, as the methods of `DataView` name it, and the
 * element's size in bytes.
 */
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

/** The name of a class of binary data, such as `ArrayBuffer` or `Uint8Array`. */
export type BinaryType = keyof typeof ELEMENTS;

/** Whether a token is a primitive value, such as a string, a number or null. */
export function isPrimitive(token: Token): token is Primitive {
  return typeof token !== "object" || token === null;
}
