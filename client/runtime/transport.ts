// Combines the runtime's networking with the options of a client: its token, and any custom `fetch`
// or WebSocket.

import { checkOptionNames, type OptionNames } from "../option_names.ts";
import type { AccessToken } from "../connection/access_token.ts";
import type { Transport } from "../connection/channel.ts";
import type { Fetch } from "../connection/http.ts";
import { type DnsLookupTracker, NOOP_DNS_TRACKER } from "../connection/lookups.ts";
import { withPlainTextCheck } from "../connection/plain_text_check.ts";
import type { ClientSocket, OpenSocket } from "../connection/socket.ts";
import { systemTimers, type Timers } from "../time/timers.ts";
import { parseEndpoint } from "../wire/endpoint_url.ts";
import { withCaRenewal } from "./ca_renewal.ts";
import { createNetwork, hasNetPermission, nonResendingFetch } from "./choice.ts";
import type { FetchPool } from "./network.ts";
import { type CaSource, checkPem, type TlsOptions } from "./tls_options.ts";

/** The options of `connect` that decide how the client connects to the nodes. */
export interface TransportOptions {
  readonly endpoints: readonly string[];
  readonly token?: AccessToken | undefined;
  readonly tls?: TlsOptions<CaSource>;
  readonly timers?: Timers | undefined;
  /** Given by an embedded node, whose `fetch` uses no network. */
  readonly direct?: unknown;
  readonly fetch?: Fetch;
  readonly fetchOnce?: Fetch;
  readonly webSocket?: OpenSocket | false;
  /**
   * Tracks the DNS lookups of a custom `fetch`. This option is internal: only the command line
   * passes it.
   */
  readonly lookups?: DnsLookupTracker;
}

/** A {@linkcode Transport} with the functions that only its creator uses: `close` and `mayReach`. */
interface OwnedTransport extends Transport, FetchPool {
  /** Whether the program may connect to a URL without triggering a permission prompt. */
  readonly mayReach: (url: string) => boolean;
}

/**
 * Returns the transport for a client's options.
 *
 * @throws {TypeError} if the certificates cannot be used
 */
export function createClientTransport(options: TransportOptions): OwnedTransport {
  if (options.tls !== undefined && (options.fetch ?? options.fetchOnce) !== undefined) {
    throw new TypeError("Cannot use tls: A custom fetch must configure its own certificates");
  }
  if (options.webSocket && typeof options.webSocket !== "function") {
    throw new TypeError("Cannot use webSocket: Expected a function or false");
  }
  const isCustom = options.fetch !== undefined;
  if (options.tls !== undefined) checkTls(options.tls);
  const nowMs = () => (options.timers ?? systemTimers).nowMs();
  const open = (tls?: TlsOptions) => createNetwork(tls, isCustom ? [] : options.endpoints);
  const runtime = withCaRenewal(options.tls, { open, nowMs });
  const base = {
    ...runtime,
    isChosen: Boolean(options.webSocket),
    lookups: isCustom ? options.lookups ?? NOOP_DNS_TRACKER : runtime.lookups,
    mayReach: (url: string) => isCustom || hasNetPermission(url),
  };
  const { fetch = base.fetch } = options;
  // A custom `fetch` must receive all requests.
  const { webSocket = !isCustom && base.webSocket } = options;
  const fetchOnce = options.fetchOnce ?? (isCustom ? null : nonResendingFetch(fetch));
  const { token } = options;
  if (token === undefined || (token.current === undefined && !token.isPending)) {
    return { ...base, fetch, fetchOnce, webSocket };
  }
  const check = {
    ask: fetch,
    endpoints: options.endpoints.map(parseEndpoint),
    proofs: new Map(),
    nowMs,
  };
  const authorized = (send: Fetch): Fetch => {
    const guarded = options.direct === undefined ? withPlainTextCheck(send, check) : send;
    return (url, init) => {
      if (token.current === undefined) return send(url, init);
      const authorization = `Bearer ${token.current}`;
      return guarded(url, { ...init, headers: { ...init.headers, authorization } });
    };
  };
  return {
    ...base,
    fetch: authorized(fetch),
    fetchOnce: fetchOnce && authorized(fetchOnce),
    webSocket: webSocket &&
      ((url, protocol) => {
        const socket = webSocket(url, protocol);
        socket.addEventListener("close", () => check.proofs.clear());
        return withSocketAuthentication(socket, token);
      }),
  };
}

/**
 * Wraps a socket so that it sends the current token when it opens, and again before a frame if the
 * token has changed.
 */
function withSocketAuthentication(socket: ClientSocket, token: AccessToken): ClientSocket {
  let sent: string | undefined;
  const authenticate = () => {
    if (sent === token.current) return;
    sent = token.current;
    // The token is a message because browsers cannot set a header. No request has the id 0, so the
    // response is ignored. If the token is wrong, each later request fails with that error.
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

const TLS_OPTIONS: OptionNames<TlsOptions> = { ca: true, cert: true, key: true };

function checkTls(tls: TlsOptions<CaSource>): void {
  checkOptionNames(tls, TLS_OPTIONS);
  for (const [name, text] of Object.entries(tls)) {
    if (text !== undefined && (name !== "ca" || typeof text !== "function")) checkPem(name, text);
  }
  if ((tls.cert === undefined) !== (tls.key === undefined)) {
    throw new TypeError("Cannot use tls: A client certificate needs both cert and key");
  }
}
