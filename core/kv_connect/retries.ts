// Deno's KV client retries a request until it has received the headers of a response. A server that
// sends the headers before it starts a write therefore never gets that write twice.

import type { Outcome } from "../api/failures.ts";
import { STATUS } from "./constants.ts";
import { ATOMIC_WRITE_OUTPUT } from "./messages.ts";

/**
 * Returns the response body for a write that fails after the response headers were sent. It holds
 * only a status, since the protocol has no field for an error message.
 */
export function lateFailureOf(outcome: Outcome): Uint8Array {
  return ATOMIC_WRITE_OUTPUT.encode({
    status: outcome === "unknown" ? STATUS.unspecified : STATUS.writeDisabled,
  });
}
