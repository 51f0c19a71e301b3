// Networking in Deno: a `fetch` with certificates and HTTP/2, and TCP for the client's own
// WebSocket. Deno requires permissions, and honours the proxy environment variables. Its built-in
// `WebSocket` is used where a proxy or a mock must get the connection.

import { hostAndPortOf } from "@raftkv/core/api/address";
import type { Fetch } from "../connection/http.ts";
import type { OpenSocket } from "../connection/socket.ts";
import { deno, type HttpClient } from "./deno_api.ts";
import { denoDial } from "./deno_dial.ts";
import { fetchDnsTracker } from "./deno_lookups.ts";
import { isPlaintextLoopbackUrl, mayUseProxy, ProxyBypass } from "./deno_proxy.ts";
import { idleSocketCloser } from "./idle_sockets.ts";
import type { FetchPool, Network } from "./network.ts";
import { TcpWebSocket } from "./tcp_web_socket.ts";
import type { TlsOptions } from "./tls_options.ts";
import { isFetchReplaced, isWebSocketMocked } from "./web.ts";

/**
 * The options that restrict Deno's HTTP client to HTTP/1.1. Over TLS, a node would otherwise choose
 * HTTP/2. But Deno keeps using a silent HTTP/2 connection after a timeout, and on one connection a
 * few unread watches block all others.
 */
const HTTP1_ONLY = { http2: false };

/** Creates the `fetch`, WebSocket opener and DNS tracker of one client in Deno. */
export function createDenoNetwork(
  tls: TlsOptions | undefined,
  endpoints: readonly string[],
): Network {
  let client = tls && httpClientOf({ ...tls, ...HTTP1_ONLY });
  const bypass = new ProxyBypass();
  const clientFor = (url: string) =>
    // Some hosts of Deno lack `createHttpClient`.
    tls !== undefined || (url.startsWith("https:") && deno().createHttpClient !== undefined)
      ? client ??= httpClientOf(HTTP1_ONLY)
      : bypass.clientFor(url);
  // Create the HTTP clients now. Otherwise Deno's resource sanitizer would blame the first test
  // that uses a shared client for them.
  for (const url of endpoints.filter(hasNetPermissionInDeno)) clientFor(url);
  return {
    fetch: fetchWithHttpClient(clientFor),
    webSocket: denoSocketOpener(tls, () => tls === undefined ? {} : { client }),
    lookups: fetchDnsTracker,
    close: () => [client, bypass].forEach((each) => each?.close()),
  };
}

/** Returns a `fetch` that speaks only HTTP/2, with or without TLS. */
export function http2Fetch(tls: TlsOptions): FetchPool {
  const versions = { http1: false, http2: true };
  const client = httpClientOf({ ...tls, ...versions });
  const bypass = new ProxyBypass(versions);
  return {
    fetch: fetchWithHttpClient((url) => bypass.clientFor(url) ?? client),
    close: () => [client, bypass].forEach((each) => each.close()),
  };
}

/** Keeps a `fetch` from sending a request again when a reused connection breaks. */
export function withoutFetchResends(fetch: Fetch): Fetch {
  // Deno streams a blob, and cannot send a stream again.
  return (url, init) => fetch(url, { ...init, body: new Blob([init.body as BlobPart ?? ""]) });
}

/**
 * Returns a function that opens WebSockets with these certificates.
 *
 * @param classOptionsOf Returns the options that give Deno's built-in `WebSocket` the same
 *   certificates.
 */
export function denoSocketOpener(
  tls: TlsOptions | undefined,
  classOptionsOf: (url: string) => object,
): OpenSocket {
  const keep = idleSocketCloser();
  const dial = denoDial(tls ?? {});
  return (url, protocol) =>
    mayConnectDirectly(url) && !isWebSocketMocked()
      ? keep(new TcpWebSocket(new URL(url), { protocol, dial }), url)
      : new WebSocket(url, { protocols: [protocol], ...classOptionsOf(url) } as never);
}

/**
 * Returns a function that tells whether a proxy or mock may intercept the requests to an endpoint.
 * If the program may not read the proxy variables, every endpoint except loopback counts as
 * proxied. Under `deno test` the function always returns true.
 */
export function createDenoInterceptionCheck(): (endpoint: string) => boolean {
  if (isTestRun()) return () => true;
  const proxied = new Map<string, boolean>();
  return (endpoint) => {
    if (!proxied.has(endpoint)) proxied.set(endpoint, mayBeProxied(endpoint));
    return proxied.get(endpoint)! || isFetchReplaced("lazyFetch()") || isWebSocketMocked();
  };
}

/**
 * Whether this is `deno test`, whose sanitizer would blame a test for the socket of a shared
 * database. The check relies on Deno's private function name `noopTest`. If that changes, Deno KV
 * always uses HTTP.
 */
export function isTestRun(): boolean {
  const test: { readonly name: string } | undefined = Reflect.get(deno(), "test");
  return test !== undefined && test.name !== "noopTest";
}

function mayBeProxied(endpoint: string): boolean {
  try {
    if (isPlaintextLoopbackUrl(endpoint)) return false;
    return mayUseProxy(new URL(endpoint)) ??
      !isPlaintextLoopbackUrl(endpoint.replace("https:", "http:"));
  } catch {
    // Some hosts of Deno have no permissions.
    return true;
  }
}

/** Whether Deno has granted access to the host of a URL. */
export function hasNetPermissionInDeno(url: string): boolean {
  try {
    return deno().permissions.querySync(netPermissionDescriptorOf(new URL(url))).state ===
      "granted";
  } catch {
    // Some hosts of Deno have no permissions.
    return true;
  }
}

/**
 * Whether the client may open its own TCP connection to a URL: it has the permission, and knows of
 * no proxy. If it may not read the proxy variables, it tries a direct connection. If that fails it
 * falls back to `fetch`, which uses the proxy.
 */
function mayConnectDirectly(text: string): boolean {
  const url = new URL(text);
  try {
    // The runtime's class throws at once for a missing permission, and so ends the request.
    if (deno().permissions.requestSync(netPermissionDescriptorOf(url)).state !== "granted") {
      return false;
    }
    return "startTls" in deno() && (isPlaintextLoopbackUrl(text) || mayUseProxy(url) !== true);
  } catch {
    // Some hosts of Deno have no permissions.
    return false;
  }
}

function netPermissionDescriptorOf(url: URL): object {
  return { name: "net", host: `${url.hostname}:${hostAndPortOf(url).port}` };
}

function httpClientOf({ ca, ...own }: TlsOptions & { readonly http2: boolean }): HttpClient {
  return deno().createHttpClient({ ...own, caCerts: ca === undefined ? [] : [ca] });
}

function fetchWithHttpClient(clientFor: (url: string) => HttpClient | null): Fetch {
  return (url, init) => {
    const client = clientFor(url);
    return globalThis.fetch(url, client === null ? init : { ...init, client } as RequestInit);
  };
}
