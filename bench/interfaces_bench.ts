// The cost of a put over each interface, from the request received to the response sent, with a
// node that answers at once.
//
// `deno bench --allow-read --allow-env bench/interfaces_bench.ts`

import { type CommandResult, type KvReader, KvStateMachine } from "@raftkv/core/kv";
import { listenerHandler } from "../server/http/adapter.ts";
import { createApp } from "../server/http/app.ts";
import { AT_ROOT } from "../server/http/context.ts";
import type { KvService } from "../server/service/kv_service.ts";
import type { ClientSocket, ClientSocketHandlers } from "../server/listener/client_socket.ts";
import { WebSocketConnections } from "../server/websocket/websocket_connections.ts";
import { Credentials } from "../server/auth/credentials.ts";
import { Guard } from "../server/auth/guard.ts";
import { Monitor } from "../server/monitor/monitor.ts";
import { ByteBudget } from "../server/flow/byte_budget.ts";
import { systemHost } from "../server/host/system_host.ts";
import { BUDGET_BYTES_MAX } from "../server/config/memory_limits.ts";

const COMMITTED: CommandResult = {
  kind: "committed",
  revision: 1_234_567,
  succeeded: true,
  results: [{ kind: "put", createRevision: 123_456, modRevision: 1_234_567, version: 17 }],
};
const STATUS = { leaderId: "n1", term: 7, revision: 1_234_567 } as ReturnType<KvService["status"]>;

const port = {
  host: systemHost,
  nodeId: "n1",
  clusterId: "bench",
  isStopping: false,
  guard: new Guard(
    new KvStateMachine(),
    new Credentials({ secret: null }, { clock: systemHost.clock }),
    { dateMs: Date.now },
  ),
  monitor: new Monitor(systemHost),
  budget: new ByteBudget(BUDGET_BYTES_MAX, systemHost.clock),
  events: { revision: 0, compactRevision: 0 } as KvService["events"],
  proposeThen: (_command: unknown, _limit: unknown, settle: { resolve(_: CommandResult): void }) =>
    settle.resolve(COMMITTED),
  readThen: (_consistency: unknown, _limit: unknown, settle: { resolve(_: KvReader): void }) =>
    settle.resolve({} as KvReader),
  status: () => STATUS,
  members: () => [],
} as unknown as KvService;

const hono = createApp(port, { onInternalError: reportError });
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
new WebSocketConnections(port, { onInternalError: reportError }).accept(socket);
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
