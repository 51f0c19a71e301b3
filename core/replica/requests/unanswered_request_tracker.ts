// Checks that each request of a client gets exactly one reply, whichever part of the replica has it.

import { invariant } from "../../assert.ts";
import { PendingMap } from "../../pending_map.ts";
import type { Input, Reply, RequestId } from "../inputs_and_outputs.ts";

const OPEN_REQUEST_PLACEHOLDER = {};

/** Tracks the client requests that have no reply yet, to assert that each gets exactly one. */
export class UnansweredRequestTracker {
  readonly #open = new PendingMap<RequestId, object>();

  /** Notes an input, if it is a request. */
  onInput(input: Input): void {
    const request = input.kind === "transfer_leadership" ? input.answer : input;
    if (request === undefined || !("requestId" in request)) return;
    invariant(this.#open.get(request.requestId) === undefined, "open requests have distinct ids");
    this.#open.set(request.requestId, OPEN_REQUEST_PLACEHOLDER);
  }

  /**
   * Checks the replies of one `drain`. `pendingCount` is the number of requests that the replica's
   * components still hold.
   */
  onReplies(replies: readonly Reply<unknown>[], pendingCount: number): void {
    for (const { requestId } of replies) {
      invariant(this.#open.take(requestId) !== undefined, "a request gets one reply at most");
    }
    invariant(this.#open.size <= pendingCount, "no request is dropped without a reply");
  }
}
