// Writes the responses of an HTTP/1.1 connection.

import { Buffer } from "node:buffer";
import { STATUS_TEXT, type StatusCode } from "@std/http/status";
import { freeIfTransient } from "@raftkv/core/codec";
import { JOINED_WRITE_BYTES_MAX, joinParts, totalBytesOfParts } from "../joined_parts.ts";
import type { HttpResponse } from "../message.ts";

/** Properties of a response that its request and its connection decide. */
interface ResponseOptions {
  /** Whether the body is left out. */
  readonly isHead: boolean;
  /** Whether the client understands a body in chunks. */
  readonly takesChunks: boolean;
  /** Whether the connection stays open. */
  readonly keepsAlive: boolean;
  /** The Date header. */
  readonly dateText: string;
}

/** Collects the responses of a connection, so that several can be sent in one write. */
export class ResponseBuffer {
  /** Text is joined before it is encoded: a small response is one string. */
  #text = "";
  #parts: Uint8Array[] = [];
  /**
   * A reusable buffer for the first response of each write, if that is small and its body is an
   * ASCII string.
   */
  #buffer: Uint8Array | undefined;
  /** The bodies and joined parts that are freed once they are written. */
  readonly #owned: Uint8Array[] = [];

  /** Whether so much is buffered that it should be written without waiting for further responses. */
  get isFull(): boolean {
    return totalBytesOfParts(this.#parts) + this.#text.length > FLUSH_THRESHOLD_BYTES;
  }

  /**
   * Adds the status line, the headers and the body of a response. If the body is a stream, the
   * caller adds it later with `addBytes`.
   */
  add(
    { status, headers, body }: HttpResponse,
    { isHead, takesChunks, keepsAlive, dateText }: ResponseOptions,
  ): void {
    let head = formatResponseHead(status, headers) + `date: ${dateText}\r\n`;
    if (!keepsAlive) head += "connection: close\r\n";
    else if (!takesChunks) head += "connection: keep-alive\r\n";
    if (typeof body === "string" && !isHead && this.#maybeAddAscii(head, body)) return;
    // A long text would be copied once to learn its length, and once more to join the head.
    if (typeof body === "string" && body.length > FLUSH_THRESHOLD_BYTES) {
      body = encoder.encode(body);
    }
    if (body instanceof ReadableStream) {
      if (takesChunks) head += "transfer-encoding: chunked\r\n";
      this.#text += `${head}\r\n`;
    } else if (typeof body === "string") {
      this.#text += `${head}content-length: ${Buffer.byteLength(body)}\r\n\r\n${
        isHead ? "" : body
      }`;
    } else {
      // A 204 and a 304 have no body, and so get no `Content-Length`.
      const length = status === 204 || status === 304
        ? ""
        : `content-length: ${body?.length ?? 0}\r\n`;
      this.#text += `${head}${length}\r\n`;
      if (body === null || isHead) return;
      this.addBytes(body);
      this.#owned.push(body);
    }
  }

  /**
   * The fast path for a small ASCII response: adds it without measuring the body or allocating
   * bytes. Returns whether it applied.
   */
  #maybeAddAscii(head: string, body: string): boolean {
    const text = `${head}content-length: ${body.length}\r\n\r\n${body}`;
    if (text.length > SMALL_RESPONSE_BUFFER_BYTES || this.#text !== "" || this.#parts.length > 0) {
      return false;
    }
    const { read, written } = encoder.encodeInto(
      text,
      this.#buffer ??= new Uint8Array(SMALL_RESPONSE_BUFFER_BYTES),
    );
    if (read < text.length || written > read) return false;
    this.#parts = [this.#buffer.subarray(0, written)];
    return true;
  }

  /** Adds bytes as they are. */
  addBytes(bytes: Uint8Array): void {
    this.#flushText();
    this.#parts.push(bytes);
  }

  /**
   * Returns all that was added since the last call, valid until the next `add`. Small parts are joined, so
   * that one write takes them.
   */
  take(): readonly Uint8Array[] {
    this.#flushText();
    const parts = this.#parts;
    this.#parts = [];
    if (parts.length <= 1 || totalBytesOfParts(parts) > JOINED_WRITE_BYTES_MAX) return parts;
    const joined = joinParts(parts);
    this.release();
    this.#owned.push(joined);
    return [joined];
  }

  /** Frees the bytes of the last `take`; to be called when they are written. */
  release(): void {
    while (this.#owned.length > 0) freeIfTransient(this.#owned.pop()!);
  }

  #flushText(): void {
    if (this.#text !== "") this.#parts.push(Buffer.from(this.#text));
    this.#text = "";
  }
}

/**
 * A header of the previous response, with the cached text of the status line and all headers up to
 * this one.
 */
interface HeaderWithCachedHeadPrefix {
  readonly name: string;
  readonly value: string;
  /** The cached text; null until a second response begins with the same status and headers. */
  head: string | null;
}

/**
 * The status and headers of the previous response on any connection. Most responses begin the same
 * way, so their text is reused.
 */
const previousResponseHead = { status: 0, headers: [] as HeaderWithCachedHeadPrefix[] };

/** Returns the status line and the headers. */
function formatResponseHead(status: number, headers: HttpResponse["headers"]): string {
  let isSame = status === previousResponseHead.status;
  previousResponseHead.status = 0;
  let head = status === 200
    ? "HTTP/1.1 200 OK\r\n"
    : `HTTP/1.1 ${status} ${STATUS_TEXT[status as StatusCode]}\r\n`;
  let at = 0;
  for (const name in headers) {
    const value = headers[name] ?? "";
    const sent = previousResponseHead.headers[at];
    isSame &&= sent?.name === name && sent.value === value;
    // `join` makes one string, where `+` makes a tree that each response would walk again.
    if (isSame) head = sent!.head ??= [head, name, ": ", value, "\r\n"].join("");
    else {
      // Prevents response splitting: a line break in a value could end the headers and begin
      // another response.
      if (INVALID_HEADER_VALUE_PATTERN.test(value)) {
        throw new TypeError(`Cannot send the header ${name}: ${value}`);
      }
      head += `${name}: ${value}\r\n`;
      previousResponseHead.headers[at] = { name, value, head: null };
    }
    at++;
  }
  if (previousResponseHead.headers.length > at) previousResponseHead.headers.length = at;
  previousResponseHead.status = status;
  return head;
}

/**
 * Returns an empty marker for a body stream. It tells `ChunkFramer` to send the next `sizeBytes`
 * bytes as one HTTP chunk.
 */
export function chunkSizeHintForFramer(sizeBytes: number): Uint8Array {
  return Object.assign(new Uint8Array(), { chunkBytes: sizeBytes });
}

/** Frames the parts of a body in chunks (RFC 9112, section 7.1). */
export class ChunkFramer {
  /** How many bytes of the current HTTP chunk are still to come. */
  #leftBytes = 0;

  frame(part: Uint8Array & { readonly chunkBytes?: number }): Uint8Array {
    const sizeBytes = part.chunkBytes ?? part.length;
    // A chunk of size 0 would end the body.
    if (sizeBytes === 0) return part;
    const framed = [part];
    if (this.#leftBytes === 0) {
      this.#leftBytes = sizeBytes;
      framed.unshift(Buffer.from(`${sizeBytes.toString(16)}\r\n`));
    }
    this.#leftBytes -= part.length;
    if (this.#leftBytes === 0) framed.push(LINE_END);
    return framed.length === 1 ? part : Buffer.concat(framed);
  }
}

/** The end of a body in chunks. */
export const LAST_CHUNK: Uint8Array = Buffer.from("0\r\n\r\n");

const encoder = new TextEncoder();
const SMALL_RESPONSE_BUFFER_BYTES = 2_048;
const FLUSH_THRESHOLD_BYTES = 65_536;
const LINE_END = Buffer.from("\r\n");
const INVALID_HEADER_VALUE_PATTERN = /[^\t\x20-\x7e\x80-\xff]/;
