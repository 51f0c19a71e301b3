// Writes the responses of an HTTP/1.1 connection.

import { Buffer } from "node:buffer";
import { STATUS_TEXT, type StatusCode } from "@std/http/status";
import { freeBytes } from "@raftkv/core/internal";
import { JOINED_BYTES_MAX, joinParts, sizeBytesOf } from "../joined_parts.ts";
import type { HttpResponse } from "../message.ts";

/** Properties of a response that its request and its connection decide. */
export interface ResponseOptions {
  /** Whether the body is left out. */
  readonly isHead: boolean;
  /** Whether the client understands a body in chunks. */
  readonly takesChunks: boolean;
  /** Whether the connection stays open. */
  readonly keepsAlive: boolean;
  /** The Date header. */
  readonly dateText: string;
}

/** The responses of a connection that are to be written together. */
export class ResponseWriter {
  /** Text is joined before it is encoded: a small response is one string. */
  #text = "";
  #parts: Uint8Array[] = [];
  /** Holds the first response of each write, if that is small. */
  #buffer: Uint8Array | undefined;
  /** The bodies and joined parts that are freed once they are written. */
  readonly #owned: Uint8Array[] = [];

  /** Whether it holds so much that further responses are not worth waiting for. */
  get isFull(): boolean {
    return sizeBytesOf(this.#parts) + this.#text.length > FULL_BYTES;
  }

  /** Adds status line, headers and body; a stream's body is to follow. */
  add(
    { status, headers, body }: HttpResponse,
    { isHead, takesChunks, keepsAlive, dateText }: ResponseOptions,
  ): void {
    let head = headOf(status, headers) + `date: ${dateText}\r\n`;
    if (!keepsAlive) head += "connection: close\r\n";
    else if (!takesChunks) head += "connection: keep-alive\r\n";
    if (typeof body === "string" && !isHead && this.#maybeAddAscii(head, body)) return;
    // A long text would be copied once to learn its length, and once more to join the head.
    if (typeof body === "string" && body.length > FULL_BYTES) body = encoder.encode(body);
    if (body instanceof ReadableStream) {
      if (takesChunks) head += "transfer-encoding: chunked\r\n";
      this.#text += `${head}\r\n`;
    } else if (typeof body === "string") {
      this.#text += `${head}content-length: ${Buffer.byteLength(body)}\r\n\r\n${
        isHead ? "" : body
      }`;
    } else {
      // A 204 and a 304 have no body whose length could be told.
      const length = status === 204 || status === 304
        ? ""
        : `content-length: ${body?.length ?? 0}\r\n`;
      this.#text += `${head}${length}\r\n`;
      if (body === null || isHead) return;
      this.addBytes(body);
      this.#owned.push(body);
    }
  }

  /** Adds the usual response without measuring its body or allocating bytes, and returns whether it did. */
  #maybeAddAscii(head: string, body: string): boolean {
    const text = `${head}content-length: ${body.length}\r\n\r\n${body}`;
    if (text.length > BUFFER_BYTES || this.#text !== "" || this.#parts.length > 0) return false;
    const { read, written } = encoder.encodeInto(
      text,
      this.#buffer ??= new Uint8Array(BUFFER_BYTES),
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
    if (parts.length <= 1 || sizeBytesOf(parts) > JOINED_BYTES_MAX) return parts;
    const joined = joinParts(parts);
    this.release();
    this.#owned.push(joined);
    return [joined];
  }

  /** Frees the bytes of the last `take`; to be called when they are written. */
  release(): void {
    while (this.#owned.length > 0) freeBytes(this.#owned.pop()!);
  }

  #flushText(): void {
    if (this.#text !== "") this.#parts.push(Buffer.from(this.#text));
    this.#text = "";
  }
}

/** A header of the last response, and that response's head up to it. */
interface SentHeader {
  readonly name: string;
  readonly value: string;
  /** Null until a second response has it. */
  head: string | null;
}

/** Most responses begin as the one before them, on whatever connection. */
const last = { status: 0, headers: [] as SentHeader[] };

/** Returns the status line and the headers. */
function headOf(status: number, headers: HttpResponse["headers"]): string {
  let isSame = status === last.status;
  last.status = 0;
  let head = status === 200
    ? "HTTP/1.1 200 OK\r\n"
    : `HTTP/1.1 ${status} ${STATUS_TEXT[status as StatusCode]}\r\n`;
  let at = 0;
  for (const name in headers) {
    const value = headers[name] ?? "";
    const sent = last.headers[at];
    isSame &&= sent?.name === name && sent.value === value;
    // `join` makes one string, where `+` makes a tree that each response would walk again.
    if (isSame) head = sent!.head ??= [head, name, ": ", value, "\r\n"].join("");
    else {
      // Otherwise a value could end the head and begin another response.
      if (NOT_IN_A_VALUE.test(value)) {
        throw new TypeError(`Cannot send the header ${name}: ${value}`);
      }
      head += `${name}: ${value}\r\n`;
      last.headers[at] = { name, value, head: null };
    }
    at++;
  }
  if (last.headers.length > at) last.headers.length = at;
  last.status = status;
  return head;
}

/** Returns an empty part of a body, after which the next `sizeBytes` leave as one chunk. */
export function beginChunk(sizeBytes: number): Uint8Array {
  return Object.assign(new Uint8Array(), { chunkBytes: sizeBytes });
}

/** Frames the parts of a body in chunks (RFC 9112, section 7.1). */
export class ChunkFramer {
  /** The bytes that the open chunk lacks. */
  #leftBytes = 0;

  frame(part: Uint8Array & { readonly chunkBytes?: number }): Uint8Array {
    const sizeBytes = part.chunkBytes ?? part.length;
    // An empty chunk would be the last.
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
const BUFFER_BYTES = 2_048;
const FULL_BYTES = 65_536;
const LINE_END = Buffer.from("\r\n");
const NOT_IN_A_VALUE = /[^\t\x20-\x7e\x80-\xff]/;
