// Two implementations of `fetch` on top of Node's modules, since Node's own `fetch` has no option
// for certificates or for HTTP/2.

import type { Fetch } from "../connection/http.ts";
import {
  type Http2Session,
  type HttpsIncomingMessage,
  loadBuiltInModule,
  type NodeResponseBody,
} from "./node_api.ts";
import { sharedDnsResolver } from "./node_lookups.ts";
import type { FetchPool } from "./network.ts";
import type { TlsOptions } from "./tls_options.ts";

/** Returns a `fetch` with a private CA or a client certificate. */
export function httpsFetch(tls: TlsOptions): FetchPool {
  const https = loadBuiltInModule("node:https");
  const agent = new https.Agent({ ...tls, keepAlive: true, lookup: sharedDnsResolver.lookup });
  const fetch: Fetch = async (url, { method, headers, signal, body }) => {
    const incoming = await new Promise<HttpsIncomingMessage>((resolve, reject) =>
      https.request(url, { method, headers, signal, agent }, resolve)
        .on("error", (cause) => reject(new TypeError("Cannot send the request", { cause })))
        .end(body)
    );
    return responseOf(incoming, { status: incoming.statusCode, headers: incoming.headers });
  };
  return { fetch, close: () => agent.destroy() };
}

/** Returns a `fetch` that speaks only HTTP/2, with or without TLS. */
export function http2Fetch(tls: TlsOptions): FetchPool {
  const http2 = loadBuiltInModule("node:http2");
  const { lookup } = sharedDnsResolver;
  const sessions = new Map<string, Http2Session>();
  const sessionOf = (origin: string) => {
    const known = sessions.get(origin);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    // Ignore the session's error, since each of its streams reports it too.
    const session = http2.connect(origin, { ...tls, lookup }).on("error", () => {});
    sessions.set(origin, session);
    return session;
  };
  const fetch: Fetch = (url, { method, headers, signal, body }) =>
    new Promise((resolve, reject) => {
      const { origin, pathname, search } = new URL(url);
      const head = { ...headers, ":method": method, ":path": pathname + search };
      const fail = (cause?: Error) => reject(new TypeError("Cannot send the request", { cause }));
      const stream = sessionOf(origin).request(head, { signal }).on("error", fail).on(
        "close",
        fail,
      );
      stream.on("response", ({ ":status": status, ...fields }) => {
        resolve(responseOf(stream, { status: Number(status), headers: Object.entries(fields) }));
      }).end(body);
    });
  return { fetch, close: () => sessions.forEach((session) => session.destroy()) };
}

/** The statuses for which the constructor of `Response` refuses a body. */
const NULL_BODY_STATUSES: readonly number[] = [204, 205, 304];

function responseOf(
  incoming: NodeResponseBody,
  head: ResponseInit & { readonly status: number },
): Response {
  if (!NULL_BODY_STATUSES.includes(head.status)) return new Response(bodyOf(incoming), head);
  // Node reuses a connection only after the end of its response has been read.
  incoming.resume();
  return new Response(null, head);
}

function bodyOf(incoming: NodeResponseBody): ReadableStream<Uint8Array> {
  const chunks = incoming[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next();
      if (done === true) controller.close();
      else controller.enqueue(value);
    },
    cancel: () => incoming.destroy(),
  });
}
