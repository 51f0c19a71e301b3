// The transport of a command's client. It finds out why nodes cannot be reached.
//
// It makes plain connections to this machine directly: the runtime would send these requests
// through the proxy in `HTTP_PROXY`, which cannot reach the loopback address of this machine.

import { ApiError } from "@raftkv/core/api";
import type { ConnectOptions } from "@raftkv/client";
import {
  denoSocketOpener,
  type DnsLookupTracker,
  fetchDnsTracker,
  withCaRenewal,
  withoutFetchResends,
} from "@raftkv/client/runtime";
import { explainTlsFailure } from "@raftkv/server/credentials";
import { type DirectWay, directWay, isLoopback } from "@raftkv/server/direct";
import { mentionsConnectionRefused } from "../failures.ts";
import { proxyHint, type ReadEnvVariable } from "./proxies.ts";
import type { ClientCredentials } from "./credentials.ts";

/**
 * The options of {@linkcode clientTransport}: endpoints, credentials, and callbacks that report
 * problems.
 */
interface ClientTransportOptions extends ClientCredentials {
  readonly endpoints: readonly string[];
  /** Reads a variable of the environment. */
  readonly env: ReadEnvVariable;
  /** Called once if all endpoints refuse connections before any response has arrived. */
  readonly onAllRefused: () => void;
  /**
   * Called with a hint to show if the current request fails, such as a proxy or TLS problem; empty
   * if there is none.
   */
  readonly onHint: (hint: string) => void;
}

/**
 * Returns the `fetch` and WebSocket options for a command's client. They bypass proxies for plain
 * connections to this machine, use the command's certificates, and diagnose failed connections.
 */
export function clientTransport(
  host: ClientTransportOptions,
): Required<Pick<ConnectOptions, "fetch" | "fetchOnce" | "webSocket" | "onClose" | "token">> & {
  readonly lookups: DnsLookupTracker;
  readonly hasCa: boolean;
} {
  const { tls, rereadCa } = host;
  const network = withCaRenewal(rereadCa === undefined ? tls : { ...tls, ca: rereadCa }, {
    open: openNetwork,
    nowMs: () => performance.now(),
  });
  const fetchDirectly = network.fetch;
  const refusing = new Set<string>();
  const untrusted = new Set<string>();
  let hasResponse = false;
  let isSettled = false;
  const refused = (url: string) => {
    refusing.add(new URL(url).origin);
    if (isSettled || !host.endpoints.every((each) => refusing.has(originOf(each)))) return;
    isSettled = true;
    host.onAllRefused();
  };
  const send = async (url: string, init: RequestInit) => {
    const hint = proxyHint(url, host.env);
    host.onHint(hint);
    try {
      const response = await fetchDirectly(url, init);
      isSettled = hasResponse = true;
      if (!response.headers.has("raftkv-node")) return response;
      host.onHint("");
      const endpoint = host.endpoints.find((each) => isUnderEndpointPath(url, each));
      const isRefused = response.status >= 400 && response.status < 500;
      const get = (url: string) => fetchDirectly(url, { signal: init.signal ?? null });
      if (endpoint === undefined || !isRefused || await hasNodeAtEndpoint(endpoint, get)) {
        return response;
      }
      await response.body?.cancel();
      return wrongEndpointPathResponse(endpoint);
    } catch (error) {
      if (hint === "" && isConnectionRefused(error)) refused(url);
      host.onHint(tlsHint(error) || hint);
      const reason = PERMANENT_TLS_ERROR_PATTERN.exec(causeTextOf(error))?.[0];
      // A command that has reached a node keeps trying: certificates may be changing.
      if (reason === undefined || hasResponse) throw error;
      untrusted.add(originOf(url));
      if (!host.endpoints.every((each) => untrusted.has(originOf(each)))) throw error;
      host.onHint("");
      const advice = tlsHint(error) || "check the URL and the node's log";
      const shown = reason.replace(/Other\(OtherError\((\w+)\)\)/, "$1");
      return nonRetryableErrorResponse(`Cannot connect to ${originOf(url)}: ${shown}; ${advice}`);
    }
  };
  return {
    token: host.token,
    fetch: send,
    fetchOnce: withoutFetchResends(send),
    webSocket(url, protocol) {
      const socket = network.webSocket(url, protocol);
      socket.addEventListener("open", () => hasResponse = true);
      return socket;
    },
    lookups: fetchDnsTracker,
    hasCa: host.hasCa === true,
    onClose: () => Promise.resolve(network.close()),
  };
}

