// Reads V8's serialization format, from bytes that may be invalid.

import { ByteReader } from "../codec/byte_reader.ts";
import { toBinaryString } from "../codec/byte_string.ts";
import { readV8BigInt, readV8Double, readV8Number } from "../kv/records/deno_value.ts";
import {
  type ArrayStart,
  type BinaryType,
  DEPTH_MAX,
  ELEMENTS,
  END,
  type ErrorStart,
  type Leaf,
  type Primitive,
  type Start,
  type Token,
} from "./token.ts";
import {
  DENO_HOST_OBJECT_MARKER,
  ERROR_CLASS_NAMES_BY_TAG,
  ERROR_FIELD_TAGS,
  LENGTH_TRACKING_VIEW_FLAG,
  READABLE_V8_VERSIONS,
  REGEXP_FLAGS_IN_BIT_ORDER,
  V8_FORMAT_TAGS,
  VIEW_TAGS,
  VIEW_TYPES_BY_NODEJS_INDEX,
} from "./v8_format.ts";

/** An object, array or other container that is still being read. */
interface OpenContainer {
  readonly start: Start;
  /**
   * The number of properties or values read so far, without the items of a dense array. It is
   * checked against the count that V8 writes at the container's end.
   */
  count: number;
  /** The index of the next item of an array. */
  index: number;
}

/**
 * Reads one V8-serialized value as tokens. Its work and output are linear in the size of the input.
 * It throws a `DecodeError` if the bytes are invalid, nest deeper than {@linkcode DEPTH_MAX}, have
 * a bigint of more than 8,192 bits, or have many views of the same binary data.
 */
export class V8Reader implements Iterable<Token> {
  /**
   * Whether the reader has met an encoding that only Node writes: a typed array as a host object,
   * or an error with its stack last.
   */
  hasNodeForms = false;
  readonly #reader: ByteReader;
  readonly #open: OpenContainer[] = [];
  /**
   * Indexed by V8's object id, which references use: the object's ordinal among the tokens, or the
   * bytes if it is an `ArrayBuffer`.
   */
  readonly #objects: (number | Uint8Array)[] = [];
  #ordinals = 0;
  #isValueNext = true;
  /**
   * The token to return next, if it had to be read ahead to find the number of array holes before
   * it. Otherwise null.
   */
  #queued: Token = null;
  /**
   * The remaining budget for binary data in tokens. Without it, many views of one buffer could make
   * the output far larger than the input.
   */
  #binaryBytesLeft: number;
  readonly #decodeLatin1: (bytes: Uint8Array) => string;

  /**
   * Starts reading a serialized value. Throws a `DecodeError` unless its header has a known format
   * version.
   *
   * @param decodeLatin1 A runtime's own decoder, which is much faster for long strings.
   */
  constructor(bytes: Uint8Array, decodeLatin1: (bytes: Uint8Array) => string = toBinaryString) {
    this.#decodeLatin1 = decodeLatin1;
    const reader = this.#reader = new ByteReader(bytes);
    this.#binaryBytesLeft = 4 * bytes.length + 65_536;
    if (!reader.skip(0xff) || !READABLE_V8_VERSIONS.includes(reader.varint())) {
      reader.fail("Unknown format");
    }
  }

  /** The number of bytes read. */
  get offsetBytes(): number {
    return this.#reader.offsetBytes;
  }

  /** Whether the whole value has been read. */
  get isAtEnd(): boolean {
    return this.#open.length === 0 && !this.#isValueNext && this.#queued === null;
  }

