// Reads the subject or issuer of a certificate. The runtime cannot be used for that, since it
// decodes every ASN.1 string type as UTF-8.

import { type DerElement, DerReader, sequenceFieldReader, TAG } from "./der.ts";

/** A subject or issuer (RFC 5280, section 4.1.2.4). */
export interface DistinguishedName {
  /** The encoded name in hex. Two names are equal only if their ids are. */
  readonly id: string;
  /** The name's common attributes as text for messages, such as `O=Shop, CN=n1`. */
  readonly text: string;
  /** Its common name; null unless it has exactly one, in a known encoding. */
  readonly commonName: string | null;
}

/**
 * Parses a DER-encoded distinguished name.
 *
 * @throws {RangeError} if the bytes are malformed
 */
export function parseDistinguishedName(encoded: Uint8Array): DistinguishedName {
  const attributes = sequenceFieldReader(encoded).rest(TAG.set)
    .flatMap(({ content }) => new DerReader(content).rest(TAG.sequence))
    .map(({ content }) => {
      const fields = new DerReader(content);
      const label = ATTRIBUTE_LABELS_BY_OID.get(fields.next(TAG.oid).content.toHex());
      return { label, value: decodeAsn1String(fields.next()) };
    }).filter(({ label }) => label !== undefined);
  const common = attributes.filter(({ label }) => label === "CN");
  const text = attributes.map(({ label, value }) => `${label}=${value ?? "?"}`).join(", ");
  return {
    id: encoded.toHex(),
    text: printable(text),
    commonName: common.length === 1 ? common[0]!.value : null,
  };
}

/** Makes untrusted text safe for one line of a log: truncates it, and replaces control characters. */
export function printable(text: string): string {
  return text.slice(0, 200).toWellFormed().replace(/\p{C}/gu, "?");
}

/** Decodes bytes as Latin-1, with one character for each byte. */
export function latin1Of(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

function decodeAsn1String({ tag, content }: DerElement): string | null {
  if (tag === BMP_STRING_TAG) return decodeTextOrNull(UTF_16_DECODER, content);
  // Some programs write UTF-8 into this type, and OpenSSL writes Latin-1.
  if (tag === TELETEX_STRING_TAG) {
    return decodeTextOrNull(UTF_8_DECODER, content) ?? latin1Of(content);
  }
  return ASCII_COMPATIBLE_STRING_TAGS.includes(tag)
    ? decodeTextOrNull(UTF_8_DECODER, content)
    : null;
}

function decodeTextOrNull(decoder: TextDecoder, bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

const UTF_8_DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const UTF_16_DECODER = new TextDecoder("utf-16be", { fatal: true, ignoreBOM: true });
const TELETEX_STRING_TAG = 0x14;
const BMP_STRING_TAG = 0x1e;
/** UTF8String, NumericString, PrintableString, IA5String and VisibleString. */
const ASCII_COMPATIBLE_STRING_TAGS = [0x0c, 0x12, 0x13, 0x16, 0x1a];

/** The short labels of name attributes, keyed by the object identifier in hex. */
const ATTRIBUTE_LABELS_BY_OID: ReadonlyMap<string, string> = new Map([
  ["550403", "CN"],
  ["550406", "C"],
  ["550407", "L"],
  ["550408", "ST"],
  ["55040a", "O"],
  ["55040b", "OU"],
]);
