// The client of a command that waits through outages, and tells why it waits.

import type { ConnectedClient } from "@raftkv/client";
import type { Invocation } from "./command.ts";
import { endpointsOf, noteRetriedError, openCommandClient } from "./connect/connection.ts";
import { printable } from "./terminal/printable.ts";

/** Callbacks for the failures that a waiting client survives. */
interface OutageListeners {
  /** Called with the reason why the client waits or retries, once while a cause lasts. */
  readonly onError?: (error: Error) => void;
  /** Called if no node is running at the start. */
  readonly onAllRefused?: () => void;
}

/**
 * A client that retries through outages, with a function to report problems that do not end the
 * command.
 */
interface OutageTolerantClient extends AsyncDisposable {
  readonly client: ConnectedClient;
  /** Writes a note, unless it is the same as the last one. */
  tell(cause: string): void;
}

/**
 * Opens a client for a long-running command. It prints a note about each cause of a long wait or of
 * repeated attempts.
 *
 * @throws {UsageError} if an endpoint is not a URL
 */
export function connectOutageTolerant(
  invocation: Invocation,
  listeners: OutageListeners = {},
): OutageTolerantClient {
  let last: string | undefined;
  const tell = (cause: string) => {
    if (cause !== last) void invocation.output.note(printable(cause));
    last = cause;
  };
  const onAllRefused = () => {
    tell(`no node is running at ${endpointsOf(invocation).join(", ")}; waiting for one`);
    listeners.onAllRefused?.();
  };
  const onError = (error: Error) => {
    // The client reports a lasting cause only once, so these notes need no deduplication.
    noteRetriedError(invocation, error);
    listeners.onError?.(error);
  };
  const client = openCommandClient(invocation, { isLong: true, onAllRefused, onError });
  return { client, tell, [Symbol.asyncDispose]: () => client.close() };
}
