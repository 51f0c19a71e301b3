// Read requests that wait until their client has taken earlier responses. They hold no result meanwhile.

import { ApiError } from "@raftkv/core/api";
import { sleep } from "../../host/clock.ts";
import {
  type CallContext,
  type ReadCall,
  repeatDroppedRead,
  type ServiceResponse,
} from "./service_call.ts";

/** The pause between two checks of whether a client has read. */
export const DRAIN_POLL_MS = 20;

/** Serves delayed reads one at a time, in the order of their arrival. */
export class DelayedReads {
  readonly #mustWait: () => boolean;
  #last: Promise<unknown> = Promise.resolve();

  /**
   * @param mustWait Returns whether the client still has too many unread responses. It throws to
   *   refuse a read.
   */
  constructor(mustWait: () => boolean) {
    this.#mustWait = mustWait;
  }

  /**
   * Wraps a read so that the client's unread responses are checked just before the response is
   * created. A thousand reads that end in one event-loop turn could otherwise create a gigabyte.
   */
  withBackpressure(call: ReadCall): ReadCall {
    const respond: ReadCall["respond"] = (reader, context) =>
      this.#mustWait() ? this.#add(call, context) : call.respond(reader, context);
    return { ...call, respond };
  }

  /**
   * Delays a read that has passed its consistency check until the client has received its earlier
   * responses.
   *
   * @throws {ApiError} `overloaded` after its time limit
   */
  #add(call: ReadCall, { service, caller }: CallContext): Promise<ServiceResponse> {
    const { clock } = service.host;
    const endMs = clock.nowMs() + call.timeoutMs;
    // The read has passed its consistency check, and the state only gets newer.
    const freshness = {
      ...call.freshness,
      consistency: "stale",
      maxStalenessMs: Infinity,
    } as const;
    const response = this.#last.then(async () => {
      while (this.#mustWait()) {
        if (clock.nowMs() >= endMs) throw slowReaderFailure();
        await sleep(clock, DRAIN_POLL_MS);
      }
      return (await repeatDroppedRead(service, { ...call, freshness }, caller)).result;
    });
    this.#last = response.then(NO_OP, NO_OP);
    return response;
  }
}

/** Returns the `overloaded` failure for a client that has too many unread responses. */
export function slowReaderFailure(): ApiError {
  return new ApiError("overloaded", "The client has not read enough of its responses.");
}

const NO_OP = () => {};
