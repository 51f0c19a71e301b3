/**
 * Calls of etcd's KV service over gRPC: a POST over HTTP/2 with a framed message of protocol
 * buffers.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import type { IncomingHttpHeaders } from "node:http";
import { type ClientHttp2Session, connect, constants } from "node:http2";
import type { Pairs } from "./system.ts";

/** A call of the KV service. */
export interface GrpcCall {
  readonly path: string;
  /** The message in its frame. */
  readonly body: Uint8Array<ArrayBuffer>;
}

/** A write of one key. */
export function putCall(key: string, value: string): GrpcCall {
  return callOf("Put", putRequest(key, value));
}

/** A linearizable read of one key. */
export function rangeCall(key: string): GrpcCall {
  return callOf("Range", field(1, textBytes(key)));
}

/** A transaction that writes many keys. */
export function putAllCall(pairs: Pairs): GrpcCall {
  const puts = pairs.map(([key, value]) => field(2, field(2, putRequest(key, value))));
  return callOf("Txn", concatBytes(puts));
}

function putRequest(key: string, value: string): Uint8Array {
  return concatBytes([field(1, textBytes(key)), field(2, textBytes(value))]);
}

/** Returns a call whose frame has one byte for no compression, and the length in four. */
function callOf(method: string, message: Uint8Array): GrpcCall {
  const length = new Uint8Array(5);
  new DataView(length.buffer).setUint32(1, message.length);
  return { path: `/etcdserverpb.KV/${method}`, body: concatBytes([length, message]) };
}

/** A length-delimited field. */
function field(number: number, content: Uint8Array): Uint8Array {
  return concatBytes([new Uint8Array([number << 3 | 2, ...varint(content.length)]), content]);
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [value & 127 | 128, ...varint(value >>> 7)];
}

function textBytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** A client of one node, whose calls share a connection. */
export class GrpcClient {
  readonly #url: string;
  #session: ClientHttp2Session | null = null;

  constructor(url: string) {
    this.#url = url;
  }

  /** Sends a call; rejects unless its status is that of success. */
  send({ path, body }: GrpcCall): Promise<void> {
    const session = this.#connected();
    return new Promise((resolve, reject) => {
      const stream = session.request({
        [constants.HTTP2_HEADER_METHOD]: "POST",
        [constants.HTTP2_HEADER_PATH]: path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      const settle = ({ "grpc-status": status }: IncomingHttpHeaders) => {
        if (`${status}` === "0") resolve();
        else reject(new Error(`Cannot call ${path}: grpc-status ${status}`));
      };
      // A call that fails at once has its status in the headers, with no trailers.
      stream.on("response", (headers) => {
        if (headers["grpc-status"] !== undefined) settle(headers);
      });
      stream.on("trailers", settle);
      stream.on("error", reject);
      stream.on("close", () => reject(new Error(`Cannot call ${path}: The connection was lost`)));
      stream.resume();
      stream.end(body);
    });
  }

  /** Closes the connection; the next call opens another one. */
  close(): void {
    this.#session?.destroy();
    this.#session = null;
  }

  #connected(): ClientHttp2Session {
    if (this.#session === null || this.#session.closed || this.#session.destroyed) {
      this.#session = connect(this.#url);
      // Each call reports the error itself.
      this.#session.on("error", () => {});
    }
    return this.#session;
  }
}
