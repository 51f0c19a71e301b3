// Reads DER (X.690) strictly, and rejects anything that is only similar. When the runtime dials a
// server whose certificate it cannot parse, it does not check that the server owns the key. Anybody
// can make such a certificate by re-encoding a public one, and a lenient reader would find a valid
// signature in it.

/** The tags that certificates use. */
export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** One DER value, with its tag and content. */
export interface DerElement {
  readonly tag: number;
  /** The bytes after tag and length. */
  readonly content: Uint8Array;
  /** The whole encoding, including tag and length. */
  readonly encoded: Uint8Array;
}

/**
 * Reads values in their order. Every method throws a `RangeError` if the bytes are malformed or not
 * what it expects.
 */
export class DerReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads the next value, which must have the tag if one is given. */
  next(tag?: number): DerElement {
    const bytes = this.#bytes;
    const start = this.#at;
    const [found = 0, first = 0, second = 0, third = 0] = bytes.subarray(start, start + 4);
    requireWellFormed(found === (tag ?? found) && (found & 0x1f) !== 0x1f);
    const size = first === 0x82 ? 256 * second + third : first === 0x81 ? second : first;
    // The shortest form only. No handshake carries a value of more than 64 KiB.
    const headBytes = size < 0x80 ? 2 : size < 0x100 ? 3 : 4;
    requireWellFormed(first === (headBytes === 2 ? size : 0x7e + headBytes));
    this.#at += headBytes + size;
    requireWellFormed(this.#at <= bytes.length);
    const encoded = bytes.subarray(start, this.#at);
    return { tag: found, content: encoded.subarray(headBytes), encoded };
  }

  /** Reads the next value's content if it has this tag. Otherwise reads nothing, and returns null. */
  optional(tag: number): Uint8Array | null {
    return this.#bytes[this.#at] === tag ? this.next().content : null;
  }

  /** Reads a BOOLEAN that may be missing, and is false then. */
  flag(): boolean {
    const hex = this.optional(TAG.boolean)?.toHex() ?? "00";
    requireWellFormed(hex === "00" || hex === "ff");
    return hex === "ff";
  }

  /** Reads a BIT STRING of whole bytes. */
  wholeBytes(): Uint8Array {
    const { content } = this.next(TAG.bits);
    requireWellFormed(content[0] === 0);
    return content.subarray(1);
  }

  /** Reads all further values. */
  rest(tag?: number): DerElement[] {
    const elements = [];
    while (this.#at < this.#bytes.length) elements.push(this.next(tag));
    return elements;
  }

  /** Requires that nothing is left. */
  end(): void {
    requireWellFormed(this.#at === this.#bytes.length);
  }
}

/** Returns the content of the single DER value in `bytes`, which must have this tag. */
export function contentOf(bytes: Uint8Array, tag: number): Uint8Array {
  const reader = new DerReader(bytes);
  const { content } = reader.next(tag);
  reader.end();
  return content;
}

/** Returns a reader over the fields of the single SEQUENCE in `bytes`. */
export function sequenceFieldReader(bytes: Uint8Array): DerReader {
  return new DerReader(contentOf(bytes, TAG.sequence));
}

/** Decodes the content of a DER INTEGER, which must not be negative. */
export function parseUnsignedInteger(content: Uint8Array): bigint {
  requireWellFormed(content.length > 0 && content[0]! < 0x80);
  return BigInt(`0x${content.toHex()}`);
}

/**
 * Asserts that the DER being read is well-formed.
 *
 * @throws {RangeError} if the condition is false
 */
export function requireWellFormed(isRight: boolean): asserts isRight {
  if (!isRight) throw new RangeError("Cannot read the certificate: It is not well-formed DER");
}
