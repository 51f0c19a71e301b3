// etcd's API over gRPC and over its JSON gateway.

import { Buffer } from "node:buffer";
import { LIMITS } from "@raftkv/core";
import { STORED_KEY_BYTES_MAX } from "../../../core/kv/records/record.ts";
import { ETCD_ERRORS, STATUS } from "../../../server/etcd/protocol/status.ts";
import { framed, GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import type { Call, Client, Transport } from "../transport.ts";
import { newWire, openNode, traceHeaders } from "./connections.ts";
import { REASONS } from "./reasons.ts";

const ETCD = {
  isInProcess: false,
  limits: { keyBytesMax: STORED_KEY_BYTES_MAX, valueBytesMax: LIMITS.requestBytesMax },
  storedKeyOf: (key: string) => key,
};

const GRPC_METHODS = { get: "Range", put: "Put", delete: "DeleteRange" } as const;
const GATEWAY_METHODS = { get: "range", put: "put", delete: "deleterange" } as const;

export const ETCD_GRPC: Transport = {
  ...ETCD,
  name: "etcd, gRPC",
  exceptions: { exactlyOnce: REASONS.noRequestIds },
  pathOf: (call) => ({ routes: [`POST /etcdserverpb.KV/${GRPC_METHODS[call]}`] }),
  async open(options, owned) {
    const node = await openNode(options, owned);
    const client = grpcClientOf(owned.use(new GrpcClient(node.url)), options.token);
    return { node, client, wire: newWire() };
  },
};

export const ETCD_GATEWAY: Transport = {
  ...ETCD,
  name: "etcd, JSON gateway",
  exceptions: { exactlyOnce: REASONS.noRequestIds, writeOrder: REASONS.separateConnections },
  pathOf: (call) => ({ routes: [`POST /v3/kv/${GATEWAY_METHODS[call]}`] }),
  async open(options, owned) {
    const node = await openNode(options, owned);
    const http = owned.use(Deno.createHttpClient({}));
    const client = gatewayClientOf(node.url, { http, token: options.token });
    return { node, client, wire: newWire() };
  },
};

function grpcClientOf(grpc: GrpcClient, token: () => string): Client {
  /** Resolves when all earlier writes are sent. Writes whose frames interleave have no order. */
  let sent: Promise<unknown> = Promise.resolve();
  const metadata = () => ({ token: token(), ...traceHeaders() });
  const write = async (name: "put" | "deleteRange", message: Uint8Array) => {
    const [earlier, headers] = [sent, metadata()];
    const { promise, resolve } = Promise.withResolvers<unknown>();
    sent = promise;
    await earlier;
    const call = grpc.open(name, headers);
    call.stream.once("finish", resolve).once("close", resolve);
    checkStatus(await call.end(message).status());
  };
  return {
    async get(key) {
      const call = grpc.open("range", metadata()).send({ key: Buffer.from(key) }).end();
      const response = await call.next();
      checkStatus(await call.status());
      const found = response?.kvs[0];
      return found === undefined ? null : Buffer.from(found.value).toString();
    },
    put: (key, value) =>
      write("put", framed("PutRequest", { key: Buffer.from(key), value: Buffer.from(value) })),
    delete: (key) => write("deleteRange", framed("DeleteRangeRequest", { key: Buffer.from(key) })),
  };
}

function gatewayClientOf(
  url: string,
  { http, token }: { readonly http: Deno.HttpClient; readonly token: () => string },
): Client {
  const post = async (call: Call, request: object) => {
    const response = await fetch(`${url}/v3/kv/${GATEWAY_METHODS[call]}`, {
      method: "POST",
      headers: { authorization: token(), ...traceHeaders() },
      body: JSON.stringify(request),
      client: http,
    });
    const reply = await response.json();
    if (!response.ok) throw errorOf(reply.code, reply.message);
    return reply;
  };
  return {
    async get(key) {
      const { kvs } = await post("get", { key: btoa(key) });
      return kvs === undefined ? null : atob(kvs[0].value);
    },
    put: async (key, value) => void await post("put", { key: btoa(key), value: btoa(value) }),
    delete: async (key) => void await post("delete", { key: btoa(key) }),
  };
}

function checkStatus(status: string): void {
  if (status !== "0") throw errorOf(parseInt(status), status.slice(status.indexOf(" ") + 1));
}

/** Returns an error with the native code for a status of gRPC. */
function errorOf(status: number, message: string): Error {
  const code = CODES_BY_MESSAGE[message] ?? CODES_BY_STATUS[status];
  return Object.assign(new Error(`${status} ${message}`), { code });
}

const CODES_BY_STATUS: Readonly<Record<number, string>> = {
  [STATUS.permissionDenied]: "permission_denied",
  [STATUS.unauthenticated]: "unauthenticated",
  [STATUS.unavailable]: "no_leader",
};

const CODES_BY_MESSAGE: Readonly<Record<string, string>> = {
  "raftkv: The key is longer than 16,384 bytes.": "invalid_key",
  "etcdserver: mvcc: database space exceeded": "quota_exceeded",
  [ETCD_ERRORS.requestTooLarge.message]: "value_too_large",
};
