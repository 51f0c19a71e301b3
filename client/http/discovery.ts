// Finds the members of the cluster in the background, checks which of them respond, and that all
// given endpoints belong to one cluster.

import { hasShape } from "./response_checks.ts";
import type { AttemptResult, SendRequest } from "./attempt.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";
import { type OperationName, OPERATIONS } from "@raftkv/core/api";
import { RequestScope } from "./request_scope.ts";
import type { Timers } from "./timers.ts";
import { aborted } from "./write_session.ts";

/**
 * The time limit of a status request: the node asks the others, which takes longer if one is down.
 */
const STATUS_MS_MAX = 3_000;
/** The time that the first write waits for the cluster ids of the endpoints, in milliseconds. */
const INTRODUCTION_MS_MAX = 500;
/** The interval of status requests. */
const REFRESH_MS = 60_000;
/** The interval while the leader's URL is not known. */
const REFRESH_LEADER_MS = 2_000;

/** The options of a {@linkcode Discovery}. */
export interface DiscoveryContext {
  readonly send: SendRequest;
  readonly timers: Timers;
  readonly endpoints: EndpointPicker;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Whether to use members that were not given. */
  readonly isLearning: boolean;
}

/** Sends requests in the background, one of a kind to each endpoint at a time. */
export class Discovery {
  readonly #context: DiscoveryContext;
  readonly #underWay = new Map<string, Promise<void>>();
  /** Called when each given endpoint has responded or failed. */
  readonly #waiting: (() => void)[] = [];
  #patientUntilMs: number | null = null;
  #lastMs = -Infinity;

  constructor(context: DiscoveryContext) {
    this.#context = context;
  }

  /** Records the result of an attempt, and sends the requests that are due. */
  note(endpoint: string, result: AttemptResult): void {
    const { timers, endpoints } = this.#context;
    const { from } = result;
    const isForeign = result.kind === "failure" && result.failure.kind === "unrecognized";
    const isResponse = from !== null && !isForeign && endpoints.onResponse(endpoint, from);
    if (!isResponse) endpoints.onNoResponse(endpoint, timers.nowMs());
    // Another node may be able to serve the request.
    else if (result.kind === "failure" && result.failure.kind === "responded") {
      if (result.failure.retryable) endpoints.onUnavailable(endpoint, from);
    }
    if (isResponse) this.#learnFrom(endpoint);
    this.#tryOthers();
    if (endpoints.unasked.length > 0) return;
    this.#patientUntilMs = null;
    for (const go of this.#waiting.splice(0)) go();
  }

  /** Waits a short time for the cluster ids of the given endpoints. */
  async introduce(scope: RequestScope): Promise<void> {
    const { timers, endpoints } = this.#context;
    if (endpoints.unasked.length === 0) return;
    for (const endpoint of endpoints.unasked) void this.check(endpoint);
    this.#patientUntilMs ??= timers.nowMs() + INTRODUCTION_MS_MAX;
    const introduced = new Promise<void>((resolve) => this.#waiting.push(resolve));
    await scope.limit(
      Math.min(this.#patientUntilMs - timers.nowMs(), scope.remainingMs / 3),
      (signal) => Promise.race([introduced, aborted(signal)]),
    );
  }

  /** Asks all endpoints again and waits a short time, because a wrong one may have been corrected. */
  async recheck(scope: RequestScope): Promise<void> {
    const asked = Promise.all(this.#context.endpoints.urls.map((endpoint) => this.check(endpoint)));
    await scope.limit(
      Math.min(INTRODUCTION_MS_MAX, scope.remainingMs / 3),
      (signal) => Promise.race([asked, aborted(signal)]),
    );
  }

  /** Asks an endpoint for its cluster and its leader. Resolves when it has responded or failed. */
  check(endpoint: string): Promise<void> {
    return this.#ask(endpoint, "health", (result) => this.note(endpoint, result));
  }

  /** Resolves when no request is in flight. */
  async settled(): Promise<void> {
    await Promise.all(this.#underWay.values());
  }

  #learnFrom(endpoint: string): void {
    const { timers, endpoints, isLearning } = this.#context;
    const intervalMs = endpoints.lacksLeaderUrl ? REFRESH_LEADER_MS : REFRESH_MS;
    if (!isLearning || timers.nowMs() - this.#lastMs < intervalMs) return;
    this.#lastMs = timers.nowMs();
    void this.#ask(endpoint, "status", (result) => {
      if (result.kind === "success" && hasShape(result.body, OPERATIONS.status.response)) {
        endpoints.learnMembers(result.body.nodes, result.body.leaderId);
        this.#tryOthers();
      }
    });
  }

  #tryOthers(): void {
    const { timers, endpoints } = this.#context;
    for (const endpoint of endpoints.toTry(timers.nowMs())) void this.check(endpoint);
  }

  async #ask(
    endpoint: string,
    op: OperationName,
    onResult: (result: AttemptResult) => void,
  ): Promise<void> {
    const { send, closed } = this.#context;
    const question = `${op} ${endpoint}`;
    if (closed.aborted || this.#underWay.has(question)) return await this.#underWay.get(question);
    const limitMs = STATUS_MS_MAX;
    const asking = this.#within(async (scope) =>
      onResult(
        await send(endpoint, { operation: { op, fields: {} }, request: "read", scope, limitMs }),
      )
    );
    this.#underWay.set(question, asking.finally(() => this.#underWay.delete(question)));
    await asking;
  }

  /** Runs work that ends when the client is closed. */
  async #within(work: (scope: RequestScope) => Promise<unknown>): Promise<void> {
    const { timers, closed } = this.#context;
    const scope = new RequestScope(timers, STATUS_MS_MAX, [closed]);
    try {
      await work(scope);
    } catch {
      // The client was closed.
    } finally {
      scope.dispose();
    }
  }
}
