// Sends requests: picks the endpoint of each attempt, retries as `retry.ts` decides, and gives each
// write a sequence number of the session.

import type { Outcome } from "@raftkv/core/api";
import { isOtherStore } from "@raftkv/core/identity/internal";
import { SessionUse } from "@raftkv/core/session-use/internal";
import { isStream } from "../wire/response_checks.ts";
import {
  type AttemptFailure,
  type AttemptResult,
  otherStore,
  outcomeOf,
  type RequestKind,
  type SendRequest,
  unrecognized,
} from "../connection/attempt.ts";
import type { Discovery } from "../nodes/discovery.ts";
import { errorOf, FailedAttempts, timeoutOf } from "./failed_attempts.ts";
import { copied, RawValue } from "../wire/raw_json.ts";
import { KvError, withCause } from "../kv_error.ts";
import { LeaderMonitor } from "../nodes/leader_monitor.ts";
import { type Call, callOf, type OperationFields } from "../wire/operation.ts";
import type { EndpointPicker } from "../nodes/endpoint_picker.ts";
import { type LeaseRequestOptions, type RequestOptions, timeoutMsOf } from "../request_options.ts";
import { RequestScope } from "../time/request_scope.ts";
import { attemptLimitMs, decideRetry, lastAttemptLimitMs } from "./retry.ts";
import { dateMsOf, type Timers } from "../time/timers.ts";
import { type SessionSequence, WriteSession } from "./write_session.ts";

/** The options of a {@linkcode Requester}. */
export interface RequesterContext {
  readonly send: SendRequest;
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  readonly endpoints: EndpointPicker;
  readonly discovery: Discovery;
  /** The time limit of requests without their own, in milliseconds. */
  readonly timeoutMs: number;
  /** Limits the first attempt to this time, the second to twice as much, and so on. */
  readonly attemptStepMs?: number;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}

/** A watch that may not have started yet. */
export interface PendingWatch {
  /** Resolves when a node has accepted the watch, or the caller stops iterating. */
  readonly begun: Promise<void>;
  /** Makes it start at this revision, if no node has accepted it yet. */
  startFrom(revision: number): void;
}

/**
 * The place of a write in the session: returns its idempotency key, or moves it to a new session.
 */
interface SessionSlot {
  key(): string;
  /** Whether the session is one of a store that the client has left. */
  isOfFormerStore(): boolean;
  renew(): Promise<void>;
}

/** A sequence number, and the generation of the store that has its session. */
interface Ticket extends SessionSequence {
  readonly generation: number;
}

/** Ends a session with its store. In the next one, its id may be that of another client's session. */
const STORE_REPLACED: AttemptFailure = {
  kind: "responded",
  code: "session_expired",
  message: "The session has ended: Another store has replaced its store",
  retryable: false,
  outcome: "not_applied",
};

/** Returns the store's revision in a response; 0 if it has none. */
function revisionIn(response: unknown): number {
  const hasRevision = typeof response === "object" && response !== null && "revision" in response;
  return hasRevision && typeof response.revision === "number" ? response.revision : 0;
}

/** Returns the approximate length of a write in characters. */
function lengthOf(fields: OperationFields): number {
  const texts = Object.values(fields).map((each) => each instanceof RawValue ? each.json : each);
  return texts.reduce<number>((sum, each) => sum + (typeof each === "string" ? each.length : 0), 0);
}

/** The longest time that a write waits for a new watch to start, in milliseconds. */
const HOLD_MS_MAX = 1_000;

/** The attempts of a request so far. */
interface History {
  readonly request: RequestKind;
  readonly slot: SessionSlot | undefined;
  attempts: number;
  /** Whether an attempt with the current idempotency key may have been applied. */
  mayBeApplied: boolean;
  /** The endpoint of the last attempt. */
  endpoint: string | undefined;
  readonly failures: FailedAttempts;
}

