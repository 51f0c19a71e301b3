// A `fetch` with one HTTP/2 connection for each node, with or without TLS.

import type { Fetch } from "../connection/http.ts";
import { bodyOf, type Incoming } from "../connection/node_transport.ts";
import { ProxyBypass } from "../connection/proxy_bypass.ts";
import { sharedLookups } from "../connection/shared_lookups.ts";
import { denoClientOf, type Runtime } from "../connection/transport.ts";
import type { TlsOptions } from "../connection/tls_options.ts";

/** A `fetch`, and the end of its connections. */
export interface Http2Fetch {
  readonly fetch: Fetch;
  readonly close: () => void;
}

/** The parts of `node:http2` in use. */
interface Http2 {
  connect(origin: string, options: object): Session;
}

interface Session {
  readonly closed: boolean;
  readonly destroyed: boolean;
  on(event: "error", listener: () => void): Session;
  request(headers: object, options: object): Stream;
  destroy(): void;
}

interface Stream extends Pick<Incoming, "destroy" | typeof Symbol.asyncIterator> {
  on(event: "response", listener: (headers: Record<string, string>) => void): Stream;
  on(event: "error" | "close", listener: (error?: Error) => void): Stream;
  end(body: unknown): void;
}

/** Returns a new `fetch`; null if the runtime has no HTTP/2 on request. */
export function http2Fetch(tls: TlsOptions = {}): Http2Fetch | null {
  const { Deno: deno, process: node } = globalThis as Runtime;
  if (deno === undefined) {
    return node?.getBuiltinModule === undefined ? null : nodeFetch(node.getBuiltinModule, tls);
  }
  const versions = { http1: false, http2: true };
  const client = denoClientOf(deno, { ...tls, ...versions });
  const bypass = new ProxyBypass(versions);
  return {
    fetch: (url, init) =>
      globalThis.fetch(url, { ...init, client: bypass.clientFor(url) ?? client } as RequestInit),
    close: () => {
      client.close();
      bypass.close();
    },
  };
}

function nodeFetch(builtIn: (name: string) => unknown, tls: TlsOptions): Http2Fetch {
  const http2 = builtIn("node:http2") as Http2;
  const { lookup } = sharedLookups(builtIn);
  const sessions = new Map<string, Session>();
  const sessionOf = (origin: string) => {
    const known = sessions.get(origin);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    // Each of its streams reports the error.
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
        resolve(
          new Response(bodyOf(stream), { status: Number(status), headers: Object.entries(fields) }),
        );
      }).end(body);
    });
  return { fetch, close: () => sessions.forEach((session) => session.destroy()) };
}
