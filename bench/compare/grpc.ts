// Calls of etcd's KV service over gRPC: a POST over HTTP/2 with a framed message of protocol
// buffers.

import { concatBytes } from "@raftkv/core/bytes";
import type { Certificates } from "../../server/config/credential_files.ts";
import { messageTypeNamed } from "../../server/etcd/protocol/message_type.ts";
import type { Encodable } from "../../server/etcd/protocol/messages.ts";
import { type MethodName, METHODS } from "../../server/etcd/protocol/methods.ts";
import {
  encodeInChunks,
  maybeEncodeSmallGrpcMessage,
} from "../../server/etcd/protocol/protobuf.ts";
import type { GrpcClient } from "../../tests/support/harness/protocols/grpc_client.ts";
import type { Pairs } from "./system.ts";

/** A call of etcd's API. */
export interface GrpcCall {
  readonly name: MethodName;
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
  const type = messageTypeNamed(METHODS[name].request);
  const body = maybeEncodeSmallGrpcMessage(type, request) ??
    concatBytes([...encodeInChunks(type, request)].filter((piece) => piece !== null));
  return { name, path: METHODS[name].grpcPath, body, responseBytesMin: HEADER_BYTES_MIN };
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

/** Sends a call, and spends no time on decoding the response. Rejects unless the call succeeds. */
export async function send(client: GrpcClient, { name, path, body }: GrpcCall): Promise<void> {
  const status = await client.open(name).end(body).status();
  if (status !== "0") throw new Error(`Cannot call ${path}: grpc-status ${status}`);
}
