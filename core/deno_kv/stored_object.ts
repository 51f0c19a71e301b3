/**
 * Reads and changes the properties of an object that a Deno KV program has stored, without needing
 * a runtime that can deserialize it.
 *
 * @module
 */

import { concatBytes } from "../bytes.ts";
import { bytesOf } from "../codec/byte_string.ts";
import { DecodeError } from "../codec/decode_error.ts";
import { readUtf8, toUtf8BinaryString } from "../codec/utf8.ts";
import { type EncodedValue, unwrapOpaque, wrapOpaque } from "../kv/records/deno_value.ts";
import { ENCODING } from "../kv_connect/constants.ts";
import type { KeyPart } from "../kv_connect/tuple.ts";
import { END, isPrimitive, type Primitive, type Token } from "./token.ts";
import { V8_FORMAT_TAGS } from "./v8_format.ts";
import { V8Reader } from "./v8_reader.ts";
import { v8OfTokens } from "./v8_writer.ts";

/** Access to the top-level properties of a stored Deno KV value that is a plain object. */
export interface StoredObjectProperties {
  /** Returns the value of a property if it is a primitive, and otherwise undefined. */
  primitive(name: string): Primitive;
  /**
   * Returns a property encoded as a standalone value, for display. Null if it is missing, or refers
   * to an object outside itself.
   */
  property(name: string): EncodedValue | null;
  /**
   * Returns a property that is an array of keys, and no keys if the property is missing. Null if it has
   * another form, or refers to an object that occurred before.
   */
  keys(name: string): readonly (readonly KeyPart[])[] | null;
  /**
   * Returns the encoded object with other primitive properties. Undefined removes one. The others keep
   * their bytes. Null if that would remove an object before a reference, in V8's format.
   */
  with(changes: Readonly<Record<string, Primitive>>): EncodedValue | null;
}

/**
 * Returns access to the properties of a stored value, in JSON or V8's format. Null if the value is
 * not a plain object that can be read, or is in V8's format and has more than 120 properties.
 */
