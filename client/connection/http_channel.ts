// The HTTP connections to one node. `fetch` hides them, so this file infers their state from the
// responses.
//
// An exchange is one HTTP request with its response. If an exchange ends and nothing has arrived
// from the node since it began, the node is suspect until its next response. Requests then wait for
// a probe, which is a health request. The probe continues after they time out, and leaves an open
// connection for later requests.

import { TimeLimitExceededError } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import {
  ABORT_REASONS,
  type AttemptFailure,
  type AttemptResult,
  noResponseResult,
  silenceFailure,
} from "./attempt.ts";
import {
  cancelResultBody,
  type FetchFunctions,
  type PreparedHttpExchange,
  prepareExchange,
} from "./http.ts";
import { DIAL_MS_MAX, isDialTooOldOrClientIdle } from "./limits.ts";
import type { DnsLookupTracker } from "./lookups.ts";
import { type HttpState, nextHttpState } from "./states.ts";

export interface HttpChannelContext extends FetchFunctions {
  readonly timers: Timers;
  readonly lookups: DnsLookupTracker;
  /**
   * Called after a state change that waiting attempts, or the timer of the timeout checks, must see.
   */
  readonly onChange: () => void;
}

/** An HTTP request that is in flight. */
interface RunningExchange {
  readonly startMs: number;
  readonly connection: AbortController;
  readonly result: Promise<AttemptResult>;
  /**
   * Records that the request got no response. The node becomes suspect if it has sent nothing
   * meanwhile.
   */
  readonly onLost: () => void;
}

/**
 * The greatest number of HTTP requests per node that keep running after their attempts were aborted.
 */
const DETACHED_EXCHANGES_MAX = 8;

const HEALTH_REQUEST = { op: "health", fields: {} } as const;

/** Sends the HTTP requests to one node, and tracks whether that node responds. */
export class HttpChannel {
  readonly #endpoint: string;
  readonly #context: HttpChannelContext;
  /**
   * The running HTTP requests that no attempt waits for: probes, and those whose attempts were aborted.
   */
  readonly #detached = new Set<RunningExchange>();
  /** The running HTTP requests that are probably opening a new connection, oldest first. */
  readonly #dials = new Set<RunningExchange>();
  /** Whether a new connection was attempted since the node's last response. */
  #hasDialed = false;
  #responses = 0;
  #heardMs = -Infinity;
  #state: HttpState = "idle";
  #failure: AttemptFailure | undefined;

  constructor(endpoint: string, context: HttpChannelContext) {
    this.#endpoint = endpoint;
    this.#context = context;
  }

  get state(): HttpState {
    return this.#state;
  }

