// Joins the runtime's connections with the options of a client: its token, and its own `fetch` or sockets.

import type { AccessToken } from "../connection/access_token.ts";
import type { Transport } from "../connection/channel.ts";
import type { Fetch } from "../connection/http.ts";
import { type Lookups, UNKNOWN_LOOKUPS } from "../connection/lookups.ts";
import type { ClientSocket, OpenSocket } from "../connection/socket.ts";
import { mayReach, networkOf, sendingOnce } from "./choice.ts";
import type { FetchPool } from "./offers.ts";
import type { TlsOptions } from "./tls_options.ts";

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

/** A transport as its owner sees it. */
export interface OwnTransport extends Transport, FetchPool {
  /** Whether the program may connect to a URL without a prompt of its runtime. */
  readonly mayReach: (url: string) => boolean;
}

/**
 * Returns the transport for a client's options.
 *
 * @throws {TypeError} if the certificates cannot be used
 */
export function transportOf(options: TransportOptions): OwnTransport {
  if (options.tls !== undefined && (options.fetch ?? options.fetchOnce) !== undefined) {
    throw new TypeError("Cannot use tls: A custom fetch must configure its own certificates");
  }
  const isCustom = options.fetch !== undefined;
  if (options.tls !== undefined) checkTls(options.tls);
  const runtime = networkOf(options.tls, isCustom ? [] : options.endpoints);
  const base = {
    ...runtime,
    isChosen: Boolean(options.webSocket),
    lookups: isCustom ? options.lookups ?? UNKNOWN_LOOKUPS : runtime.lookups,
    mayReach: (url: string) => isCustom || mayReach(url),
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

function checkTls(tls: TlsOptions): void {
  for (const [name, text] of Object.entries(tls)) {
    if (text === undefined || `${text}`.includes("-----BEGIN ")) continue;
    throw new TypeError(`Cannot use tls.${name}: Expected the contents of a PEM file`);
  }
  if ((tls.cert === undefined) !== (tls.key === undefined)) {
    throw new TypeError("Cannot use tls: A client certificate needs both cert and key");
  }
}
