// Converts values between programs and the store: JSON with all its digits, and bytes.

import { checkArguments, type Json, type KeyValueJson } from "@raftkv/core/api";
import {
  findLossyNumbers,
  isBytes,
  RawValue,
  rawValueOf,
  stringifyLosslessly,
} from "../wire/raw_json.ts";

/** A value that can be stored: JSON or bytes. */
export type Value = Json | Uint8Array;

/**
 * Any {@linkcode Value}, the `raw` value of an entry, or a `T` that JSON can express, such as an
 * interface.
 */
export type Storable<T> = Value | RawValue | (T & JsonShape<T>);

/** `T` if JSON can express it, otherwise `never`. */
export type JsonShape<T> = T extends Value | RawValue | { toJSON(): unknown } ? T
  : T extends (...args: never[]) => unknown ? never
  : T extends object ? { readonly [Name in keyof T]: JsonShape<T[Name]> }
  : never;

/** The fields of a value in a request. */
type ValueFields =
  | { readonly value: Json }
  | { readonly value: string; readonly encoding: "base64" };

/**
 * Returns the fields of a value in a request.
 *
 * @param before The stored value from which the new one was made: unchanged bytes stay bytes, and
 *   unchanged numbers keep the digits that a double cannot hold.
 * @param options With `isSentNow` an object becomes its text, which the request would need again.
 * @throws {TypeError} if JSON cannot express it
 */
export function valueFields(
  value: unknown,
  before?: RawValue,
  { isSentNow = false } = {},
): ValueFields {
  if (isBytes(value)) return { value: value.toBase64(), encoding: "base64" };
  if (value instanceof RawValue) return valueFieldsOfRawValue(value);
  const seen = before === undefined ? undefined : JSON.parse(before.json);
  if (before?.encoding !== undefined) {
    return value === seen ? valueFieldsOfRawValue(before) : valueFields(value);
  }
  const numbers = before === undefined ? undefined : findLossyNumbers(before.json);
  const { text, isPlain } = stringifyLosslessly(value, numbers);
  if (before !== undefined && text === stringifyLosslessly(seen, numbers).text) {
    return valueFieldsOfRawValue(before);
  }
  const isText = !isPlain || (isSentNow && typeof value === "object");
  return { value: isText ? new RawValue(text) : value } as ValueFields;
}

/**
 * Returns the bytes of a stored value: the bytes that were put, or the UTF-8 of a text or of other
 * JSON.
 */
export function bytesOf(entry: Pick<KeyValueJson, "value" | "encoding">): Uint8Array {
  checkArguments(arguments, 1);
  return rawValueOf(entry).bytes;
}

function valueFieldsOfRawValue(value: RawValue): ValueFields {
  const { encoding } = value;
  return { value, ...encoding === undefined ? {} : { encoding } } as unknown as ValueFields;
}
