// HTTP connections without the proxy of the environment: a proxy leads out of a network, not to the
// members of a cluster or to this machine.

/**
 * Options to spread into those of `fetch` or a WebSocket, so that it connects without a proxy.
 * Dispose of the object after use.
 */
export interface DirectWay extends Disposable {
  /** A client without a proxy; undefined if the runtime's default applies. */
  readonly client?: Deno.HttpClient;
}

/**
 * Returns options for `fetch` or a WebSocket that connect to the host of a URL directly, ignoring
 * `HTTP_PROXY`. For `https:` and `wss:` URLs the runtime's default applies, including
 * `HTTPS_PROXY`, because the direct connection would have no TLS.
 *
 * @param tls The authorities to trust, and a client certificate with its key, in PEM.
 */
export function directWay(
  url: URL | string,
  tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string },
): DirectWay {
  const { hostname, port, protocol } = new URL(url);
  if (protocol !== "http:" && protocol !== "ws:") {
    if (tls === undefined) return { [Symbol.dispose]() {} };
    const { ca, ...own } = tls;
    return createDisposableHttpClient({ ...own, caCerts: ca === undefined ? [] : [ca] });
  }
  return createDisposableHttpClient({
    // The runtime has no option for "no proxy". This one overrides the environment.
    proxy: {
      transport: "tcp",
      hostname: hostname.replace(/^\[(.*)\]$/, "$1"),
      port: Number(port) || 80,
    },
  });
}

function createDisposableHttpClient(options: Deno.CreateHttpClientOptions): DirectWay {
  const client = Deno.createHttpClient(options);
  return { client, [Symbol.dispose]: () => client.close() };
}
