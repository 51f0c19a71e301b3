// Reads lines and fixed numbers of bytes from a simulated socket. The HTTP, WebSocket and gRPC
// clients in this directory parse their responses with it.

import { concatBytes } from "@raftkv/core/bytes";
import type { Socket } from "./socket.ts";

/** The status and the headers of an HTTP/1.1 response. */
export interface ResponseHead {
  readonly status: number;
  readonly headers: Headers;
}

/** A buffered reader of a socket. A read rejects if the connection ends before it is complete. */
export class SocketReader {
  readonly socket: Socket;
  /** The number of bytes that have arrived. */
  receivedBytes = 0;
  /** Called each time the reader needs more bytes than it has buffered. */
  onDrained: () => void = () => {};
  #buffer: Uint8Array = new Uint8Array();

  constructor(socket: Socket) {
    this.socket = socket;
  }

  /** Returns exactly `count` bytes. */
  async bytes(count: number): Promise<Uint8Array> {
    const parts = [this.#buffer];
    for (let size = this.#buffer.length; size < count; size += parts.at(-1)!.length) {
      parts.push(await this.#receive());
    }
    const all = parts.length === 1 ? this.#buffer : concatBytes(parts);
    this.#buffer = all.subarray(count);
    return all.subarray(0, count);
  }

  /** Returns a line without its CR LF. */
  async line(): Promise<string> {
    while (!this.#buffer.includes(LINE_FEED)) {
      this.#buffer = concatBytes([this.#buffer, await this.#receive()]);
    }
    const end = this.#buffer.indexOf(LINE_FEED);
    const line = String.fromCharCode(...this.#buffer.subarray(0, end - 1));
    this.#buffer = this.#buffer.subarray(end + 1);
    return line;
  }

  /** Returns the head of an HTTP/1.1 response. */
  async head(): Promise<ResponseHead> {
    const status = Number((await this.line()).split(" ")[1]);
    const headers = new Headers();
    for (let line; (line = await this.line()) !== "";) {
      const colon = line.indexOf(":");
      headers.append(line.slice(0, colon), line.slice(colon + 1));
    }
    return { status, headers };
  }

  async #receive(): Promise<Uint8Array> {
    this.onDrained();
    const bytes = await this.socket.receive();
    if (bytes === null) throw new Error("Connection closed before message completed");
    this.receivedBytes += bytes.length;
    return bytes;
  }
}

const LINE_FEED = 10;

/** Decodes a big-endian unsigned integer. */
export function decodeBigEndianUint(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}

/** Encodes the head of an HTTP/1.1 request. */
export function encodeRequestHead(method: string, url: URL, headers: Headers): Uint8Array {
  let text = `${method} ${url.pathname}${url.search} HTTP/1.1\r\nhost: ${url.host}\r\n`;
  for (const [name, value] of headers) text += `${name}: ${value}\r\n`;
  return new TextEncoder().encode(`${text}\r\n`);
}
