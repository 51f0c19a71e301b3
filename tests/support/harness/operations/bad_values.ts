// Values that the fields of requests must refuse.

import { LIMITS } from "@raftkv/core";

export const long = (sizeBytes: number) => "k".repeat(sizeBytes);
const { keyBytesMax } = LIMITS;

/** Numbers near the ends of what numbers can be, as text, and what is none. */
const INTEGERS = [
  ...["-9223372036854775809", "-1", "0", "1", "1001", "1000000", "1000000001", "1000000000000"],
  ...["9007199254740991", "9007199254740992", "9223372036854775807", "9223372036854775808"],
  ...["0.5", "1e3", "", " 1", "+1", "0x1", "x", "٣", "NaN", "true", "null", "[]"],
];

/** Those of them that are no whole number from `min` to `max`. */
export function integersBut(min: number, max = Number.MAX_SAFE_INTEGER): string[] {
  return INTEGERS.filter((text) => !/^\d+$/.test(text) || +text < min || +text > max);
}

const WRONG_TYPES = ["true", "null", "[]", "{}", "[[]]", '{"key":1}', '"x"', '""', "0.5", "1e400"];
export const TEXT_TYPES = ["1", "0", "true", "null", "[]", "{}", '["a"]', "9223372036854775808"];
export const LIST_TYPES = ["1", "0", "true", "null", '"x"', "{}", '{"0":1}', "9007199254740992"];
const LONE_SURROGATE = '"\\ud800"';

/** Whole numbers in JSON, as numbers and as texts. */
export function jsonIntegersBut(min: number, max = Number.MAX_SAFE_INTEGER): string[] {
  const texts = integersBut(min, max).map((text) => JSON.stringify(text));
  const numbers = integersBut(min, max).filter((text) => /^-?\d+(?:\.\d+)?$/.test(text));
  return [...WRONG_TYPES, ...texts, ...numbers];
}

export const INT64 = [
  ...WRONG_TYPES,
  ...["9223372036854775808", "-9223372036854775809", '"9223372036854775808"', '"1e3"', '" 1"'],
];

/** Texts of JSON, each with the code of its refusal. */
export type Bad = readonly (readonly [json: string, code: string])[];
export const invalid = (jsons: readonly string[]): Bad =>
  jsons.map((json) => [json, "invalid_body"]);

/** Keys in JSON: one that is too long by a thousand times is too long for any body. */
export const KEYS: Bad = [
  ...invalid(TEXT_TYPES),
  ...['""', LONE_SURROGATE, JSON.stringify(long(keyBytesMax + 1))].map((json) =>
    [json, "invalid_key"] as const
  ),
  [JSON.stringify(long(keyBytesMax * 1_000)), "body_too_large"],
];

export const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);
