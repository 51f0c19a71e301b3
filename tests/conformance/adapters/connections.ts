// The connections of our own clients: each is held to one transport, and can lose a response.

import { context, propagation } from "@opentelemetry/api";
import type { ConnectOptions, SocketLike, TokenSource } from "@raftkv/client";
import { denoSocketOpener } from "@raftkv/client/runtime";
import { ApiError } from "@raftkv/core/api";
import { RaftKV } from "@raftkv/embed";
import type { RunningNode, StoreNode } from "@raftkv/server";
import type { StoreService } from "../../../server/service/services.ts";
import { channelTo, PortCarrier } from "../../support/harness/member_channel.ts";
import { type NodeOptions, TIMEOUT_MS, type Wire } from "../transport.ts";

/**
 * A clock that stands still, so that no dial is slow and no attempt overdue on a busy machine. Only
 * timers below a second ring, which include the pauses between retries.
 */
const PATIENT_TIMERS: NonNullable<ConnectOptions["timers"]> = {
  nowMs: () => 0,
  after(delayMs, ring) {
    const timer = delayMs < 1_000 ? setTimeout(ring, delayMs) : undefined;
    return () => clearTimeout(timer);
  },
};

/** The paths at which the native API and Deno KV read and write keys. */
const KEY_PATH = /\/v1\/kv\/|\/snapshot_read|\/atomic_write/;

/** Returns a wire that has seen nothing, and loses nothing. */
export function newWire(): Wire {
  return { losesResponse: false, honoCalls: 0 };
}

/** Starts a node for a remote client. */
export async function openNode(
  options: NodeOptions,
  owned: AsyncDisposableStack,
): Promise<RunningNode> {
  return owned.use(await RaftKV.open(options)).node;
}

/** Returns the headers that an instrumented client adds for the active trace. Without a tracer, none. */
export function traceHeaders(): Record<string, string> {
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  return headers;
}

/** Returns the options of a client that uses only HTTP, or that prefers a WebSocket. */
export function remoteOptions(
  protocol: "HTTP" | "WebSocket",
  { node, token, wire }: { node: RunningNode; token: () => string; wire: Wire },
  owned: AsyncDisposableStack,
): ConnectOptions<TokenSource> {
  const client = owned.use(Deno.createHttpClient({}));
  return {
    endpoints: [node.url],
    discover: false,
    token,
    timeoutMs: TIMEOUT_MS,
    timers: PATIENT_TIMERS,
    onError() {},
    webSocket: protocol === "WebSocket" && lossySockets(wire),
    async fetch(url, init) {
      const headers = { ...init.headers, ...traceHeaders() };
      return await maybeLose(wire, url, await fetch(url, { ...init, headers, client }));
    },
  };
}

/** Returns a function that gives the options of a further handle on a member's channel. */
export function memberOptions(
  { node, token, wire }: { node: RunningNode; token: () => string; wire: Wire },
  owned: AsyncDisposableStack,
): () => ConnectOptions<TokenSource> {
  interceptInProcess(node, wire);
  const channel = channelTo(node, owned.use(new PortCarrier()));
  const common = { endpoints: [node.url], discover: false, token, timeoutMs: TIMEOUT_MS };
  return () => ({ ...common, onError() {}, ...channel.clientOptions() });
}

/** Intercepts both paths from an embedded client to its node: direct calls, and the Hono app. */
export function interceptInProcess(node: RunningNode, wire: Wire): void {
  const service = (node as StoreNode).service as unknown as StoreService;
  const { proposeThen } = service;
  const intercepted: typeof proposeThen = (command, options, { resolve, reject }) =>
    proposeThen(command, options, {
      // Without a connection, a result is lost if the leader changes before the node has learnt it.
      resolve: (result, served) =>
        result.kind === "committed" && takeLoss(wire)
          ? reject(new ApiError("leadership_lost"))
          : resolve(result, served),
      reject,
    });
  Object.assign(service, { proposeThen: intercepted });
  const fetch = node.fetch.bind(node);
  node.fetch = async (request) => {
    if (KEY_PATH.test(request.url)) wire.honoCalls++;
    return await maybeLose(wire, request.url, await fetch(request));
  };
}

async function maybeLose(wire: Wire, url: string, response: Response): Promise<Response> {
  if (!KEY_PATH.test(url) || !takeLoss(wire)) return response;
  await response.arrayBuffer();
  throw new TypeError("The test has dropped the response");
}

/** Opens sockets that break instead of delivering the result of a write. */
function lossySockets(wire: Wire): (url: string, protocol: string) => SocketLike {
  const open = denoSocketOpener(undefined, () => ({}));
  return (url, protocol) => {
    const socket = open(url, protocol);
    let hasPendingWrite = false;
    return {
      send(text) {
        hasPendingWrite ||= wire.losesResponse && /"op":"(?:put|atomicWrite)"/.test(text);
        socket.send(text);
      },
      close: (code) => socket.close(code),
      addEventListener(type: string, listener: (event: { readonly data: unknown }) => void) {
        socket.addEventListener(type as "message", (event) => {
          const isResult = hasPendingWrite && /"result":\{"(?:key|message)"/.test(`${event.data}`);
          if (isResult && takeLoss(wire)) socket.close();
          else listener(event);
        });
      },
    };
  };
}

function takeLoss(wire: Wire): boolean {
  const { losesResponse } = wire;
  wire.losesResponse = false;
  return losesResponse;
}
