// HTTPS in Node with a private CA or a client certificate. Node's `fetch` has no option for those.

import type { TlsOptions } from "./tls_options.ts";
import type { Lookups } from "./lookups.ts";
import { sharedLookups } from "./shared_lookups.ts";
import type { Fetch } from "./http.ts";

/** The parts of `node:https` in use. */
interface Https {
  readonly Agent: new (options: object) => { destroy(): void };
  request(url: string, options: object, onResponse: (response: Incoming) => void): {
    on(event: "error", listener: (error: Error) => void): { end(body: unknown): void };
  };
}

/** A response of `node:https`. */
export interface Incoming extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
  destroy(): void;
}

/** Returns a `fetch` with connections of its own. */
export function nodeTransport(
  builtIn: (name: string) => unknown,
  tls: TlsOptions,
): {
  readonly fetch: Fetch;
  readonly lookups: Lookups;
  readonly close: () => void;
} {
  const https = builtIn("node:https") as Https;
  const lookups = sharedLookups(builtIn);
  const agent = new https.Agent({ ...tls, keepAlive: true, lookup: lookups.lookup });
  const fetch: Fetch = async (url, { method, headers, signal, body }) => {
    const incoming = await new Promise<Incoming>((resolve, reject) =>
      https.request(url, { method, headers, signal, agent }, resolve)
        .on("error", (cause) => reject(new TypeError("Cannot send the request", { cause })))
        .end(body)
    );
    return new Response(bodyOf(incoming), {
      status: incoming.statusCode,
      headers: incoming.headers,
    });
  };
  return { fetch, lookups, close: () => agent.destroy() };
}

/** Returns the content of a stream of Node. */
export function bodyOf(
  incoming: Pick<Incoming, "destroy" | typeof Symbol.asyncIterator>,
): ReadableStream<Uint8Array> {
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
