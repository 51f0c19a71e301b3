// Holds the bytes of an HTTP/1.1 connection from their arrival until they are parsed.

import { Buffer } from "node:buffer";
import { ApiError } from "@raftkv/core/api";
import { malformedRequestError } from "./headers.ts";

/** The received bytes that are still to be parsed. */
export class Http1InputBuffer {
  /** The unparsed bytes are those from `#at` to `#end`. */
  #buffer = Buffer.alloc(0);
  #at = 0;
  #end = 0;
  /**
   * How many bytes of an incomplete line or head were already searched for its end, so that none is
   * searched twice.
   */
  #searchedBytes = 0;

  /** Number of bytes that are still to be parsed. */
  get sizeBytes(): number {
    return this.#end - this.#at;
  }

  /**
   * Returns the buffer for the next socket read. That read may overwrite bytes that were returned
   * earlier.
   *
   * @param bufferBytes The size of the buffer. It is ignored while unparsed bytes remain.
   */
  space(bufferBytes: number): Uint8Array {
    if (this.sizeBytes === 0) {
      this.#at = this.#end = 0;
      if (this.#buffer.length !== bufferBytes) this.#buffer = Buffer.alloc(bufferBytes);
    } else if (this.#end === this.#buffer.length) {
      const from = this.#buffer;
      if (this.#at === 0) this.#buffer = Buffer.alloc(2 * from.length);
      from.copy(this.#buffer, 0, this.#at, this.#end);
      this.#end -= this.#at;
      this.#at = 0;
    }
    return this.#end === 0 ? this.#buffer : this.#buffer.subarray(this.#end);
  }

  /** Records how many bytes were read into the buffer from `space`. */
  received(sizeBytes: number): void {
    this.#end += sizeBytes;
  }

  /**
   * Consumes up to `bytesMax` of the received bytes. The result is valid until the next call of
   * `space`.
   */
  takeBytes(bytesMax: number): Uint8Array {
    const { buffer, byteOffset } = this.#buffer;
    const sizeBytes = Math.min(this.sizeBytes, bytesMax);
    this.#at += sizeBytes;
    // Not a `Buffer`, because its `slice` does not copy, and callers rely on a copy.
    return new Uint8Array(buffer, byteOffset + this.#at - sizeBytes, sizeBytes);
  }

  /**
   * Consumes one line, or all lines up to the first empty one, including the line ends. Returns
   * null if they have not fully arrived.
   *
   * @throws {ApiError} if a line ends without a carriage return, or the text is too long
   */
  takeText(until: "line end" | "empty line", bytesMax: number): string | null {
    const buffer = this.#buffer;
    const from = this.#at;
    if (from === this.#end) return null;
    const to = Math.min(this.#end, from + bytesMax);
    if (until === "empty line" && this.#searchedBytes === 0 && buffer[from] !== CARRIAGE_RETURN) {
      // Most heads are small and arrive whole: the runtime finds their end faster than the loop.
      const text = buffer.toString("latin1", from, Math.min(to, from + SMALL_HEAD_BYTES));
      const size = text.indexOf("\r\n\r\n") + 4;
      if (size >= 4) {
        this.#at += size;
        return text.slice(0, size);
      }
    }
    for (let at = from + this.#searchedBytes; at < to; at++) {
      if (buffer[at] !== LINE_FEED) continue;
      if (at === from || buffer[at - 1] !== CARRIAGE_RETURN) {
        throw malformedRequestError("A line ends without a carriage return.");
      }
      const isEmpty = at - 1 === from || buffer[at - 2] === LINE_FEED;
      if (!isEmpty && until === "empty line") continue;
      this.#at = at + 1;
      this.#searchedBytes = 0;
      return buffer.toString("latin1", from, this.#at);
    }
    if (to === from + bytesMax) throw new ApiError("headers_too_large");
    this.#searchedBytes = to - from;
    return null;
  }
}

const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
const SMALL_HEAD_BYTES = 1_024;
