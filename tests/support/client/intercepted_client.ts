// Further clients of an embedded node, whose requests a test can see and change.

import { type Client, connect, type ConnectOptions } from "@raftkv/client";
import { type FailureCode, FAILURES } from "@raftkv/core/api";
import type { RunningNode } from "@raftkv/server";

/** Returns the response to a request; `send` hands the request to the node. */
export type Intercept = (url: string, send: () => Promise<Response>) => Promise<Response>;

/** The options of a client, and the function that its requests pass. */
export type InterceptOptions = Partial<ConnectOptions> & { readonly intercept?: Intercept };

/** Returns the options of another client of a store. */
export function optionsOf(
  { node }: { readonly node: RunningNode },
  { intercept = (_, send) => send(), ...options }: InterceptOptions = {},
): ConnectOptions {
  return {
    timeoutMs: 60_000,
    endpoints: [node.url],
    discover: false,
    fetch: (url, init) => intercept(url, () => node.fetch(new Request(url, init))),
    ...options,
  };
}

/** Returns another client of a store. */
export function clientOf(
  store: { readonly node: RunningNode },
  options?: InterceptOptions,
): Client {
  return connect(optionsOf(store, options));
}

/** Returns the response of a node that refuses a request. */
export function refusal(code: FailureCode): Promise<Response> {
  const { status, meaning: message, retryable, outcome } = FAILURES[code];
  return Promise.resolve(
    Response.json({ error: { code, message, retryable, outcome } }, { status }),
  );
}
