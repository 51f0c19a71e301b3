// The short way of a call: one attempt on the link of its cached route, and a wait for the response. At a
// failure, a hedging delay or a silent link, and without a route, the retry loop (attempts.ts) takes over.

import { isOtherStore } from "@raftkv/core/identity";
import type { Connections } from "../connection/connections.ts";
import { type Link, LinkRequest } from "../connection/link.ts";
import type { KvErrorCode } from "../kv_error.ts";
import { SILENCE_BEFORE_PINGS_MS } from "../nodes/leader_monitor.ts";
import { Routes } from "../nodes/routes.ts";
import type { Call } from "../wire/operation.ts";
import {
  type FirstAttempt,
  type IdempotencyKeySource,
  RequestRetryLoop,
  type RetryLoopContext,
} from "./attempts.ts";
import type { CallRecord } from "./call_table.ts";
import { errorOfFinalFailure } from "./failed_attempts.ts";
import { checkResultStoreAndShape } from "./open_attempt.ts";
import { hedgeDelayMsOf, overdueDelayMsOf } from "./retry.ts";

/** The parts of a client that send its calls. */
export interface CallSenderContext extends RetryLoopContext {
  readonly links: Pick<Connections, "linkTo" | "onBegin" | "onEnd">;
}

/** An endpoint, and a link to it that is ready. */
interface Route {
  readonly endpoint: string;
  readonly link: Link;
}

/** The failures that are ordinary answers about the data, which no further attempt would change. */
const ANSWER_CODES: readonly KvErrorCode[] = ["key_not_found", "precondition_failed"];

/** Sends calls until they succeed, fail for good, or time out. */
export class CallSender {
  readonly #context: CallSenderContext;
  readonly #routes: Routes;

  constructor(context: CallSenderContext) {
    this.#context = context;
    this.#routes = new Routes(context);
  }

  /** Returns the route on which a call can leave now; null if there is none. */
  routeOf(call: Call<unknown>): Route | null {
    const { links, endpoints, token } = this.#context;
    if (token?.isPending) return null;
    const endpoint = this.#routes.endpointOf(call.prefer);
    const link = endpoint === null ? null : links.linkTo(endpoint, call);
    return link === null || isOtherStore(endpoints.stores.current, link.from)
      ? null
      : { endpoint: endpoint!, link };
  }

  /** Sends the first attempt of a call. Returns null if the route's link cannot carry it. */
  start(
    record: CallRecord,
    { endpoint, link }: Route,
    { call, idempotencyKey }: { readonly call: Call<unknown>; readonly idempotencyKey?: string },
  ): FirstAttempt | null {
    const { timers, token, attemptStepMs = Infinity } = this.#context;
    const sent = new LinkRequest(link, {
      operation: call,
      idempotencyKey,
      request: idempotencyKey === undefined ? call.kind ?? "read" : "write",
      remainingMs: () => record.remainingMs,
    }, timers.nowMs());
    if (!link.start(sent)) return null;
    const delayMs = hedgeDelayMsOf(record.deadlineMs - sent.sentMs, call.renewsTtlMs);
    const overdueAfterMs = overdueDelayMsOf(call.kind, Math.min(delayMs, attemptStepMs));
    const hedgeMs = sent.sentMs + overdueAfterMs;
    return { endpoint, sent, token: token?.current, hedgeMs };
  }

  /** Returns the response to a call, after its first attempt if it has had one. */
  async finish<T>(
    scope: CallRecord,
    call: Call<T>,
    { first, slot }: { readonly first: FirstAttempt | null; readonly slot?: IdempotencyKeySource },
  ): Promise<T> {
    if (first !== null) {
      const { links } = this.#context;
      const { sent } = first;
      const endMs = Math.min(first.hedgeMs, scope.deadlineMs);
      sent.onChange = () => scope.wake();
      links.onBegin();
      for (let checkedMs = -Infinity; sent.result === undefined && !sent.isStranded;) {
        const silentMs = Math.max(sent.sentMs, sent.link.heardMs) + SILENCE_BEFORE_PINGS_MS;
        const dueMs = Math.min(endMs, silentMs);
        if (dueMs <= checkedMs || scope.isAborted) break;
        if (await scope.wait(dueMs)) checkedMs = dueMs;
      }
      links.onEnd();
      if (scope.isAborted) sent.link.forget(sent, { isUnanswered: false });
      scope.throwIfAborted();
      const accepted = this.#accept(first, call);
      if (accepted !== undefined) return accepted.response;
    }
    return await new RequestRetryLoop(this.#context, { scope, call, slot }).run(first);
  }

  /** Returns the response if the first attempt has succeeded, and throws if it is a final answer. */
  #accept<T>(
    { endpoint, sent: { result } }: FirstAttempt,
    call: Call<T>,
  ): { readonly response: T } | undefined {
    const { timers, endpoints, monitor, onFailing } = this.#context;
    if (!result?.from) return;
    const store = endpoints.stores.current;
    const checked = checkResultStoreAndShape(result, { call, store, hasSession: false });
    const failure = checked.kind === "failure" ? checked.failure : null;
    if (failure && !(failure.kind === "responded" && ANSWER_CODES.includes(failure.code))) return;
    const nowMs = timers.nowMs();
    monitor.onResponse(endpoint, nowMs);
    this.#routes.onResponse(endpoint, result.from, nowMs);
    if (this.#routes.endpointOf(call.prefer) === null) return;
    onFailing(undefined);
    if (checked.kind === "failure") throw errorOfFinalFailure(checked.failure, "not_applied");
    call.onServed?.(endpoint, checked.response);
    return checked;
  }
}
