// The errors after which a listener or a schedule tries again.

import { KvError } from "@raftkv/client";

/** Whether an error is transient, so that the request may succeed once the outage is over. */
export function isTransient(error: unknown): boolean {
  return error instanceof KvError && (error.retryable || error.code === "session_expired");
}

/** Whether the store has refused a write because it has reached its quota. */
export function isQuotaExceeded(error: unknown): boolean {
  return error instanceof KvError && error.code === "quota_exceeded";
}