/** Sends requests until they succeed, fail permanently, or time out. */
export class Requester {
  readonly #context: RequesterContext;
  readonly #monitor: LeaderMonitor;
  readonly #session = new WriteSession();
  readonly #holds = new Set<PendingWatch>();
  /** Resolves when all of `#holds` have begun. The writes share it, since that may take a whole outage. */
  #allBegun: Promise<unknown> | undefined;
  /** The highest revision in any response of the store of `#revisionGeneration`. */
  #revision = 0;
  #revisionGeneration = 0;
  #sessionGeneration = 0;
  #pendingWrites = 0;
  #doubtMs = -Infinity;
  readonly #sessionUse: SessionUse;
  /** The failures of the request that has failed last, until the store serves or refuses one. */
  #failing: FailedAttempts | undefined;

  constructor(context: RequesterContext) {
    this.#context = context;
    this.#monitor = new LeaderMonitor(context);
    const { timers } = context;
    this.#sessionUse = new SessionUse({
      nowMs: () => timers.nowMs(),
      dateMs: () => dateMsOf(timers),
    });
  }

  /** The reason why requests are being retried; undefined if none are. */
  get obstacle(): Error | undefined {
    return this.#failing && new Error(`Attempts have failed, ${this.#failing.describe()}`);
  }

  /** The last time at which a write ended with an unknown outcome; infinite while one is pending. */
  get doubtMs(): number {
    return this.#pendingWrites > 0 ? Infinity : this.#doubtMs;
  }

  /** Sends a request that changes nothing. */
  read<T>(call: Call<T>, options: RequestOptions): Promise<T> {
    return this.#within(options, (scope) => this.#repeat(scope, named(call, options)));
  }

  /** Opens a stream, which fails when the caller aborts it or the client is closed. */
  async stream(
    { op, fields }: Pick<Call<unknown>, "op" | "fields">,
    options: RequestOptions,
  ): Promise<ReadableStream<Uint8Array>> {
    const body = await this.read({ op, fields, check: isStream, prefer: "any" }, options);
    const { timers, closed } = this.#context;
    return new RequestScope(timers, Infinity, [closed, options.signal]).adopt(body);
  }

  /** Sends an administrative request; retries it only while it certainly had no effect. */
  admin<T>(call: Call<T>, options: RequestOptions): Promise<T> {
    return this.#within(
      options,
      (scope) => this.#repeat(scope, { ...named(call, options), kind: "admin" }),
    );
  }

  /** Sends a write that may be applied twice without harm. */
  idempotentWrite<T>(call: Call<T>, options: RequestOptions): Promise<T> {
    return this.#within(
      options,
      (scope) => this.#repeat(scope, { ...named(call, options), kind: "idempotent_write" }),
    );
  }

  /** Sends a write, which is applied at most once however often it is retried. */
  write<T>(call: Call<T>, options: RequestOptions): Promise<T> {
    const sent = { ...call, fields: copied(call.fields) };
    return this.#within(options, (scope) => this.#writeIn(scope, named(sent, options)));
  }

  /** Delays writes a little until a new watch has started, so that it yields them. */
  holdWrites(until: PendingWatch): void {
    this.#holds.add(until);
    this.#allBegun = undefined;
    void until.begun.then(() => this.#holds.delete(until));
  }

  async #within<T>(
    options: LeaseRequestOptions,
    work: (scope: RequestScope) => Promise<T>,
  ): Promise<T> {
    const { timers, timeoutMs, closed } = this.#context;
    const budgetMs = timeoutMsOf(options, timeoutMs);
    const scope = new RequestScope(timers, budgetMs, [closed, options.signal, options.storeLost]);
    try {
      scope.signal.throwIfAborted();
      return await work(scope);
    } finally {
      scope.dispose();
    }
  }

  async #writeIn<T>(scope: RequestScope, call: Call<T>): Promise<T> {
    if (this.#holds.size > 0) {
      this.#allBegun ??= Promise.all(Array.from(this.#holds, (each) => each.begun));
      await scope.waitFor(this.#allBegun, Math.min(HOLD_MS_MAX, scope.remainingMs / 3));
    }
    const length = call.message?.length ?? lengthOf(call.fields);
    const { timers, endpoints } = this.#context;
    if (this.#sessionUse.isStale) this.#session.leave();
    let ticket = await this.#ticket(scope, length);
    this.#pendingWrites++;
    try {
      await this.#context.discovery.introduce(scope);
      this.#noteRevision(0);
      // Any earlier response has a revision below that of this write.
      for (const watch of this.#holds) watch.startFrom(this.#revision + 1);
      const response = await this.#repeat(scope, call, {
        key: () => ticket.idempotencyKey,
        isOfFormerStore: () => ticket.generation !== endpoints.stores.generation,
        renew: async () => {
          this.#session.forget(ticket.session);
          ticket.release();
          ticket = await this.#ticket(scope, length);
        },
      });
      this.#sessionUse.confirm();
      return response;
    } catch (error) {
      const isExpired = error instanceof KvError && error.code === "session_expired";
      if (isExpired) this.#session.forget(ticket.session);
      const isKnown = error instanceof KvError && error.outcome === "not_applied";
      if (!isKnown) this.#doubtMs = timers.nowMs();
      throw error;
    } finally {
      this.#pendingWrites--;
      ticket.release();
    }
  }

  async #ticket(scope: RequestScope, length: number): Promise<Ticket> {
    const ticket = await this.#session.take(scope, () => this.#openSession(scope), length);
    if (ticket !== null) return { ...ticket, generation: this.#sessionGeneration };
    const error = new KvError(
      `Gave up after ${scope.timeoutMs} ms: Earlier writes are still waiting for responses`,
      { code: "timeout", retryable: true, outcome: "not_applied" },
    );
    throw withCause(error, this.obstacle);
  }

  async #openSession(scope: RequestScope): Promise<string> {
    const onServed = () => this.#sessionGeneration = this.#context.endpoints.stores.generation;
    const { session } = await this.#repeat(scope, { ...callOf("openSession", {}), onServed });
    this.#sessionUse.confirm();
    return session;
  }

  /** Sends a request and retries it; one with a session slot is a write. */
  async #repeat<T>(scope: RequestScope, call: Call<T>, slot?: SessionSlot): Promise<T> {
    const request = slot !== undefined ? "write" : call.kind ?? "read";
    const history: History = {
      request,
      slot,
      attempts: 0,
      mayBeApplied: false,
      endpoint: undefined,
      failures: new FailedAttempts(),
    };
    for (;;) {
      const result = await this.#attempt(scope, withKey(call, slot), history);
      this.#failing = result.kind === "success" ? undefined : history.failures;
      if (result.kind === "success") return result.response;
      const { failure } = result;
      history.failures.add(history.endpoint!, failure);
      const decision = decideRetry({
        failure,
        request,
        attempts: history.attempts,
        mayBeApplied: history.mayBeApplied,
        elapsedMs: scope.elapsedMs,
        timeoutMs: scope.timeoutMs,
        random: this.#context.random(),
      });
      switch (decision.kind) {
        case "give_up":
          this.#failing = undefined;
          throw errorOf(failure, "not_applied");
        case "unknown":
          throw errorOf({ ...failure, message: history.failures.explain(failure) }, "unknown");
        case "timeout":
          throw timeoutOf(scope, history, decision.outcome);
        case "retry_in_new_session":
          await slot?.renew();
          break;
        case "retry":
          history.mayBeApplied ||= request !== "read" && outcomeOf(failure) === "unknown";
          break;
      }
      await scope.sleep(decision.afterMs);
      if (scope.remainingMs <= 0) {
        const outcome = history.mayBeApplied ? "unknown" : "not_applied";
        throw timeoutOf(scope, history, outcome);
      }
    }
  }

  async #attempt<T>(scope: RequestScope, call: Call<T>, history: History): Promise<Attempted<T>> {
    const { endpoints, discovery, send, attemptStepMs = Infinity } = this.#context;
    if (endpoints.stores.split !== null || endpoints.isDeserted) await discovery.recheck(scope);
    this.#demandOneCluster(history.mayBeApplied ? "unknown" : "not_applied");
    const endpoint = endpoints.choose({ preference: call.prefer, avoid: history.endpoint });
    history.endpoint = endpoint;
    history.attempts += 1;
    if (history.slot?.isOfFormerStore()) return { kind: "failure", failure: STORE_REPLACED };
    if (endpoints.isDeserted) return { kind: "failure", failure: otherStore("not_applied") };
    // An administrative request gets no second attempt after a missing response.
    const limitMs = call.kind === "admin"
      ? lastAttemptLimitMs(scope.remainingMs)
      : Math.min(attemptLimitMs(scope.remainingMs), attemptStepMs * history.attempts);
    if (call.kind !== "admin") this.#monitor.onSent(endpoint, scope);
    let result: AttemptResult | undefined;
    try {
      const { request } = history;
      const store = endpoints.stores.current;
      const connectMsMax = attemptLimitMs(limitMs);
      result = await send(endpoint, {
        operation: call,
        request,
        scope,
        limitMs,
        connectMsMax,
        store,
      });
    } finally {
      this.#monitor.onEnded(endpoint, scope, { hasResponse: Boolean(result?.from) });
    }
    discovery.note(endpoint, result);
    if (isOtherStore(endpoints.stores.current, result.from ?? {})) return discarded(result);
    if (result.kind === "failure") {
      return history.slot ? { kind: "failure", failure: inSession(result.failure) } : result;
    }
    if (history.request === "read") this.#demandOneCluster("not_applied");
    if (call.check(result.body)) {
      this.#noteRevision(revisionIn(result.body));
      call.onServed?.(endpoint);
      return { kind: "success", response: result.body };
    }
    return { kind: "failure", failure: unrecognized(result.status) };
  }

  /** Raises the highest revision, and forgets that of a former store. */
  #noteRevision(revision: number): void {
    const { generation } = this.#context.endpoints.stores;
    if (generation !== this.#revisionGeneration) this.#revision = 0;
    this.#revisionGeneration = generation;
    this.#revision = Math.max(this.#revision, revision);
  }

  /**
   * Fails if the endpoints belong to different clusters: the request may be meant for the other
   * one.
   */
  #demandOneCluster(outcome: Outcome): void {
    const { endpoints } = this.#context;
    const { split } = endpoints.stores;
    if (split === null) return;
    // The members of a restored cluster return one by one.
    const retryable = endpoints.stores.isSplitInDoubt;
    const detail = { code: "different_clusters", retryable, outcome } as const;
    throw new KvError(`The endpoints belong to different clusters: ${split}`, detail);
  }
}

