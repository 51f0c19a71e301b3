// Networking in browsers, Bun and workerd: the global `fetch` and `WebSocket`, without custom
// certificates. Their `fetch` may send a request twice.

import { NOOP_DNS_TRACKER } from "../connection/lookups.ts";
import type { OpenSocket } from "../connection/socket.ts";
import { sharesWorkBetweenRequests } from "../time/timers.ts";
import { idleSocketCloser } from "./idle_sockets.ts";
import type { FetchPool, Network } from "./network.ts";
import { failingSocket } from "./tcp_web_socket.ts";

/**
 * Calls the global `fetch`. It is looked up for each request, so that a later replacement takes effect.
 */
export const LATE_BOUND_GLOBAL_FETCH: FetchPool = {
  fetch: (url, init) => globalThis.fetch(url, init),
  close() {},
};

/** Creates the `fetch` and WebSocket opener of one client from the runtime's globals. */
export function createWebNetwork(): Network {
  return { ...LATE_BOUND_GLOBAL_FETCH, webSocket: webSocketOpener(), lookups: NOOP_DNS_TRACKER };
}

function webSocketOpener(): OpenSocket | false {
  if (typeof WebSocket === "undefined" || !sharesWorkBetweenRequests()) return false;
  const keep = idleSocketCloser();
  // A page has no process that a socket would keep alive.
  if ((globalThis as { readonly process?: object }).process === undefined) {
    return (url, protocol) => keep(new WebSocket(url, protocol), url);
  }
  return (url, protocol) =>
    // Bun's class accepts the certificate of any host for an IP address.
    "Bun" in globalThis && url.startsWith("wss:")
      ? failingSocket(url)
      : new WebSocket(url, protocol);
}

/** Whether a mock has wrapped or replaced the global `WebSocket`. */
export function isWebSocketMocked(): boolean {
  // Next.js supplies its class through a getter, and so does a runtime that has not loaded its own.
  const { value } = Object.getOwnPropertyDescriptor(globalThis, "WebSocket") ?? {};
  if (typeof value !== "function") return false;
  const { prototype } = value;
  // msw wraps the class in a proxy.
  if (prototype?.constructor !== value) return true;
  // A runtime's class has a tag, and the polyfill `ws` has `ping`.
  return !Object.hasOwn(prototype, Symbol.toStringTag) && !("ping" in prototype);
}

/**
 * Whether something has replaced the global `fetch`. The runtime's own is recognized by the text
 * `mark` in its source code. If a release of the runtime drops that text, Deno KV uses HTTP there.
 */
export function isFetchReplaced(mark: string): boolean {
  const { fetch } = globalThis;
  return typeof fetch !== "function" || !Function.prototype.toString.call(fetch).includes(mark);
}

/**
 * Whether `OTEL_DENO` or an OpenTelemetry SDK has registered a tracer. A tracer records HTTP requests and
 * adds `traceparent` to them, but does not see the messages of a WebSocket.
 */
export function hasTracer(): boolean {
  return Reflect.get(globalThis, Symbol.for("opentelemetry.js.api.1"))?.trace !== undefined;
}
