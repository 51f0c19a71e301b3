/**
 * Requests that the client does not have: their responses are streams, or of one certain node.
 *
 * @module
 */

import type { Fetch } from "@raftkv/client";
import type { Invocation } from "./command.ts";
import { endpointsOf, timeoutMsOf } from "./connect/connection.ts";
import { EXIT } from "./exit_code.ts";
import { CommandFailure, reasonOf, UsageError } from "./failures.ts";

/** A stream to ask for, and the name and the code of a failure to get it. */
export interface Download {
  readonly fetch: Fetch;
  readonly path: string;
  readonly what: string;
  readonly code: string;
}

const NODE_MS_MAX = 60_000;

/** Returns `--timeout`, or the longest time limit that a node accepts. */
export function nodeTimeoutMsOf(invocation: Invocation): number {
  return Math.min(timeoutMsOf(invocation), NODE_MS_MAX);
}

/** Asks one node after the other; returns the body of the first response. */
export async function download(
  invocation: Invocation,
  { fetch, path, what, code }: Download,
): Promise<ReadableStream<Uint8Array>> {
  const timeoutMs = nodeTimeoutMsOf(invocation);
  const failures: string[] = [];
  for (const endpoint of endpointsOf(invocation)) {
    const url = URL.parse(`${path}?timeout=${Math.ceil(timeoutMs)}ms`, endpoint);
    if (url === null) throw new UsageError(`Cannot use endpoint "${endpoint}": It must be a URL`);
    try {
      const response = await withHead(timeoutMs, (signal) => fetch(url.href, { signal }));
      if (response.ok && response.body !== null) return response.body;
      failures.push(`${endpoint}: ${await refusalOf(response)}`);
    } catch (error) {
      failures.push(
        `${endpoint}: ${reasonOf(error instanceof TypeError ? error.cause ?? error : error)}`,
      );
    }
  }
  throw new CommandFailure(`No node sent ${what}: ${failures.join("; ")}`, {
    code,
    exitCode: EXIT.failed,
  });
}

/** Waits for the headers of a response: for the node's own time limit and one second more. */
export async function withHead(
  timeoutMs: number,
  ask: (signal: AbortSignal) => Promise<Response>,
): Promise<Response> {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), timeoutMs + 1_000);
  try {
    return await ask(abort.signal);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the reason of a refusal. */
export async function refusalOf(response: Response): Promise<string> {
  const text = await response.text();
  try {
    const { error: { message } } = JSON.parse(text);
    return String(message);
  } catch {
    return `The status is ${response.status}`;
  }
}
