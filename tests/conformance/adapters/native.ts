// The native API over HTTP, over a WebSocket, in process and on a member's channel, through the TypeScript client.

import { connect, type Kv } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { RaftKV } from "@raftkv/embed";
import { MARGIN_BYTES } from "../sizes.ts";
import type { Client, Transport } from "../transport.ts";
import {
  interceptInProcess,
  memberOptions,
  newWire,
  openNode,
  remoteOptions,
} from "./connections.ts";
import { REASONS } from "./reasons.ts";

const NATIVE = { limits: LIMITS, storedKeyOf: (key: string) => key };

const HTTP_ROUTES = {
  get: "GET /v1/kv/{key}",
  put: "PUT /v1/kv/{key}",
  delete: "DELETE /v1/kv/{key}",
} as const;

/** The client sends a longer message over HTTP. client/connection/socket.ts keeps this limit private. */
const FRAME_LENGTH_MAX = 520_000;

export const NATIVE_HTTP: Transport = {
  ...NATIVE,
  name: "Native, HTTP",
  isInProcess: false,
  exceptions: {},
  pathOf: (call) => ({ routes: [HTTP_ROUTES[call]] }),
  open: remote("HTTP"),
};

export const NATIVE_WEBSOCKET: Transport = {
  ...NATIVE,
  name: "Native, WebSocket",
  isInProcess: false,
  exceptions: { joinsTrace: REASONS.noTraceOnSocket },
  furtherSizes: [FRAME_LENGTH_MAX + MARGIN_BYTES],
  pathOf: (call, valueBytes) => ({
    routes: [
      call === "put" && valueBytes > FRAME_LENGTH_MAX ? HTTP_ROUTES.put : `WebSocket ${call}`,
    ],
  }),
  open: remote("WebSocket"),
};

export const NATIVE_IN_PROCESS: Transport = {
  ...NATIVE,
  name: "Native, in process",
  isInProcess: true,
  exceptions: { separatesTraces: REASONS.notRemote },
  pathOf: (call) => ({ routes: [HTTP_ROUTES[call]] }),
  async open(options, owned) {
    const kv = owned.use(await RaftKV.open(options));
    const wire = newWire();
    interceptInProcess(kv.node, wire);
    return { node: kv.node, client: clientOf(kv), wire };
  },
};

export const NATIVE_MEMBER: Transport = {
  ...NATIVE_IN_PROCESS,
  name: "Native, member",
  async open(options, owned) {
    const node = await openNode(options, owned);
    const wire = newWire();
    const connection = memberOptions({ node, token: options.token, wire }, owned);
    return { node, client: clientOf(owned.use(connect(connection()))), wire };
  },
};

function remote(protocol: "HTTP" | "WebSocket"): Transport["open"] {
  return async (options, owned) => {
    const node = await openNode(options, owned);
    const wire = newWire();
    const connection = remoteOptions(protocol, { node, token: options.token, wire }, owned);
    return { node, client: clientOf(owned.use(connect(connection))), wire };
  };
}

function clientOf(kv: Kv): Client {
  return {
    get: async (key) => (await kv.get<string>(key))?.value ?? null,
    put: async (key, value) => void await kv.put(key, value),
    delete: async (key) => void await kv.delete(key),
  };
}
