/**
 * Calls of etcd's KV service over gRPC: a POST over HTTP/2 with a framed message of protocol
 * buffers.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import type { IncomingHttpHeaders } from "node:http";
import { type ClientHttp2Session, connect, constants } from "node:http2";
import type { Certificates } from "../../server/config/credential_files.ts";
import { typeOf } from "../../server/etcd/protocol/message_type.ts";
import type { Decoded, Encodable } from "../../server/etcd/protocol/messages.ts";
import { type MethodName, METHODS } from "../../server/etcd/protocol/methods.ts";
import { decode, encode, encodeInPieces } from "../../server/etcd/protocol/protobuf.ts";
import { PREFIX_BYTES } from "../../server/listener/grpc.ts";
import type { Pairs } from "./system.ts";

/** A call of etcd's API. */
export interface GrpcCall {
  readonly path: string;
  /** The message after its prefix. */
  readonly body: Uint8Array;
  /** The least size of its response, if it succeeds. */
  readonly responseBytesMin: number;
}

/** Returns a call of a method. */
export function callOf<Name extends MethodName>(
  name: Name,
  request: Encodable<typeof METHODS[Name]["request"]>,
): GrpcCall {
  const type = typeOf(METHODS[name].request);
  const body = encode(type, request) ??
    concatBytes([...encodeInPieces(type, request)].filter((piece) => piece !== null));
  return { path: METHODS[name].grpcPath, body, responseBytesMin: HEADER_BYTES_MIN };
}

/** A write of one key. Keys and values are ASCII. */
export function putCall(key: string, value: string): GrpcCall {
  return callOf("put", { key, value });
}

/** A linearizable read of one key. */
export function rangeCall(key: string): GrpcCall {
  return callOf("range", { key });
}

/** A transaction that writes many keys. */
export function putAllCall(pairs: Pairs): GrpcCall {
  return callOf("txn", { success: pairs.map(([key, value]) => ({ requestPut: { key, value } })) });
}

/** A response with nothing but a header is no smaller. */
const HEADER_BYTES_MIN = 20;

/** The CA that a client trusts, and its own certificate, in PEM. */
export type ClientTls = Partial<Certificates>;

/** A client of one node, whose calls share a connection. */
export class GrpcClient {
  readonly #url: string;
  readonly #tls: ClientTls;
  #session: ClientHttp2Session | null = null;

  constructor(url: string, tls: ClientTls = {}) {
    this.#url = url;
    this.#tls = tls;
  }

  /** Calls a method, and returns its response. */
  async ask<Name extends MethodName>(
    name: Name,
    request: Encodable<typeof METHODS[Name]["request"]>,
  ): Promise<Decoded<typeof METHODS[Name]["response"]>> {
    const message = (await this.send(callOf(name, request))).subarray(PREFIX_BYTES);
    return decode(typeOf(METHODS[name].response), message) as Decoded<
      typeof METHODS[Name]["response"]
    >;
  }

  /** Sends a call, and returns the body of its response. Rejects unless its status is that of success. */
  send({ path, body }: GrpcCall): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    const session = this.#connected();
    return new Promise((resolve, reject) => {
      const stream = session.request({
        [constants.HTTP2_HEADER_METHOD]: "POST",
        [constants.HTTP2_HEADER_PATH]: path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      const settle = ({ "grpc-status": status }: IncomingHttpHeaders) => {
        if (`${status}` === "0") resolve(concatBytes(parts));
        else reject(new Error(`Cannot call ${path}: grpc-status ${status}`));
      };
      // A call that fails at once has its status in the headers, with no trailers.
      stream.on("response", (headers) => {
        if (headers["grpc-status"] !== undefined) settle(headers);
      });
      stream.on("trailers", settle);
      stream.on("error", reject);
      stream.on("close", () => reject(new Error(`Cannot call ${path}: The connection was lost`)));
      stream.on("data", (part: Uint8Array) => parts.push(part));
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
      this.#session = connect(this.#url, { ...this.#tls });
      // Each call reports the error itself.
      this.#session.on("error", () => {});
    }
    return this.#session;
  }
}