export function parseStoredObject(
  { encoding, value }: EncodedValue,
): StoredObjectProperties | null {
  if (encoding === "text") return null;
  if (encoding === "json") return storedObjectFromJson(JSON.parse(readUtf8(value)!));
  const opaque = unwrapOpaque(value);
  try {
    return opaque.encoding === ENCODING.v8 ? storedObjectFromV8(opaque.data) : null;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function storedObjectFromJson(json: unknown): StoredObjectProperties | null {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return null;
  const properties = new Map(Object.entries(json));
  const encoded = (value: unknown): EncodedValue => ({
    encoding: "json",
    value: bytesOf(toUtf8BinaryString(JSON.stringify(value))),
  });
  return {
    primitive: (name) => isPrimitive(properties.get(name)) ? properties.get(name) : undefined,
    property: (name) => properties.has(name) ? encoded(properties.get(name)) : null,
    keys(name) {
      const keys = properties.has(name) ? properties.get(name) : [];
      const isKey = (key: unknown) => Array.isArray(key) && key.every(isPrimitiveKeyPart);
      return Array.isArray(keys) && keys.every(isKey) ? keys : null;
    },
    with(changes) {
      const kept = [...properties].filter(([name]) => !Object.hasOwn(changes, name));
      return encoded(Object.fromEntries([...kept, ...definedEntriesOf(changes)]));
    },
  };
}

/** A property of a serialized object. */
interface V8SerializedProperty {
  readonly name: string;
  /** The tokens of the property's value. */
  readonly tokens: readonly Token[];
  /**
   * The number of objects that occur before this property. References identify an object by such a
   * count.
   */
  readonly ordinal: number;
  /** The serialized name and value. */
  readonly bytes: Uint8Array;
}

/**
 * Maximum number of properties of a supported object. V8 ends an object with its number of
 * properties, which fits in one byte up to 127. That leaves room for `with` to add some.
 */
const PROPERTIES_MAX = 120;

function storedObjectFromV8(serialized: Uint8Array): StoredObjectProperties | null {
  const reader = new V8Reader(serialized);
  const first = reader.next();
  if (isPrimitive(first) || first.kind !== "object") return null;
  const head = serialized.subarray(0, reader.offsetBytes);
  const properties = [...readTopLevelProperties(reader, serialized)];
  if (properties.length > PROPERTIES_MAX) return null;
  const named = (name: string) => properties.findLast((each) => each.name === name);
  return {
    primitive(name) {
      const [token] = named(name)?.tokens ?? [];
      return isPrimitive(token) ? token : undefined;
    },
    property(name) {
      const property = named(name);
      return property === undefined ? null : encodePropertyValue(property);
    },
    keys: (name) => keysOfTokens(named(name)?.tokens ?? []),
    with(changes) {
      // To remove an object changes the ordinals of those after it, by which references name them.
      const lastWithReference = properties.findLastIndex(({ tokens }) =>
        tokens.some((token) => !isPrimitive(token) && token.kind === "reference")
      );
      const isKept = ({ name }: V8SerializedProperty) => !Object.hasOwn(changes, name);
      const objects = properties.filter(({ tokens }, at) =>
        at < lastWithReference && !isPrimitive(tokens[0])
      );
      if (!objects.every(isKept)) return null;
      const kept = properties.filter(isKept);
      const tokens = definedEntriesOf(changes).flatMap((
        [name, value],
      ): Token[] => [{ kind: "name", name }, value]);
      const added = v8OfTokens([{ kind: "object" }, ...tokens, END]);
      const addedReader = new V8Reader(added);
      addedReader.next();
      const all = [...kept, ...readTopLevelProperties(addedReader, added)];
      const end = Uint8Array.of(V8_FORMAT_TAGS.objectEnd, all.length);
      return wrapOpaque(concatBytes([head, ...all.map(({ bytes }) => bytes), end]), ENCODING.v8);
    },
  };
}

function definedEntriesOf(changes: Readonly<Record<string, Primitive>>): [string, Primitive][] {
  return Object.entries(changes).filter(([, value]) => value !== undefined);
}

function keysOfTokens(tokens: readonly Token[]): KeyPart[][] | null {
  const keys: KeyPart[][] = [];
  let depth = 0;
  for (const token of tokens) {
    if (isPrimitive(token)) {
      if (depth !== 2 || !isPrimitiveKeyPart(token)) return null;
      keys.at(-1)!.push(token);
    } else if (token.kind === "end") depth--;
    else if (token.kind === "array" && depth < 2) {
      if (++depth === 2) keys.push([]);
    } else if (token.kind === "binary" && token.type === "Uint8Array" && depth === 2) {
      keys.at(-1)!.push(token.bytes);
    } else return null;
  }
  return keys;
}

function isPrimitiveKeyPart(part: unknown): part is NonNullable<Primitive> {
  return ["string", "number", "bigint", "boolean"].includes(typeof part);
}

/** Yields the properties of the outermost object, whose start the reader has read. */
function* readTopLevelProperties(
  reader: V8Reader,
  serialized: Uint8Array,
): Generator<V8SerializedProperty> {
  for (let objects = 1;;) {
    const start = reader.offsetBytes;
    const ordinal = objects;
    const key = reader.next();
    if (isPrimitive(key) || key.kind !== "name") return;
    const tokens: Token[] = [];
    let depth = 0;
    do {
      const token = reader.next();
      tokens.push(token);
      if (isPrimitive(token)) continue;
      if (token.kind === "end") depth--;
      if (CONTAINER_KINDS.includes(token.kind)) depth++;
      if (CONTAINER_KINDS.includes(token.kind) || LEAF_OBJECT_TOKEN_KINDS.includes(token.kind)) {
        objects++;
      }
    } while (depth > 0);
    const bytes = serialized.subarray(start, reader.offsetBytes);
    yield { name: key.name, tokens, ordinal, bytes };
  }
}

const CONTAINER_KINDS: readonly string[] = ["object", "array", "map", "set", "error", "host"];
const LEAF_OBJECT_TOKEN_KINDS: readonly string[] = ["date", "regexp", "boxed", "binary"];

/** Serializes the value of a property alone. Returns null if it refers to an object outside of it. */
function encodePropertyValue({ tokens, ordinal }: V8SerializedProperty): EncodedValue | null {
  const own: Token[] = [];
  for (const token of tokens) {
    if (isPrimitive(token) || token.kind !== "reference") own.push(token);
    else if (token.ordinal < ordinal) return null;
    else own.push({ kind: "reference", ordinal: token.ordinal - ordinal });
  }
  return wrapOpaque(v8OfTokens(own), ENCODING.v8);
}
