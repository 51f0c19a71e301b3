// The enumerations and limits of KV Connect.

/**
 * The encodings of values: V8's serialization, an unsigned little-endian 64-bit integer, or bytes.
 * RaftKV adds two in UTF-8, which are the forms that it stores: the JSON of an object or array without
 * white space, and a well-formed string.
 */
export const ENCODING = { v8: 1, u64: 2, bytes: 3, json: 100, text: 101 } as const;

/** The kinds of mutations. `deletePrefix` deletes the keys that a list by this prefix returns. */
export const MUTATION_TYPE = {
  set: 1,
  delete: 2,
  sum: 3,
  max: 4,
  min: 5,
  setVersionstampedKey: 9,
  deletePrefix: 100,
} as const;

/** The status codes in KV Connect's responses to reads, writes and watches. */
export const STATUS = { unspecified: 0, success: 1, checkFailure: 2, writeDisabled: 5 } as const;

/** The comparison operators of a check. `Check.relation` is an index into this list. */
export const RELATIONS = ["=", "!=", "<", ">"] as const;

/** The limits of one request. A key to read or watch may have one byte more than one to write. */
export const REQUEST_MAX = {
  readKeyBytes: 2_049,
  ranges: 10,
  entries: 1_000,
  checks: 100,
  mutations: 1_000,
  watchedKeys: 10,
} as const;
