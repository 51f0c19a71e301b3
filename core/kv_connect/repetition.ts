// Deno's client repeats a request until it has the head of a response. A server that sends the head before
// it starts a write therefore never gets that write twice.

import type { Outcome } from "../api/failures.ts";
import { MUTATION_TYPE, STATUS } from "./constants.ts";
import { ATOMIC_WRITE_OUTPUT, type AtomicWrite } from "./messages.ts";

/** Whether a second execution of a write gives the same result and leaves the same values. */
export function isRepeatable({ checks = [], mutations = [] }: AtomicWrite): boolean {
  const { sum, setVersionstampedKey } = MUTATION_TYPE;
  return checks.length === 0 &&
    mutations.every(({ mutationType }) =>
      mutationType !== sum && mutationType !== setVersionstampedKey
    );
}

/** Returns the body for a write that fails after the head. It has no field for a message. */
export function lateFailureOf(outcome: Outcome): Uint8Array {
  return ATOMIC_WRITE_OUTPUT.encode({
    status: outcome === "unknown" ? STATUS.unspecified : STATUS.writeDisabled,
  });
}
