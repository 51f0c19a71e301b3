// A node with a tenant's client on one transport, and an administrator who prepares and inspects the store.

import { assert, assertEquals } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import type { OpenOptions } from "@raftkv/embed";
import type { NodeEvent, StoreNode } from "@raftkv/server";
import type { StoreService } from "../../server/service/services.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { SIZES } from "./sizes.ts";
import { type Client, type Route, TIMEOUT_MS, type Transport, type Wire } from "./transport.ts";

export const ROOT_TOKEN = "the-root-token-of-the-conformance-suite";

/** The name of the client's token. It may write under `own/`, and also read under `shared/`. */
export const TENANT = "tenant";

/** The id of the administrator's requests, by which the node's log tells them from the client's. */
const ADMIN_REQUEST_ID = "administrator";

/** A request that the node has answered. */
export interface LoggedRequest {
  readonly route: Route;
  /** The client's address; empty without a connection. */
  readonly address: string;
}

/** The parts with which a check works. */
export interface Stage extends AsyncDisposable {
  readonly transport: Transport;
  readonly service: StoreService;
  /** The sizes of values on both sides of each threshold of the transport. */
  readonly sizes: readonly number[];
  readonly client: Client;
  readonly wire: Wire;
  /** A client with all rights. It takes the keys of `Transport.storedKeyOf`. */
  readonly admin: ConnectedClient;
  /** The client's reads and writes of keys since the last call of this method, from the node's log. */
  takeRequests(): readonly LoggedRequest[];
  /** Returns the revision that the node has applied. */
  revision(): number;
  /** Sends a request as the administrator. */
  fetch(path: string): Promise<Response>;
}

/** Starts a node and its clients. */
export async function openStage(
  transport: Transport,
  options: Partial<OpenOptions> = {},
): Promise<Stage> {
  // Adapters add to this stack until the stage ends, so it cannot be moved itself.
  const owned = new AsyncDisposableStack();
  await using untilOpen = new AsyncDisposableStack();
  untilOpen.use(owned);
  const requests: LoggedRequest[] = [];
  let token = "";
  const { node, client, wire } = await transport.open({
    directory: owned.use(new TemporaryDirectory()).path,
    listen: "127.0.0.1:0",
    rootToken: ROOT_TOKEN,
    // Even the only voter ends its term if a sync outlasts the election timeout.
    electionTimeoutMsMin: 60_000,
    electionTimeoutMsMax: 120_000,
    timeoutMs: TIMEOUT_MS,
    logLevel: "debug",
    onEvent: (event) => requests.push(...keyRequestsOf(event)),
    onError() {},
    ...options,
    token: () => token,
  }, owned);
  const service = (node as StoreNode).service as unknown as StoreService;
  const handle = node.handler();
  const fetch = (url: string, init: RequestInit) => {
    const request = new Request(url, init);
    request.headers.set("x-request-id", ADMIN_REQUEST_ID);
    request.headers.set("authorization", `Bearer ${ROOT_TOKEN}`);
    return handle(request);
  };
  const admin = owned.use(
    connect({ endpoints: [node.url], discover: false, timeoutMs: TIMEOUT_MS, fetch }),
  );
  const [own, shared] = [transport.storedKeyOf("own/"), transport.storedKeyOf("shared/")];
  await admin.auth.putRole(TENANT, { read: [own, shared], write: [own] });
  ({ token } = await admin.auth.createToken(TENANT, { roles: [TENANT] }));
  const kept = untilOpen.move();
  return {
    transport,
    service,
    sizes: [...SIZES, ...transport.furtherSizes ?? []],
    client,
    wire,
    admin,
    takeRequests: () => requests.splice(0),
    revision: () => service.events.revision,
    fetch: (path) => fetch(node.url + path, {}),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Checks by the node's log that the client's latest calls have used its own transport, and no other. */
export function assertTransportUsed(stage: Stage): void {
  const { transport, sizes } = stage;
  const requests = stage.takeRequests();
  const routesAt = (sizes: readonly number[]) =>
    CALLS.flatMap((call) => sizes.flatMap((size) => transport.pathOf(call, size).routes));
  const [own, allowed] = [routesAt([0]), routesAt(sizes)];
  assert(requests.some(({ route }) => own.includes(route)), `No request has used ${own}`);
  const address = transport.isInProcess ? "" : "127.0.0.1";
  const strays = requests.filter((each) =>
    !allowed.includes(each.route) || each.address !== address
  );
  assertEquals(strays, [], "These requests have used another transport");
}

/** Whether a route of any transport reads or writes keys. */
export function isKeyRoute(route: string): boolean {
  return /\/kv\/|\.KV\/|snapshot_?read|atomic_?write|^WebSocket (?:get|put|delete)$/i.test(route);
}

const CALLS = ["get", "put", "delete"] as const;

function keyRequestsOf(event: NodeEvent): LoggedRequest[] {
  if (event.kind !== "request" || event.requestId === ADMIN_REQUEST_ID) return [];
  const route: Route = `${event.method} ${event.route}`;
  return isKeyRoute(route) ? [{ route, address: event.address }] : [];
}
