// Collects the body of an HTTP/1.1 request that does not arrive with its head (RFC 9112, sections 6 and 7).

import { ApiError } from "@raftkv/core/api";
import { allocateTransientBytes, freeIfTransient } from "@raftkv/core/codec";
import { malformedRequestError, parseHeaders } from "./headers.ts";
import type { Http1InputBuffer } from "./input.ts";

/**
 * Collects a request body, either of a known length or chunked. It allocates memory for the bytes
 * that have arrived, not for the announced size.
 */
export class Http1BodyCollector {
  readonly #isChunked: boolean;
  readonly #sizeBytesMax: number;
  #next: "chunk size" | "data" | "data end" | "trailers";
  #bytes: Uint8Array = NO_BYTES;
  #sizeBytes = 0;
  /** Bytes until the end of the body or chunk. */
  #left = 0;
  #extensionBytes = 0;

  /**
   * @param sizeBytes The length of the body; null if it comes in chunks.
   * @throws {ApiError} if the body exceeds the limit
   */
  constructor(sizeBytes: number | null, sizeBytesMax: number) {
    this.#sizeBytesMax = sizeBytesMax;
    this.#isChunked = sizeBytes === null;
    this.#next = this.#isChunked ? "chunk size" : "data";
    this.#announce(sizeBytes ?? 0);
  }

  /** The bytes that have arrived. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Returns the buffer into which the next bytes of the body can be read without a copy; null for a
   * chunked body.
   */
  space(): Uint8Array | null {
    if (this.#isChunked) return null;
    const end = this.#sizeBytes + Math.min(this.#left, BODY_READ_BYTES);
    if (this.#sizeBytes === this.#bytes.length) this.#growTo(end);
    return this.#bytes.subarray(this.#sizeBytes, end);
  }

  /** Records how many bytes were read into the buffer from `space`. */
  received(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    this.#left -= sizeBytes;
  }

  /**
   * Consumes the bytes that have arrived. Returns the body once it is complete, and else null. The
   * caller may free the returned bytes.
   *
   * @throws {ApiError} if the body exceeds the limit, or its chunked encoding is malformed
   */
  read(input: Http1InputBuffer): Uint8Array | null {
    for (;;) {
      if (this.#next === "data") {
        this.#append(input.takeBytes(this.#left));
        if (this.#left > 0) return null;
        if (!this.#isChunked) break;
        this.#next = "data end";
      }
      const isLast = this.#next === "trailers";
      const text = input.takeText(isLast ? "empty line" : "line end", CHUNK_METADATA_BYTES_MAX);
      if (text === null) return null;
      if (isLast) {
        // The node ignores trailers, but checks that they are valid headers and do not redefine the
        // body's length.
        parseHeaders(`Transfer-Encoding: chunked\r\n${text.slice(0, -2)}`);
        break;
      }
      if (this.#next === "chunk size") this.#readSize(text);
      else if (text === "\r\n") this.#next = "chunk size";
      else throw malformedRequestError("A chunk is longer than its declared size.");
    }
    return this.#bytes.subarray(0, this.#sizeBytes);
  }

  #readSize(line: string): void {
    const [, digits, extensions = ""] = CHUNK_SIZE_LINE_PATTERN.exec(line) ?? [];
    if (digits === undefined) {
      throw malformedRequestError("The size of a chunk is not a hexadecimal number.");
    }
    this.#extensionBytes += extensions.length;
    if (this.#extensionBytes > CHUNK_METADATA_BYTES_MAX) throw new ApiError("headers_too_large");
    this.#announce(parseInt(digits, 16));
    this.#next = this.#left === 0 ? "trailers" : "data";
  }

  #announce(sizeBytes: number): void {
    if (this.#sizeBytes + sizeBytes > this.#sizeBytesMax) throw new ApiError("body_too_large");
    this.#left = sizeBytes;
  }

  #append(bytes: Uint8Array): void {
    const sizeBytes = this.#sizeBytes + bytes.length;
    if (sizeBytes > this.#bytes.length) this.#growTo(sizeBytes);
    this.#bytes.set(bytes, this.#sizeBytes);
    this.received(bytes.length);
  }

  #growTo(sizeBytes: number): void {
    const announcedBytes = this.#isChunked ? Infinity : this.#sizeBytes + this.#left;
    const wantedBytes = Math.max(sizeBytes, 2 * this.#bytes.length, INITIAL_BUFFER_BYTES);
    const larger = allocateTransientBytes(Math.min(announcedBytes, wantedBytes));
    larger.set(this.#bytes.subarray(0, this.#sizeBytes));
    freeIfTransient(this.#bytes);
    this.#bytes = larger;
  }
}

/** Most bytes of one read while a large body arrives. */
export const BODY_READ_BYTES = 65_536;

/**
 * Matches the line that begins a chunk: its size, and extensions (RFC 9112, section 7.1.1), which
 * the node ignores.
 */
const CHUNK_SIZE_LINE_PATTERN = /^([\da-f]+)([ \t]*;[\t\x20-\x7e\x80-\xff]*)?\r\n$/i;

const INITIAL_BUFFER_BYTES = 16_384;
const NO_BYTES = new Uint8Array();
/** The size limit for the extensions of all chunks together, and also for the trailers. */
const CHUNK_METADATA_BYTES_MAX = 16_384;