  /** The number of responses so far, and the failure of the most recent failed probe. */
  get results(): { readonly responses: number; readonly failure: AttemptFailure | undefined } {
    return { responses: this.#responses, failure: this.#failure };
  }

  /** Whether any HTTP request runs without an attempt, so that only `checkTimeouts` can time it out. */
  get hasTimeouts(): boolean {
    return this.#detached.size > 0;
  }

  /** Whether the node has responded at or after a time, and is not suspect. */
  isUpSince(timeMs: number): boolean {
    return this.#state !== "suspect" && this.#heardMs >= timeMs;
  }

  /** Sends the HTTP request of an attempt. Resolves when the request ends or the attempt is aborted. */
  async send(exchange: PreparedHttpExchange, signal: AbortSignal): Promise<AttemptResult> {
    const running = this.#run(exchange, { isDial: this.#responses === 0 });
    let onEnded = () => {};
    const result = await new Promise<AttemptResult | null>((resolve) => {
      onEnded = () => {
        const hasRoom = this.#state !== "closed" && this.#detached.size < DETACHED_EXCHANGES_MAX;
        if (!hasRoom || !exchange.mayFinish()) return running.connection.abort(signal.reason);
        if (signal.reason !== ABORT_REASONS.needless) running.onLost();
        this.#detach(running);
        resolve(null);
      };
      if (signal.aborted) onEnded();
      else signal.addEventListener("abort", onEnded, { once: true });
      void running.result.then(resolve);
    });
    signal.removeEventListener("abort", onEnded);
    if (result !== null && (result.from !== null || !signal.aborted)) return result;
    return noResponseResult(this.silenceSince(running.startMs));
  }

  /**
   * Returns the failure of an attempt that has had no response since `startMs`. It blames DNS if a
   * lookup is pending.
   */
  silenceSince(startMs: number): AttemptFailure {
    const { timers, lookups } = this.#context;
    const message = lookups.waitReasonOf(this.#endpoint);
    return message === null ? silenceFailure(timers.nowMs() - startMs) : { kind: "lost", message };
  }

  /**
   * Sends a health request to see whether the node responds at all. Does nothing if a request that
   * began less than `intervalMs` ago is still connecting, or if a new connection would wait for DNS.
   */
  probe(intervalMs: number): void {
    const { timers, lookups } = this.#context;
    const nowMs = timers.nowMs();
    if ([...this.#dials].some(({ startMs }) => nowMs - startMs < intervalMs)) return;
    const mayBeConnected = !this.#hasDialed && nowMs - this.#heardMs < DIAL_MS_MAX;
    if (!mayBeConnected && lookups.waitReasonOf(this.#endpoint) !== null) return;
    const { signal } = new AbortController();
    const attempt = {
      operation: HEALTH_REQUEST,
      request: "read",
      signal,
      remainingMs: () => DIAL_MS_MAX,
    } as const;
    const running = this.#run(prepareExchange(this.#endpoint, attempt, this.#context), {
      isProbe: true,
      isDial: true,
    });
    this.#detach(running);
  }

  /**
   * Aborts the HTTP requests that no attempt waits for, once they are too old or the client is idle.
   */
  checkTimeouts(idleMs: number): void {
    const nowMs = this.#context.timers.nowMs();
    for (const running of this.#detached) {
      if (isDialTooOldOrClientIdle({ ageMs: nowMs - running.startMs, idleMs })) this.#end(running);
    }
  }

  /** Marks the channel as closed, and aborts the HTTP requests that no attempt waits for. */
  close(): void {
    this.#state = nextHttpState(this.#state, "closed");
    for (const running of this.#detached) this.#end(running);
  }

  #run(
    exchange: PreparedHttpExchange,
    { isDial, isProbe = false }: { readonly isDial: boolean; readonly isProbe?: boolean },
  ): RunningExchange {
    const { timers, lookups, onChange } = this.#context;
    const responses = this.#responses;
    const connection = new AbortController();
    const onLost = () => {
      if (this.#responses === responses) this.#state = nextHttpState(this.#state, "lost");
    };
    const startMs = timers.nowMs();
    const result = exchange.run(connection).then((result) => {
      this.#detached.delete(running);
      this.#dials.delete(running);
      if (result.kind === "success" || result.from !== null) this.#onResponse();
      else {
        onLost();
        if (isProbe && !connection.signal.aborted) this.#failure = result.failure;
      }
      onChange();
      return result;
    });
    const running = { startMs, connection, result, onLost };
    if (isDial) {
      if (isProbe || this.#hasDialed) lookups.onRedial(this.#endpoint);
      this.#state = nextHttpState(this.#state, "dialed");
      this.#hasDialed = true;
      this.#dials.add(running);
    }
    return running;
  }

  #onResponse(): void {
    this.#responses++;
    this.#heardMs = this.#context.timers.nowMs();
    this.#state = nextHttpState(this.#state, "responded");
    this.#hasDialed = false;
    this.#dials.clear();
  }

  #detach(running: RunningExchange): void {
    this.#detached.add(running);
    void running.result.then(cancelResultBody);
    this.#context.onChange();
  }

  #end(running: RunningExchange): void {
    this.#detached.delete(running);
    running.connection.abort(new TimeLimitExceededError());
  }
}
