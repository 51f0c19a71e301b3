// Layouts declare a binary format once, for both writing and reading.

import { invariant } from "../assert.ts";
import type { ByteReader } from "./byte_reader.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { EnumCodec } from "./enum_codec.ts";

/**
 * A binary format for values of type `T`: a function that writes them, and one that reads them
 * back.
 */
export interface Layout<T> {
  readonly write: (writer: ByteWriter, value: T) => void;
  /** Throws a `DecodeError` if the next bytes are not a valid value. */
  readonly read: (reader: ByteReader) => T;
}

/**
 * A layout for each field of `T`, optional ones included. Fields are encoded in the order in which
 * they are listed.
 */
type FieldLayouts<T> = { readonly [Name in keyof T]-?: Layout<T[Name]> };

/**
 * How one member of a union is encoded: its tag byte, and either layouts for its fields or a custom
 * layout for the whole member.
 */
type VariantLayout<Member, Key extends keyof Member> =
  | { readonly tag: number; readonly fields: FieldLayouts<Omit<Member, Key>> }
  | { readonly tag: number; readonly layout: Layout<Member> };

/** The encoding of each member of a discriminated union, by the value of its discriminant `Key`. */
type VariantLayouts<T, Key extends keyof T> = {
  readonly [Member in T as Member[Key] & string]: VariantLayout<Member, Key>;
};

/** An integer from 0 to 2^53 - 1. */
export const varint: Layout<number> = {
  write: (writer, value) => writer.varint(value),
  read: (reader) => reader.varint(),
};

/** One byte, 0 or 1. */
export const flag: Layout<boolean> = {
  write: (writer, value) => writer.flag(value),
  read: (reader) => reader.flag(),
};

/** A length, and that many bytes of UTF-8. */
export const text: Layout<string> = {
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text(),
};

/** A length, and that many bytes. Reading returns a view, not a copy. */
export const bytes: Layout<Uint8Array> = {
  write: (writer, value) => writer.bytes(value),
  read: (reader) => reader.bytes(),
};

/** Returns the layout of a value that is always the same. It takes no bytes. */
export function constant<const T>(value: T): Layout<T> {
  return { write: () => {}, read: () => value };
}

/** Returns the layout of a nullable value: a presence flag, followed by the value if it is not null. */
export function nullable<T>({ write, read }: Layout<T>): Layout<T | null> {
  return {
    write(writer, value) {
      writer.flag(value !== null);
      if (value !== null) write(writer, value);
    },
    read: (reader) => reader.flag() ? read(reader) : null,
  };
}

/** Returns the layout of a count, followed by items of at least `itemBytesMin` bytes each. */
export function list<T>({ write, read }: Layout<T>, itemBytesMin = 1): Layout<readonly T[]> {
  return {
    write(writer, items) {
      writer.varint(items.length);
      for (const item of items) write(writer, item);
    },
    read(reader) {
      const items: T[] = [];
      for (let left = reader.count(itemBytesMin); left > 0; left--) items.push(read(reader));
      return items;
    },
  };
}

/**
 * Returns the layout of a union of strings: one byte.
 *
 * @param unknownTag The error message for reading a byte that is not in `tags`.
 */
export function stringEnumLayout<Name extends string>(
  unknownTag: string,
  tags: Readonly<Record<NoInfer<Name>, number>>,
): Layout<Name> {
  const codec = new EnumCodec<Name>(tags);
  return {
    write: (writer, name) => writer.u8(codec.tagOf(name)),
    read: (reader) => codec.nameOf(reader.u8()) ?? reader.fail(unknownTag),
  };
}

/** Returns the layout of an object: its fields, one after the other. */
export function struct<T>(fields: FieldLayouts<NoInfer<T>>): Layout<T> {
  const columns = (Object.entries(fields) as [keyof T, Layout<T[keyof T]>][])
    .map(([name, { write, read }]) => ({ name, write, read }));
  return {
    write(writer, value) {
      for (const { name, write } of columns) write(writer, value[name]);
    },
    read(reader) {
      const value: Partial<T> = {};
      for (const { name, read } of columns) value[name] = read(reader);
      return value as T;
    },
  };
}

/**
 * Returns the layout of a union of objects: the byte of the member's tag, then its fields.
 *
 * @param options `key` is the discriminant field. `unknownTag` is the error message for reading a
 *   tag that no member has.
 * @throws {InvariantViolation} if two members have the same tag
 */
export function union<T, Key extends keyof T>(
  { key, unknownTag }: { readonly key: Key; readonly unknownTag: string },
  variants: VariantLayouts<T, Key>,
): Layout<T> {
  const byName = new Map<unknown, { readonly tag: number; readonly layout: Layout<T> }>();
  const byTag = new Map<number, Layout<T>>();
  for (const [name, variant] of Object.entries(variants) as [string, VariantLayout<T, Key>][]) {
    const { tag } = variant;
    invariant(!byTag.has(tag), "Each member of a union has a tag of its own");
    const layout = "layout" in variant
      ? variant.layout
      : struct<T>({ [key]: constant(name), ...variant.fields } as unknown as FieldLayouts<T>);
    byName.set(name, { tag, layout });
    byTag.set(tag, layout);
  }
  return {
    write(writer, value) {
      const { tag, layout } = byName.get(value[key])!;
      writer.u8(tag);
      layout.write(writer, value);
    },
    read: (reader) => (byTag.get(reader.u8()) ?? reader.fail(unknownTag)).read(reader),
  };
}