function openNetwork(tls: ClientCredentials["tls"]) {
  const connections = new HttpClientsByOrigin(tls);
  return {
    fetch: (url: string, init: RequestInit) => fetch(url, { ...init, ...connections.to(url) }),
    webSocket: denoSocketOpener(tls, (url) => connections.to(url)),
    close: () => connections.close(),
  };
}

/**
 * A cache of HTTP clients by origin. Plain connections to this machine bypass any proxy, and TLS
 * connections use the command's certificates.
 */
export class HttpClientsByOrigin {
  readonly #ways = new Map<string, DirectWay>();
  readonly #tls: ClientCredentials["tls"];

  constructor(tls: ClientCredentials["tls"]) {
    this.#tls = tls;
  }

  /** Returns the options with which `fetch` or a WebSocket connects to a URL. */
  to(url: string): Pick<DirectWay, "client"> {
    const { origin, hostname, protocol } = new URL(url);
    const isSecure = protocol === "https:" || protocol === "wss:";
    if (!isSecure && !isLoopback(hostname)) return {};
    const way = this.#ways.get(origin) ?? (isSecure ? tlsHttpClient(this.#tls) : directWay(url));
    this.#ways.set(origin, way);
    return way;
  }

  close(): void {
    for (const way of this.#ways.values()) way[Symbol.dispose]();
  }
}

/**
 * Returns an HTTP client for TLS. It uses HTTP/1.1, because Deno keeps an unresponsive HTTP/2
 * connection after a timeout.
 */
function tlsHttpClient({ ca, ...own }: ClientCredentials["tls"] = {}): DirectWay {
  const caCerts = ca === undefined ? [] : [ca];
  const client = Deno.createHttpClient({ ...own, caCerts, http2: false });
  return { client, [Symbol.dispose]: () => client.close() };
}

/** Whether a URL belongs to an endpoint with a path: a proxy may serve a node under one. */
function isUnderEndpointPath(url: string, endpoint: string): boolean {
  const base = URL.parse(endpoint);
  return base !== null && base.pathname !== "/" &&
    url.startsWith(base.href.replace(/(?<!\/)\/*$/, "/"));
}

/** Whether a node responds below the endpoint's path. */
async function hasNodeAtEndpoint(
  endpoint: string,
  get: (url: string) => Promise<Response>,
): Promise<boolean> {
  const url = `${endpoint.replace(/(?<!\/)\/*$/, "")}/health`;
  const response = await get(url);
  await response.body?.cancel();
  return response.status !== 404;
}

/**
 * Returns the error response for an endpoint URL with a wrong path. The node cannot diagnose this
 * itself.
 */
function wrongEndpointPathResponse(endpoint: string): Response {
  const { origin, pathname } = new URL(endpoint);
  return nonRetryableErrorResponse(
    `Cannot use endpoint "${endpoint}": ${pathname} is a path of the node, not its address; ` +
      `give ${origin}`,
  );
}

/** Returns a response that ends the client's retries. */
function nonRetryableErrorResponse(reason: string): Response {
  const { code, message, retryable, outcome } = new ApiError("invalid_argument", reason);
  return Response.json({ error: { code, message, retryable, outcome } }, { status: 400 });
}

function originOf(url: string): string {
  return URL.parse(url)?.origin ?? url;
}

/** Matches the TLS handshake errors that a retry would not fix. */
const PERMANENT_TLS_ERROR_PATTERN =
  /invalid peer certificate: .*|received corrupt message of type (?:InvalidContentType|HandshakePayloadTooLarge)/;

function causeTextOf(error: unknown): string {
  return error instanceof Error ? String(error.cause ?? error) : "";
}

function tlsHint(error: unknown): string {
  return explainTlsFailure(causeTextOf(error), null) ?? "";
}

function isConnectionRefused(error: unknown): boolean {
  return mentionsConnectionRefused(causeTextOf(error));
}
