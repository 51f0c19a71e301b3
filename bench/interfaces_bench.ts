// The cost of a put over each interface, from the request received to the response sent, with a
// node that answers at once.
//
// `deno bench --allow-read --allow-env bench/interfaces_bench.ts`

import { type CommandResult, KvStateMachine } from "@raftkv/core/kv";
import { loadNodeConfig } from "@raftkv/server";
import { systemHost } from "../server/host/system_host.ts";
import { listenerHandler } from "../server/http/adapter.ts";
import { AT_ROOT } from "../server/http/context.ts";
import type { ClientSocket, ClientSocketHandlers } from "../server/listener/client_socket.ts";
import { startReplicated } from "../server/node/start_node.ts";
import { createStoreApi } from "../server/node/store_api.ts";
import { WebSocketConnections } from "../server/websocket/websocket_connections.ts";

const COMMITTED: CommandResult = {
  kind: "committed",
  revision: 1_234_567,
  succeeded: true,
  results: [{ kind: "put", createRevision: 123_456, modRevision: 1_234_567, version: 17 }],
};

const machine = new KvStateMachine();
const { service, app: hono } = await startReplicated(
  { machine, createApi: (options) => createStoreApi({ ...options, machine }) },
  loadNodeConfig({ flags: { data: ":memory:" }, env: {}, file: null }),
  { host: systemHost, opensPort: false },
);
service.proposeThen = (_command, _options, callbacks) => callbacks.resolve(COMMITTED);

const app = listenerHandler({ fetch: (request) => hono.fetch(request, AT_ROOT) });
const PUT = {
  method: "PUT",
  path: "/v1/kv/key-00001234",
  query: "",
  headers: new Map(),
  failure: null,
};
const body = new TextEncoder().encode(JSON.stringify({ value: "v".repeat(256) }));

Deno.bench("a put over HTTP", { group: "put" }, async () => {
  await app({ ...PUT, body });
});

let handlers: ClientSocketHandlers | null = null;
let onSent = (_: string) => {};
const socket: ClientSocket = {
  bufferedBytes: 0,
  listen: (given) => handlers = given,
  send: (text) => onSent(text),
  close: () => {},
  terminate: () => {},
  pause: () => {},
  resume: () => {},
};
new WebSocketConnections(service, { onInternalError: reportError }).accept(socket);
const message = (id: number) =>
  `{"id":${id},"op":"put","key":"key-00001234","value":"${"v".repeat(256)}"}`;
const alone = message(1);
const batch = `[${Array.from({ length: 100 }, (_, id) => message(id)).join(",")}]`;

/** Sends a frame and waits for its last response, which may come from the scheduler. */
function exchange(frame: string, lastId: number): Promise<void> {
  return new Promise((resolve) => {
    onSent = (text) => void (text.includes(`"id":${lastId},"result"`) && resolve());
    handlers?.onMessage(frame);
  });
}

Deno.bench("a put over a WebSocket", { group: "put", baseline: true }, async () => {
  await exchange(alone, 1);
});

Deno.bench("a hundred puts in one frame", { group: "put" }, async () => {
  await exchange(batch, 99);
});
