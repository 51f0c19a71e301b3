// Deno KV over HTTP, over a WebSocket, in process and on a member's channel, through `@raftkv/denokv`.

import { MESSAGE_RESULT_BYTES_MAX, WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import { type DenoKv, openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { KV_LIMITS } from "../../../client/denokv/refusal.ts";
import type { Client, Transport } from "../transport.ts";
import {
  interceptInProcess,
  memberOptions,
  newWire,
  openNode,
  remoteOptions,
} from "./connections.ts";
import { REASONS } from "./reasons.ts";

const DENO_KV = {
  limits: { keyBytesMax: KV_LIMITS.writeKeyBytes, valueBytesMax: KV_LIMITS.valueBytes },
  storedKeyOf: (key: string) =>
    `deno/default/${key.split("/").map((part) => part && `'${part}'`).join("/")}`,
};

const HTTP_READ = "POST /deno/{database}/snapshot_read";
const HTTP_WRITE = "POST /deno/{database}/atomic_write";

export const DENO_KV_HTTP: Transport = {
  ...DENO_KV,
  name: "Deno KV, HTTP",
  isInProcess: false,
  exceptions: {},
  pathOf: (call) => ({ routes: [call === "get" ? HTTP_READ : HTTP_WRITE] }),
  open: remote("HTTP"),
};

export const DENO_KV_WEBSOCKET: Transport = {
  ...DENO_KV,
  name: "Deno KV, WebSocket",
  isInProcess: false,
  exceptions: { joinsTrace: REASONS.noTraceOnSocket },
  pathOf(call, valueBytes) {
    if (call !== "get") {
      return {
        routes: [valueBytes > WEBSOCKET_REQUEST_BYTES_MAX ? HTTP_WRITE : "WebSocket atomicWrite"],
      };
    }
    const first = "WebSocket snapshotRead";
    return { routes: valueBytes > MESSAGE_RESULT_BYTES_MAX ? [first, HTTP_READ] : [first] };
  },
  open: remote("WebSocket"),
};

export const DENO_KV_IN_PROCESS: Transport = {
  ...DENO_KV,
  name: "Deno KV, in process",
  isInProcess: true,
  exceptions: { separatesTraces: REASONS.notRemote },
  pathOf: (call) => ({ routes: [call === "get" ? HTTP_READ : HTTP_WRITE] }),
  async open(options, owned) {
    const kv = owned.use(await RaftKV.openKv(options));
    const wire = newWire();
    interceptInProcess(kv.node, wire);
    // Further handles share the node, which would report each event to each of them.
    const reopen = async () => owned.use(await RaftKV.openKv({ ...options, onEvent() {} }));
    return { node: kv.node, client: clientOf(kv, reopen), wire };
  },
};

export const DENO_KV_MEMBER: Transport = {
  ...DENO_KV_IN_PROCESS,
  name: "Deno KV, member",
  async open(options, owned) {
    const node = await openNode(options, owned);
    const wire = newWire();
    const connection = memberOptions({ node, token: options.token, wire }, owned);
    const open = async () => owned.use(await openKv(connection()));
    return { node, client: clientOf(await open(), open), wire };
  },
};

function remote(protocol: "HTTP" | "WebSocket"): Transport["open"] {
  return async (options, owned) => {
    const node = await openNode(options, owned);
    const wire = newWire();
    const connection = remoteOptions(protocol, { node, token: options.token, wire }, owned);
    const open = async () => owned.use(await openKv(connection));
    return { node, client: clientOf(await open(), open), wire };
  };
}

/** After a large response a handle reads over HTTP for a while, so later reads take a new handle. */
function clientOf(kv: DenoKv, reopen: () => Promise<DenoKv>): Client {
  let reader = kv;
  return {
    async get(key) {
      const { value } = await reader.get<string>(key.split("/"));
      if (value !== null && value.length > WEBSOCKET_REQUEST_BYTES_MAX) reader = await reopen();
      return value;
    },
    put: (key, value) => withCode(async () => void await kv.set(key.split("/"), value)),
    delete: (key) => kv.delete(key.split("/")),
    database: kv,
  };
}

/** Like Deno's own client, this one refuses what is too large with a `TypeError`. */
function withCode(call: () => Promise<void>): Promise<void> {
  return call().catch((error) => {
    if (!(error instanceof TypeError)) throw error;
    if (error.message.startsWith("Key too large")) Object.assign(error, { code: "invalid_key" });
    if (error.message.startsWith("Value too large")) {
      Object.assign(error, { code: "value_too_large" });
    }
    throw error;
  });
}
