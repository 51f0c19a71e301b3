// The tags of V8's serialization format, which `src/objects/value-serializer.cc` of V8 defines.
// The tags of numbers are in `../kv/records/deno_value.ts`.

import type { BinaryType, ErrorName } from "./token.ts";

/**
 * The versions of V8's serialization format that the reader accepts, because their tags are known
 * to match those in this file.
 */
export const READABLE_V8_VERSIONS: readonly number[] = [15, 16];

/**
 * The tag bytes of V8's serialization format: those that begin each type of value, and those that
 * end containers.
 */
export const V8_FORMAT_TAGS = {
  padding: 0x00,
  undefined: 0x5f,
  null: 0x30,
  true: 0x54,
  false: 0x46,
  int32: 0x49,
  bigint: 0x5a,
  oneByteString: 0x22,
  twoByteString: 0x63,
  reference: 0x5e,
  object: 0x6f,
  objectEnd: 0x7b,
  denseArray: 0x41,
  denseArrayEnd: 0x24,
  sparseArray: 0x61,
  sparseArrayEnd: 0x40,
  map: 0x3b,
  mapEnd: 0x3a,
  set: 0x27,
  setEnd: 0x2c,
  date: 0x44,
  regexp: 0x52,
  boxedTrue: 0x79,
  boxedFalse: 0x78,
  boxedNumber: 0x6e,
  boxedBigint: 0x7a,
  boxedString: 0x73,
  buffer: 0x42,
  resizableBuffer: 0x7e,
  view: 0x56,
  error: 0x72,
  host: 0x5c,
} as const;

/** The tags of the fields of an error. */
export const ERROR_FIELD_TAGS = { message: 0x6d, stack: 0x73, cause: 0x63, end: 0x2e } as const;

/** The tags of the classes of errors. A plain `Error` has none. */
export const ERROR_CLASS_NAMES_BY_TAG: ReadonlyMap<number, ErrorName> = new Map([
  [0x45, "EvalError"],
  [0x52, "RangeError"],
  [0x46, "ReferenceError"],
  [0x53, "SyntaxError"],
  [0x54, "TypeError"],
  [0x55, "URIError"],
]);

/**
 * The classes of typed arrays and other buffer views. Node's `v8.serialize` writes a view as a host
 * object, with its class as an index into this list.
 */
export const VIEW_TYPES_BY_NODEJS_INDEX: readonly BinaryType[] = [
  "Int8Array",
  "Uint8Array",
  "Uint8ClampedArray",
  "Int16Array",
  "Uint16Array",
  "Int32Array",
  "Uint32Array",
  "Float32Array",
  "Float64Array",
  "DataView",
  "Buffer",
  "BigInt64Array",
  "BigUint64Array",
  "Float16Array",
];

/**
 * V8's own tag for each class in `VIEW_TYPES_BY_NODEJS_INDEX`, one character at the same index. V8 has none for
 * `Buffer`.
 */
export const VIEW_TAGS = "bBCwWdDfF?BqQh";

/** The flag of a view that extends to the end of a resizable buffer. */
export const LENGTH_TRACKING_VIEW_FLAG = 1;

/**
 * The number after the host tag that marks a host object of Deno, such as a `Blob`. Node has an
 * index into `VIEW_TYPES_BY_NODEJS_INDEX` there.
 */
export const DENO_HOST_OBJECT_MARKER = 0xffff_ffff;

/** The flags of a regular expression, in the order of their bits in V8's format, from the lowest. */
export const REGEXP_FLAGS_IN_BIT_ORDER = "gimyusldv";
