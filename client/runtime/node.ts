// Networking in Node: a `fetch` that sends each request once, modules for certificates and HTTP/2,
// and TCP for the client's own WebSocket. The global `WebSocket` is used where an undici dispatcher
// or a mock must get the connection.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { type DnsLookupTracker, dnsWaitMessage } from "../connection/lookups.ts";
import type { OpenSocket } from "../connection/socket.ts";
import { idleSocketCloser } from "./idle_sockets.ts";
import { loadBuiltInModule } from "./node_api.ts";
import { httpsFetch } from "./node_fetch.ts";
import { sharedDnsResolver } from "./node_lookups.ts";
import type { Dial, Network } from "./network.ts";
import { failingSocket, TcpWebSocket } from "./tcp_web_socket.ts";
import type { TlsOptions } from "./tls_options.ts";
import { isFetchReplaced, isWebSocketMocked, LATE_BOUND_GLOBAL_FETCH } from "./web.ts";

export { http2Fetch } from "./node_fetch.ts";

/** The undocumented globals of Node that this file reads. */
interface NodeGlobals {
  readonly process: { _getActiveRequests?(): readonly { readonly hostname?: unknown }[] };
  readonly [dispatcher: symbol]: Readonly<Record<PropertyKey, unknown>> | undefined;
}

const nodeInternalGlobals = globalThis as unknown as NodeGlobals;

/** Creates the `fetch`, WebSocket opener and DNS tracker of one client in Node. */
export function createNodeNetwork(tls: TlsOptions | undefined): Network {
  const webSocket = nodeSocketOpener(tls);
  return tls === undefined
    ? { ...LATE_BOUND_GLOBAL_FETCH, webSocket, lookups: fetchDnsTracker }
    : { ...httpsFetch(tls), webSocket, lookups: sharedDnsResolver };
}

function nodeSocketOpener(tls: TlsOptions | undefined): OpenSocket {
  const keep = idleSocketCloser();
  const dial = nodeDial(tls ?? {});
  return (url, protocol) => {
    // With `tls`, the requests over HTTP use no dispatcher either.
    const isDirect = (tls !== undefined || !hasCustomDispatcher()) && !isWebSocketMocked();
    if (isDirect) return keep(new TcpWebSocket(new URL(url), { protocol, dial }), url);
    // The global `WebSocket` accepts no certificates.
    return tls === undefined ? new WebSocket(url, protocol) : failingSocket(url);
  };
}

/** Whether a proxy or a mock may intercept the HTTP requests of a client with these TLS options. */
export function isIntercepted(tls: object | undefined): boolean {
  if (isFetchReplaced("internal/deps/undici") || isWebSocketMocked()) return true;
  return tls === undefined
    ? hasCustomDispatcher()
    : loadBuiltInModule("node:https").request.name !== "request";
}

/** Returns a dial that checks a certificate as `node:https` does. */
function nodeDial(tls: TlsOptions): Dial {
  return (url, signal) => {
    const { host, port } = hostAndPortOf(url);
    const net = loadBuiltInModule("node:net");
    const options = { host, port, lookup: sharedDnsResolver.lookup };
    const name = net.isIP(host) === 0 ? { servername: host } : {};
    const socket = url.protocol === "ws:"
      ? net.connect(options)
      : loadBuiltInModule("node:tls").connect({ ...tls, ...options, ...name });
    socket.on("error", () => {}).setNoDelay();
    signal.addEventListener("abort", () => socket.destroy());
    return Object.assign(socket, { chunks: socket });
  };
}

/**
 * Whether Node's `fetch` was given a proxy, certificates, interceptors or a mock, by the program or
 * by a variable. This reads private symbols of undici. If they are gone, a socket tries the direct
 * way, and the client uses `fetch` only if that fails. If `Agent` is renamed, a client without `tls`
 * never opens its own socket.
 */
function hasCustomDispatcher(): boolean {
  const dispatcher = nodeInternalGlobals[Symbol.for("undici.globalDispatcher.2")] ??
    nodeInternalGlobals[Symbol.for("undici.globalDispatcher.1")];
  if (dispatcher === undefined) return false;
  const key = Object.getOwnPropertySymbols(dispatcher).find((key) => key.description === "options");
  const { connect } = (key && dispatcher[key] || {}) as { readonly connect?: unknown };
  const { name, prototype } = dispatcher.constructor;
  return name !== "Agent" || connect !== undefined || dispatcher.dispatch !== prototype.dispatch;
}

/** The number of DNS lookups that Node runs at a time by default. Further ones wait in line. */
const CONCURRENT_DNS_LOOKUPS_MAX = 2;

/**
 * Tracks DNS for Node's `fetch` by reading Node's private list of active requests. A separate
 * lookup by the client would take the only other lookup thread. If Node removes that list, no dial
 * is held back, and lookups pile up while DNS is silent.
 */
const fetchDnsTracker: DnsLookupTracker = {
  waitReasonOf(url) {
    const requests = nodeInternalGlobals.process._getActiveRequests?.() ?? [];
    const hosts = requests.map(({ hostname }) => hostname).filter((each) => each !== undefined);
    const { hostname } = new URL(url);
    const index = hosts.indexOf(hostname);
    if (index < CONCURRENT_DNS_LOOKUPS_MAX) return index < 0 ? null : dnsWaitMessage(hostname);
    const running = [...new Set(hosts.slice(0, CONCURRENT_DNS_LOOKUPS_MAX))].join(" and ");
    return `${dnsWaitMessage(running)}, and that of ${hostname} waits behind it`;
  },
  onRedial() {},
};
