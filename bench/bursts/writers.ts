// A connection of each protocol that sends puts without waiting for their responses.

import { messageTypeNamed } from "../../server/etcd/protocol/message_type.ts";
import type { Decoded } from "../../server/etcd/protocol/messages.ts";
import { decode } from "../../server/etcd/protocol/protobuf.ts";
import { putCall } from "../compare/grpc.ts";
import { GrpcCaller } from "../compare/grpc_caller.ts";
import { httpRequestOf } from "../compare/http_caller.ts";
import { openWire } from "../compare/wire.ts";

/** One connection. */
export interface Writer extends Disposable {
  /** Sends a put after all earlier ones, and returns its revision. */
  put(key: string, value: string): Promise<number>;
}

/** The functions that connect to a node without TLS. Each put tells the node its timeout. */
export const WRITERS = {
  http1: openHttp1,
  http2: openHttp2,
  grpc: openGrpc,
  websocket: openWebSocket,
} satisfies Record<string, (url: string, timeoutMs: number) => Promise<Writer>>;

const encoder = new TextEncoder();
/** It gives one character for each byte. */
const decoder = new TextDecoder("latin1");

async function openHttp1(url: string, timeoutMs: number): Promise<Writer> {
  const waiting: PromiseWithResolvers<string>[] = [];
  const onBytes = (bytes: Uint8Array) => {
    const text = decoder.decode(bytes);
    for (let at = 0;;) {
      const headEnd = text.indexOf("\r\n\r\n", at);
      if (headEnd < 0) return at;
      const [, bodyBytes = 0] = /^content-length: (\d+)/im.exec(text.slice(at, headEnd)) ?? [];
      const end = headEnd + 4 + Number(bodyBytes);
      if (end > text.length) return at;
      waiting.shift()!.resolve(text.slice(headEnd + 4, end));
      at = end;
    }
  };
  const onFailure = (error: unknown) => waiting.forEach(({ reject }) => reject(error));
  const wire = await openWire(new URL(url), { tls: {}, protocol: "http/1.1", onBytes, onFailure });
  let written = Promise.resolve();
  return {
    put(key, value) {
      const request = httpRequestOf({}, `${key}?timeout=${timeoutMs}`, JSON.stringify(value));
      written = written.then(() => wire.write(request));
      waiting.push(Promise.withResolvers());
      return waiting.at(-1)!.promise.then(revisionOf);
    },
    [Symbol.dispose]: () => wire[Symbol.dispose](),
  };
}

async function openHttp2(url: string, timeoutMs: number): Promise<Writer> {
  const caller = await GrpcCaller.connect({ url, tls: {} });
  return {
    async put(key, value) {
      const path = `/v1/kv/${key}?timeout=${timeoutMs}`;
      const body = encoder.encode(JSON.stringify({ value }));
      const bytes = await caller.call({ httpMethod: "PUT", path, body, responseBytesMin: 1 });
      return revisionOf(decoder.decode(bytes));
    },
    [Symbol.dispose]: () => caller[Symbol.dispose](),
  };
}

async function openGrpc(url: string, timeoutMs: number): Promise<Writer> {
  const caller = await GrpcCaller.connect({ url, tls: {}, timeoutMs });
  return {
    async put(key, value) {
      const bytes = await caller.call(putCall(key, value));
      const { header } = decode(messageTypeNamed("PutResponse"), bytes) as Decoded<"PutResponse">;
      return Number(header!.revision);
    },
    [Symbol.dispose]: () => caller[Symbol.dispose](),
  };
}

async function openWebSocket(url: string, timeoutMs: number): Promise<Writer> {
  const socket = new WebSocket(`${url.replace(/^http/, "ws")}/v1/ws`, "raftkv.v1");
  await new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = () => reject(new Error(`Cannot open a socket to ${url}`));
  });
  const calls: PromiseWithResolvers<string>[] = [];
  socket.onmessage = ({ data }) => {
    for (const { id, result, error } of [JSON.parse(data)].flat()) {
      calls[id]?.resolve(JSON.stringify(result ?? error));
    }
  };
  socket.onclose = ({ code }) => {
    const error = new Error(`Cannot put: The socket is closed with ${code}`);
    for (const { reject } of calls) reject(error);
  };
  return {
    put(key, value) {
      socket.send(JSON.stringify({ id: calls.length, op: "put", key, value, timeout: timeoutMs }));
      calls.push(Promise.withResolvers());
      return calls.at(-1)!.promise.then(revisionOf);
    },
    [Symbol.dispose]: () => socket.close(),
  };
}

/** Reads the beginning of a response in JSON. Throws if that is a failure. */
function revisionOf(json: string): number {
  const [, code] = /"code":"(\w+)"/.exec(json) ?? [];
  const [, revision] = /"revision":(\d+)/.exec(json) ?? [];
  if (code !== undefined || revision === undefined) throw new Error(`Cannot put: ${code ?? json}`);
  return Number(revision);
}