type Attempted<T> =
  | { readonly kind: "success"; readonly response: T }
  | { readonly kind: "failure"; readonly failure: AttemptFailure };

/** Turns the response of another store into a failure. A node of an earlier release does not refuse. */
function discarded(result: AttemptResult): Attempted<never> {
  if (result.kind === "success" && isStream(result.body)) result.body.cancel().catch(() => {});
  const outcome = result.kind === "success" ? "unknown" : outcomeOf(result.failure);
  return { kind: "failure", failure: otherStore(outcome) };
}

/**
 * Returns a failure as it counts in a session. The client uses each number once, so a reused one proves that
 * the session is another client's: its own was in a store that no id tells from this one.
 */
function inSession(failure: AttemptFailure): AttemptFailure {
  if (failure.kind !== "responded" || failure.code !== "idempotency_key_reused") return failure;
  return { ...failure, code: "session_expired", message: STORE_REPLACED.message };
}

function withKey<T>(call: Call<T>, slot: SessionSlot | undefined): Call<T> {
  if (slot === undefined) return call;
  return { ...call, fields: { ...call.fields, idempotencyKey: slot.key() } };
}

function named<T>(call: Call<T>, { requestId }: RequestOptions): Call<T> {
  return requestId === undefined ? call : { ...call, fields: { ...call.fields, requestId } };
}
