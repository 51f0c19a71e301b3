// The client of a command that waits through outages, and tells why it waits.

import { connect, type ConnectedClient } from "@raftkv/client";
import type { Invocation } from "./command.ts";
import { connectOptionsOf, endpointsOf } from "./connect/connection.ts";
import { asUsage } from "./failures.ts";
import { printable } from "./terminal/printable.ts";

/** A cause is told again only if it has stayed away for this long. */
const FORGET_MS = 60_000;

/** The listeners of a command. */
interface WaitListeners {
  /** Called with each failure that the client outlasts. */
  readonly onError?: (error: Error) => void;
  /** Called if no node is running at the start. */
  readonly onAllRefused?: () => void;
}

/** A client, and the way to tell of a failure that does not end the command. */
export interface WaitingClient extends AsyncDisposable {
  readonly client: ConnectedClient;
  /** Writes a note, once for a cause that lasts. */
  tell(cause: string): void;
}

/**
 * Opens a client whose failures become notes.
 *
 * @throws {UsageError} if an endpoint is not a URL
 */
export function connectWaiting(
  invocation: Invocation,
  listeners: WaitListeners = {},
): WaitingClient {
  const seenMs = new Map<string, number>();
  const tell = (cause: string) => {
    const nowMs = performance.now();
    for (const [old, atMs] of seenMs) if (nowMs - atMs > FORGET_MS) seenMs.delete(old);
    if (!seenMs.has(cause)) void invocation.output.note(printable(cause));
    seenMs.set(cause, nowMs);
  };
  const onAllRefused = () => {
    tell(`no node is running at ${endpointsOf(invocation).join(", ")}; waiting for one`);
    listeners.onAllRefused?.();
  };
  const onError = (error: Error) => {
    tell(error.message);
    listeners.onError?.(error);
  };
  const client = asUsage(() =>
    connect({ ...connectOptionsOf(invocation, { isLong: true, onAllRefused }), onError })
  );
  return { client, tell, [Symbol.asyncDispose]: () => client.close() };
}