  /** Reads the next token. */
  next(): Token {
    let token = this.#queued;
    this.#queued = null;
    if (token === null && !this.#isValueNext) token = this.#beforeValue(this.#open.at(-1)!);
    if (token === null) {
      this.#isValueNext = false;
      token = this.#value();
    }
    if (this.#open.length === 0) this.#reader.end();
    return token;
  }

  /** Yields the remaining tokens. */
  *[Symbol.iterator](): Generator<Token, void, undefined> {
    while (!this.isAtEnd) yield this.next();
  }

  /**
   * Reads the property name, array holes or end marker that come next in a container. Returns null
   * if a value comes next.
   */
  #beforeValue(open: OpenContainer): Token {
    const reader = this.#reader;
    const { start } = open;
    switch (start.kind) {
      case "object":
        return reader.skip(V8_FORMAT_TAGS.objectEnd)
          ? this.#close(open.count)
          : this.#name(open, this.#key());
      case "array":
        return this.#inArray(open, start);
      case "map":
        if (open.count % 2 === 0 && reader.skip(V8_FORMAT_TAGS.mapEnd)) {
          return this.#close(open.count);
        }
        break;
      case "set":
        if (reader.skip(V8_FORMAT_TAGS.setEnd)) return this.#close(open.count);
        break;
      case "error":
        // In values that Node 20 has stored, the stack follows the cause.
        if (reader.skip(ERROR_FIELD_TAGS.stack)) {
          start.stack = this.#string();
          this.hasNodeForms = true;
        }
        if (reader.skip(ERROR_FIELD_TAGS.end)) return this.#close();
        if (open.count > 0 || !reader.skip(ERROR_FIELD_TAGS.cause)) {
          reader.fail("Unknown field of error");
        }
        break;
      case "host":
        if (open.count > 0) return this.#close();
    }
    open.count++;
    return null;
  }

  #inArray(open: OpenContainer, { length, isSparse }: ArrayStart): Token {
    if (!isSparse && open.index < length) {
      open.index++;
      return null;
    }
    const isEnd = this.#reader.skip(
      isSparse ? V8_FORMAT_TAGS.sparseArrayEnd : V8_FORMAT_TAGS.denseArrayEnd,
    );
    const key = isEnd ? "" : this.#key();
    const isItem = typeof key === "number";
    if (isItem && !(Number.isInteger(key) && key >= open.index && key < length)) {
      this.#reader.fail("Index is out of order");
    }
    const count = (isItem ? key : length) - open.index;
    open.index = isItem ? key + 1 : length;
    const named = isEnd ? this.#close(open.count, length) : this.#name(open, key);
    const token = isItem ? null : named;
    if (count === 0) return token;
    this.#queued = token;
    return { kind: "holes", count };
  }

  #name(open: OpenContainer, key: string | number): Token {
    open.count++;
    this.#isValueNext = true;
    return { kind: "name", name: `${key}` };
  }

  #close(...counts: readonly number[]): Token {
    for (const count of counts) {
      if (this.#reader.varint() !== count) this.#reader.fail("Count does not match");
    }
    this.#open.pop();
    return END;
  }

  #value(): Token {
    const reader = this.#reader;
    const tag = this.#tag();
    switch (tag) {
      case V8_FORMAT_TAGS.object:
        return this.#start({ kind: "object" });
      case V8_FORMAT_TAGS.denseArray:
        return this.#start({ kind: "array", length: reader.count(1), isSparse: false });
      case V8_FORMAT_TAGS.sparseArray:
        return this.#start({ kind: "array", length: reader.varint(), isSparse: true });
      case V8_FORMAT_TAGS.map:
        return this.#start({ kind: "map" });
      case V8_FORMAT_TAGS.set:
        return this.#start({ kind: "set" });
      case V8_FORMAT_TAGS.error:
        return this.#start(this.#error());
      case V8_FORMAT_TAGS.date:
        return this.#object({ kind: "date", timeMs: readV8Double(reader) });
      case V8_FORMAT_TAGS.regexp:
        return this.#object({ kind: "regexp", source: this.#string(), flags: this.#flags() });
      case V8_FORMAT_TAGS.boxedTrue:
      case V8_FORMAT_TAGS.boxedFalse:
        return this.#object({ kind: "boxed", value: tag === V8_FORMAT_TAGS.boxedTrue });
      case V8_FORMAT_TAGS.boxedNumber:
        return this.#object({ kind: "boxed", value: readV8Double(reader) });
      case V8_FORMAT_TAGS.boxedBigint:
        return this.#object({ kind: "boxed", value: this.#bigint() });
      case V8_FORMAT_TAGS.boxedString:
        return this.#object({ kind: "boxed", value: this.#string() });
      case V8_FORMAT_TAGS.buffer:
      case V8_FORMAT_TAGS.resizableBuffer: {
        const sizeBytes = reader.varint();
        if (tag === V8_FORMAT_TAGS.resizableBuffer) reader.varint();
        const buffer = reader.raw(sizeBytes);
        this.#objects.push(buffer);
        return this.#bufferOrView(buffer);
      }
      case V8_FORMAT_TAGS.reference: {
        const object = this.#objects[reader.varint()] ?? reader.fail("Reference to no object");
        if (typeof object === "number") return { kind: "reference", ordinal: object };
        return this.#bufferOrView(object);
      }
      case V8_FORMAT_TAGS.host: {
        const index = reader.varint();
        if (index === DENO_HOST_OBJECT_MARKER) return this.#start({ kind: "host" });
        this.hasNodeForms = true;
        return this.#object(this.#binary(VIEW_TYPES_BY_NODEJS_INDEX[index], reader.bytes()));
      }
      default:
        return this.#primitive(tag);
    }
  }

  #primitive(tag: number): Primitive {
    switch (tag) {
      case V8_FORMAT_TAGS.oneByteString:
        return this.#decodeLatin1(this.#reader.bytes());
      case V8_FORMAT_TAGS.twoByteString:
        return this.#twoByteString();
      case V8_FORMAT_TAGS.undefined:
        return undefined;
      case V8_FORMAT_TAGS.null:
        return null;
      case V8_FORMAT_TAGS.true:
      case V8_FORMAT_TAGS.false:
        return tag === V8_FORMAT_TAGS.true;
      case V8_FORMAT_TAGS.bigint:
        return this.#bigint();
      default:
        return readV8Number(this.#reader, tag) ?? this.#reader.fail(`Unknown tag ${tag}`);
    }
  }

  #start(start: Start): Start {
    const depth = this.#open.push({ start, count: 0, index: 0 });
    if (depth > DEPTH_MAX) this.#reader.fail(`Objects nest deeper than ${DEPTH_MAX} levels`);
    return this.#object(start);
  }

  #object<T extends Start | Leaf>(token: T): T {
    this.#objects.push(this.#ordinals++);
    return token;
  }

  /**
   * Returns the token for a buffer that was just read: the typed array or `DataView` over it if one
   * follows, and otherwise the `ArrayBuffer`.
   */
  #bufferOrView(buffer: Uint8Array): Leaf {
    const reader = this.#reader;
    if (!reader.skip(V8_FORMAT_TAGS.view)) {
      this.#ordinals++;
      return this.#binary("ArrayBuffer", buffer);
    }
    const type = VIEW_TYPES_BY_NODEJS_INDEX[VIEW_TAGS.indexOf(String.fromCharCode(reader.u8()))];
    const start = reader.varint();
    const sizeBytes = reader.varint();
    const flags = reader.varint();
    if (start + sizeBytes > buffer.length) reader.fail("View exceeds its buffer");
    const end = flags & LENGTH_TRACKING_VIEW_FLAG ? buffer.length : start + sizeBytes;
    return this.#object(this.#binary(type, buffer.subarray(start, end)));
  }

  #binary(type: BinaryType | undefined, bytes: Uint8Array): Leaf {
    if (type === undefined) return this.#reader.fail("Unknown type of view");
    if ((this.#binaryBytesLeft -= bytes.length) < 0) this.#reader.fail("Views overlap too often");
    const wholeBytes = bytes.length - bytes.length % ELEMENTS[type][1];
    return { kind: "binary", type, bytes: bytes.subarray(0, wholeBytes) };
  }

  /** Reads the fields of an error up to its cause. */
  #error(): ErrorStart {
    const reader = this.#reader;
    const error: ErrorStart = { kind: "error", name: "Error" };
    for (const [tag, name] of ERROR_CLASS_NAMES_BY_TAG) if (reader.skip(tag)) error.name = name;
    if (reader.skip(ERROR_FIELD_TAGS.message)) error.message = this.#string();
    if (reader.skip(ERROR_FIELD_TAGS.stack)) error.stack = this.#string();
    return error;
  }

  #tag(): number {
    this.#reader.skip(V8_FORMAT_TAGS.padding);
    return this.#reader.u8();
  }

  #key(): string | number {
    const key = this.#primitive(this.#tag());
    if (typeof key === "string" || typeof key === "number") return key;
    return this.#reader.fail("Key is neither a string nor a number");
  }

  #string(): string {
    const text = this.#primitive(this.#tag());
    return typeof text === "string" ? text : this.#reader.fail("Expected a string");
  }

  #twoByteString(): string {
    const bytes = this.#reader.bytes();
    if (bytes.length % 2 === 1) this.#reader.fail("String has half a character");
    let text = "";
    // The arguments of a call are on the stack, so a long string is built in chunks.
    for (let at = 0; at < bytes.length;) {
      const units = new Array<number>(Math.min(4_096, (bytes.length - at) / 2));
      for (let i = 0; i < units.length; i++, at += 2) units[i] = bytes[at]! | bytes[at + 1]! << 8;
      text += String.fromCharCode.apply(null, units);
    }
    return text;
  }

  #bigint(): bigint {
    return readV8BigInt(this.#reader) ?? this.#reader.fail("Bigint has more than 8,192 bits");
  }

  #flags(): string {
    const bits = this.#reader.varint();
    return [...REGEXP_FLAGS_IN_BIT_ORDER].filter((_, at) => bits >> at & 1).sort().join("");
  }
}
