// The `fetch` and the WebSockets of a client, with its token and certificates.

import type { TlsOptions } from "./tls_options.ts";
import type { AccessToken } from "./access_token.ts";
import type { ClientSocket, OpenSocket } from "./socket.ts";
import type { Fetch, Fetches } from "./http.ts";
import { type Lookups, systemLookups, UNKNOWN_LOOKUPS } from "./lookups.ts";
import { nodeTransport } from "./node_transport.ts";
import { ProxyBypass } from "./proxy_bypass.ts";
import { runtimeSockets } from "./runtime_sockets.ts";
import { sendingOnce } from "./sending_once.ts";

/** The options of `connect` that decide the way to the nodes. */
export interface TransportOptions {
  readonly endpoints: readonly string[];
  readonly token?: AccessToken | undefined;
  readonly tls?: TlsOptions;
  readonly fetch?: Fetch;
  readonly fetchOnce?: Fetch;
  readonly webSocket?: OpenSocket | false;
  /** The lookups of a custom `fetch`. It is not published: only the command line gives it. */
  readonly lookups?: Lookups;
}

/** The ways of a client to its nodes. */
export interface Transport extends Fetches {
  /** False for HTTP only. */
  readonly webSocket: OpenSocket | false;
  /** Whether the program has given `webSocket`. */
  readonly isChosen: boolean;
  readonly lookups: Lookups;
  /** Whether the program may connect to a URL without a prompt of its runtime. */
  readonly mayReach: (url: string) => boolean;
  /** Closes the connections that it keeps. */
  readonly close: () => void;
}

type RuntimeTransport = Omit<Transport, "fetchOnce" | "isChosen" | "mayReach">;

/**
 * Returns the transport for a client's options.
 *
 * @throws {TypeError} if the certificates cannot be used
 */
export function transportOf(options: TransportOptions): Transport {
  if (options.tls !== undefined && (options.fetch ?? options.fetchOnce) !== undefined) {
    throw new TypeError("Cannot use tls: A custom fetch must configure its own certificates");
  }
  const isCustom = options.fetch !== undefined;
  const runtime = options.tls === undefined
    ? defaultTransport(isCustom ? [] : options.endpoints)
    : tlsTransport(options.tls);
  const base = {
    ...runtime,
    isChosen: Boolean(options.webSocket),
    lookups: isCustom ? options.lookups ?? UNKNOWN_LOOKUPS : runtime.lookups,
    mayReach: (url: string) => isCustom || isPermitted(url),
  };
  const { fetch = base.fetch } = options;
  // A custom `fetch` must receive all requests.
  const { webSocket = !isCustom && base.webSocket } = options;
  const fetchOnce = options.fetchOnce ?? (isCustom ? null : sendingOnce(fetch));
  const { token } = options;
  if (token === undefined || (token.current === undefined && !token.isPending)) {
    return { ...base, fetch, fetchOnce, webSocket };
  }
  const authorized = (fetch: Fetch): Fetch => (url, init) => {
    if (token.current === undefined) return fetch(url, init);
    const authorization = `Bearer ${token.current}`;
    return fetch(url, { ...init, headers: { ...init.headers, authorization } });
  };
  return {
    ...base,
    fetch: authorized(fetch),
    fetchOnce: fetchOnce && authorized(fetchOnce),
    webSocket: webSocket && ((url, protocol) => authenticated(webSocket(url, protocol), token)),
  };
}

/** Returns a socket that sends the present token when it opens, and before a frame if that has changed. */
function authenticated(socket: ClientSocket, token: AccessToken): ClientSocket {
  let sent: string | undefined;
  const authenticate = () => {
    if (sent === token.current) return;
    sent = token.current;
    // Browsers cannot set a header. No request has the id 0, and each will tell of a wrong token.
    socket.send(JSON.stringify({ id: 0, op: "authenticate", token: sent }));
  };
  socket.addEventListener("open", authenticate);
  return {
    send(text) {
      authenticate();
      socket.send(text);
    },
    close: (code) => socket.close(code),
    addEventListener: socket.addEventListener.bind(socket),
    ...socket.setReferenced && { setReferenced: socket.setReferenced.bind(socket) },
  };
}

