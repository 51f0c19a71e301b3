/**
 * The failure of an import or export that has begun.
 *
 * @module
 */

import { KvError } from "@raftkv/client";
import { CommandFailure, reasonOf } from "../../failures.ts";

/** Returns an error with the same code and outcome, whose message ends with the state of the move. */
export function moveFailure(error: unknown, state: string): Error {
  if (error instanceof DOMException && error.name === "AbortError") {
    return new CommandFailure(`Stopped; ${state}`, { code: "interrupted" });
  }
  const message = `${reasonOf(error).replace(/\.$/, "")}; ${state}`;
  if (error instanceof KvError) return new KvError(message, error);
  return error instanceof CommandFailure ? new CommandFailure(message, error) : new Error(message);
}
