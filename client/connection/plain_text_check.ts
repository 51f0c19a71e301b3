// Keeps a token from reaching, in clear text, a node that requires TLS. A WebSocket needs no check: such a
// node refuses the upgrade, and the token follows in a message.

import { isClearText } from "../wire/endpoint_url.ts";
import type { Fetch } from "./http.ts";

/** When each base URL last served plain text. Removing one makes the next request ask again. */
export type PlainTextProofs = Map<string, number>;

/** `fetch` replaces an idle connection unnoticed, so a proof lasts only as long as a restart takes. */
const PROOF_MS = 1_000;

/**
 * Wraps a `fetch` that sends a token. Unless the node has just served plain text, a request without the
 * token goes first, through `ask`. If that proves nothing, its response or error is the result.
 * Concurrent requests each ask for themselves, since workerd cannot share the wait.
 */
export function withPlainTextCheck(send: Fetch, { ask = send, endpoints, proofs, nowMs }: {
  readonly ask?: Fetch;
  /** The base URLs that may have a path. Those of members have none. */
  readonly endpoints: readonly string[];
  readonly proofs: PlainTextProofs;
  readonly nowMs: () => number;
}): Fetch {
  const checked: Fetch = async (url, init) => {
    const base = endpoints.find((each) => url.startsWith(`${each}/`)) ?? new URL(url).origin;
    if (nowMs() - (proofs.get(base) ?? -Infinity) >= PROOF_MS) {
      // Not a probe, which a node that requires TLS serves too.
      const question = { method: "GET", redirect: "manual", signal: init.signal ?? null } as const;
      const answer = await ask(`${base}/version`, question);
      if (!isProof(answer)) return answer;
      await answer.arrayBuffer();
    }
    let response: Response | undefined;
    try {
      return response = await send(url, init);
    } finally {
      proofs.set(base, response && isProof(response) ? nowMs() : -Infinity);
    }
  };
  return (url, init) => isClearText(url) ? checked(url, init) : send(url, init);
}

/** A demand for TLS is a 400 or a redirect, and a gateway's 5xx says nothing of the node. */
function isProof({ ok, status, headers }: Response): boolean {
  return ok || headers.has("raftkv-node") || [401, 403, 404, 405].includes(status);
}