/**
 * The options of Deno's HTTP client. A node prefers HTTP/2 over TLS. But Deno keeps a silent HTTP/2
 * connection after a timeout, and on one connection a few unread watches block all others.
 */
const HTTP1_ONLY = { http2: false };

/** Whether Deno has granted access to the host of a URL. Other runtimes ask for none. */
function isPermitted(url: string): boolean {
  const { Deno: deno } = globalThis as Runtime;
  if (deno === undefined) return true;
  try {
    const { hostname, port, protocol } = new URL(url);
    const host = `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
    return deno.permissions.querySync({ name: "net", host }).state === "granted";
  } catch {
    // Some hosts of Deno have no permissions.
    return true;
  }
}

function defaultTransport(endpoints: readonly string[]): RuntimeTransport {
  const { Deno: deno } = globalThis as Runtime;
  let client: { close(): void } | undefined;
  const bypass = new ProxyBypass();
  const clientFor = (url: string) =>
    // Some hosts of Deno lack `createHttpClient`.
    url.startsWith("https:") && deno?.createHttpClient !== undefined
      ? client ??= denoClientOf(deno, HTTP1_ONLY)
      : bypass.clientFor(url);
  // Deno's sanitizer would blame the first test that uses a shared client for these resources.
  for (const url of endpoints.filter(isPermitted)) clientFor(url);
  return {
    fetch: (url, init) => {
      const client = clientFor(url);
      return globalThis.fetch(url, client === null ? init : { ...init, client } as RequestInit);
    },
    webSocket: runtimeSockets(undefined),
    lookups: systemLookups,
    close: () => {
      client?.close();
      bypass.close();
    },
  };
}

/** The parts of Deno and Node that take certificates, and grant access to hosts. */
export interface Runtime {
  readonly Deno?: {
    createHttpClient(options: object): { close(): void };
    readonly permissions: { querySync(query: object): { readonly state: string } };
  };
  readonly process?: { getBuiltinModule?(name: string): unknown };
}

/** Creates an HTTP client of Deno. */
export function denoClientOf(
  deno: NonNullable<Runtime["Deno"]>,
  { ca, ...own }: TlsOptions & { readonly http1?: boolean; readonly http2?: boolean },
): { close(): void } {
  return deno.createHttpClient({ ...own, caCerts: ca === undefined ? [] : [ca] });
}

function tlsTransport(tls: TlsOptions): RuntimeTransport {
  for (const [name, text] of Object.entries(tls)) {
    if (text === undefined || `${text}`.includes("-----BEGIN ")) continue;
    throw new TypeError(`Cannot use tls.${name}: Expected the contents of a PEM file`);
  }
  if ((tls.cert === undefined) !== (tls.key === undefined)) {
    throw new TypeError("Cannot use tls: A client certificate needs both cert and key");
  }
  const { Deno: deno } = globalThis as Runtime;
  if (deno === undefined) {
    const { process: node } = globalThis as Runtime;
    if (node?.getBuiltinModule !== undefined) {
      return { ...nodeTransport(node.getBuiltinModule, tls), webSocket: runtimeSockets(tls) };
    }
    throw new TypeError(
      "Cannot use tls: It needs Deno or Node 20.16; a browser has its own settings",
    );
  }
  const client = denoClientOf(deno, { ...tls, ...HTTP1_ONLY });
  return {
    fetch: (url, init) => globalThis.fetch(url, { ...init, client } as RequestInit),
    webSocket: runtimeSockets(tls, () => ({ client })),
    lookups: systemLookups,
    close: () => client.close(),
  };
}
