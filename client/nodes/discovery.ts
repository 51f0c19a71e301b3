// Finds the members of the cluster in the background, checks which of them respond, and whether
// another store has replaced the client's.

import { hasShape } from "../wire/response_checks.ts";
import type { AttemptResult, SendRequest } from "../connection/attempt.ts";
import type { EndpointPicker, KnownMember, QuorumReport } from "./endpoint_picker.ts";
import { OPERATIONS } from "@raftkv/core/api";
import { beganEmpty, isOtherStore } from "@raftkv/core/identity/internal";
import { KvError } from "../kv_error.ts";
import type { OperationRequest } from "../wire/operation.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { Timers } from "../time/timers.ts";

/** The time limit of a question. It covers an election, and a status while a member is down. */
const QUESTION_MS_MAX = 3_000;
/** The time that the first write waits for the cluster ids of the endpoints, in milliseconds. */
const INTRODUCTION_MS_MAX = 500;
/** The interval at which the client asks for the members. */
const REFRESH_MS = 60_000;
/** The interval while the leader's URL is not known, or the list is known to be old. */
const REFRESH_SOON_MS = 2_000;
/** The interval at which the node of an HTTP stream is asked: just under that of its pings. */
const STREAM_CHECK_MS = 4_500;
/** The first of the doubling pauses while a node that has accepted a stream names no store. */
const STORE_ID_PAUSE_MS_FIRST = 50;

const QUESTIONS = {
  health: { op: "health", fields: {} },
  status: { op: "status", fields: {} },
  members: { op: "members", fields: { consistency: "stale" } },
  quorum: { op: "members", fields: {} },
} as const satisfies Record<string, OperationRequest>;

/** The options of a {@linkcode Discovery}. */
export interface DiscoveryContext {
  readonly send: SendRequest;
  readonly timers: Timers;
  readonly endpoints: EndpointPicker;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Whether to use members that were not given. */
  readonly isLearning: boolean;
  /** Whether the program may connect to a URL. */
  readonly mayReach: (url: string) => boolean;
}

/** Sends requests in the background, one of a kind to each endpoint at a time. */
export class Discovery {
  readonly #context: DiscoveryContext;
  readonly #underWay = new Map<string, Promise<AttemptResult | null>>();
  /** Called when each given endpoint has responded or failed. */
  readonly #waiting: (() => void)[] = [];
  #patientUntilMs: number | null = null;
  #lastMs = -Infinity;
  /** The last time at which a node of the client's store responded. */
  #heardMs = -Infinity;
  #streamCheckMs = -Infinity;
  /** The log index of the newest member list that a node has named, and of the client's list. */
  #membersIndex = { named: -1, learned: -1 };
  #review: Promise<void> | null = null;
  #storeLost = new AbortController();
  /** Ends the streams at each endpoint. */
  readonly #streams = new Map<string, AbortController>();

  constructor(context: DiscoveryContext) {
    this.#context = context;
  }

  /** Aborted when the client next changes to a store that began empty, which reuses the ids of leases. */
  get storeLost(): AbortSignal {
    return this.#storeLost.signal;
  }

  /** Records the result of an attempt, and sends the requests that are due. */
  note(endpoint: string, result: AttemptResult): void {
    const { timers, endpoints } = this.#context;
    const { from } = result;
    const failure = result.kind === "failure" ? result.failure : null;
    if (from === null || failure?.kind === "unrecognized") {
      endpoints.onNoResponse(endpoint, timers.nowMs());
      this.checkOthers();
      this.#reviewStore();
    } else if (this.onResponse(endpoint, from) && isUnavailable(result)) {
      // Another node may be able to serve the request.
      endpoints.onUnavailable(endpoint, from);
      if (from.leaderId === null) this.#reviewStore();
    }
  }

  /**
   * Records what a node says of itself, and sends the requests that are due.
   *
   * @returns Whether it belongs to the client's store.
   */
  onResponse(endpoint: string, from: ResponseSource): boolean {
    const { timers, endpoints } = this.#context;
    const isOurs = endpoints.onResponse(endpoint, from);
    if (isOurs) {
      this.#heardMs = timers.nowMs();
      this.#learnFrom(endpoint, from.membersIndex ?? null);
    } else {
      endpoints.backOff(endpoint, timers.nowMs());
      this.#endStreams(endpoint);
      this.#reviewStore();
    }
    this.checkOthers();
    return isOurs;
  }

  /**
   * Returns the scope of a stream. It is aborted with `signal`, when the node proves to belong to another
   * store, and when the client changes its store.
   */
  streamScope(endpoint: string, signal: AbortSignal): RequestScope {
    const left = this.#streams.get(endpoint) ?? new AbortController();
    this.#streams.set(endpoint, left);
    const scope = new RequestScope(this.#context.timers, Infinity, [signal, left.signal]);
    onAbort(scope.signal, () => scope.dispose());
    return scope;
  }

  /**
   * Asks a node a few times for the id of its store, if it lacks the one that the client knows. A new
   * store draws its id just after it has begun to serve, and an HTTP stream does not announce it.
   */
  async askForStoreId(endpoint: string, stream: RequestScope): Promise<void> {
    const { endpoints } = this.#context;
    for (let pauseMs = STORE_ID_PAUSE_MS_FIRST; pauseMs < STREAM_CHECK_MS; pauseMs *= 2) {
      if (!endpoints.store.storeId || !endpoints.lacksStoreId(endpoint)) return;
      await stream.sleep(pauseMs).catch(() => {});
      if (stream.signal.aborted) return;
      await this.check(endpoint);
    }
  }

  /**
   * Sends the requests that are due while a stream delivers messages.
   *
   * @param options `isAnnounced`: whether the node tells of new members by itself.
   */
  onStreaming(endpoint: string, { isAnnounced }: { readonly isAnnounced: boolean }): void {
    const { timers, endpoints, isLearning } = this.#context;
    const nowMs = timers.nowMs();
    const lacksId = !isAnnounced && endpoints.lacksStoreId(endpoint);
    const lastMs = lacksId ? this.#streamCheckMs : Math.max(this.#streamCheckMs, this.#heardMs);
    if (nowMs - lastMs < STREAM_CHECK_MS) return;
    this.#streamCheckMs = nowMs;
    if (isAnnounced) this.#learnFrom(endpoint, null);
    else if (isLearning || lacksId) void this.check(endpoint);
  }

  /** Checks the endpoints that are new, or whose backoff is over. */
  checkOthers(): void {
    const { timers, endpoints } = this.#context;
    for (const endpoint of endpoints.toTry(timers.nowMs())) void this.check(endpoint);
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
    await scope.waitFor(
      introduced,
      Math.min(this.#patientUntilMs - timers.nowMs(), scope.remainingMs / 3),
    );
  }

  /** Asks all endpoints again and waits a short time, because a wrong one may have been corrected. */
  async recheck(scope: RequestScope): Promise<void> {
    const asked = Promise.all(this.#context.endpoints.urls.map((endpoint) => this.check(endpoint)))
      .then(() => this.#review);
    await scope.waitFor(asked, Math.min(INTRODUCTION_MS_MAX, scope.remainingMs / 3));
  }

  /** Asks an endpoint for its cluster and its leader. Resolves when it has responded or failed. */
  async check(endpoint: string): Promise<void> {
    await this.#ask(endpoint, "health");
  }

  /** Resolves when no request is in flight. */
  async settled(): Promise<void> {
    await Promise.all(this.#underWay.values());
  }

  /** Starts to find out whether the client's store is gone, if another has a member's URL. */
  #reviewStore(): void {
    if (this.#review !== null || !this.#context.endpoints.mayBeReplaced) return;
    this.#review = this.#followSuccessor().finally(() => this.#review = null);
  }

  async #followSuccessor(): Promise<void> {
    const { endpoints } = this.#context;
    const asked = new Set<string>();
    const reports: QuorumReport[] = [];
    // The responses may name further members.
    for (let urls = endpoints.urls; urls.length > 0;) {
      for (const url of urls) asked.add(url);
      const round = await Promise.all(urls.map((url) => this.#reportOf(url)));
      reports.push(...round.filter((report) => report !== null));
      urls = endpoints.urls.filter((url) => !asked.has(url));
    }
    const former = endpoints.store;
    // The questions of a closed client end without a response.
    if (this.#context.closed.aborted || !endpoints.maybeChangeStore(reports)) return;
    this.#membersIndex = { named: -1, learned: -1 };
    this.#lastMs = -Infinity;
    for (const url of this.#streams.keys()) this.#endStreams(url);
    const served = reports.filter(({ url, source }) => this.onResponse(url, source));
    // A node that is joining a restored store has no log yet, so one response is no proof.
    if (served.every(({ source }) => beganEmpty(source, former))) this.#endLeases();
  }

  #endStreams(endpoint: string): void {
    this.#streams.get(endpoint)?.abort();
    this.#streams.delete(endpoint);
  }

  #endLeases(): void {
    const lost = this.#storeLost;
    this.#storeLost = new AbortController();
    const detail = { code: "lease_not_found", retryable: false, outcome: "not_applied" } as const;
    lost.abort(new KvError("The lease has ended with its store", detail));
  }

  /** Asks a node for its store, and one of the client's store for a linearizable read. */
  async #reportOf(url: string): Promise<QuorumReport | null> {
    const { endpoints } = this.#context;
    const { from = null } = await this.#ask(url, "health") ?? {};
    if (from === null) return null;
    const known = endpoints.foreignSourceOf(url);
    if (known !== undefined) return { url, source: known, lacksQuorum: false };
    // A proxy responds for a node that is down, and a node that is starting has no store yet.
    if (from.nodeId === null && !from.clusterId) return null;
    const read = await this.#ask(url, "quorum");
    return { url, source: from, lacksQuorum: read !== null && showsNoQuorum(read) };
  }

  /** @param index The log index of the node's member list; null if it is not known. */
  #learnFrom(endpoint: string, index: number | null): void {
    const { timers, endpoints, isLearning } = this.#context;
    if (!isLearning) return;
    const { named, learned } = this.#membersIndex;
    const isNew = index !== null && index > named;
    const intervalMs = endpoints.lacksLeaderUrl || learned < named ? REFRESH_SOON_MS : REFRESH_MS;
    if (!isNew && timers.nowMs() - this.#lastMs < intervalMs) return;
    this.#lastMs = timers.nowMs();
    if (isNew) this.#membersIndex.named = index;
    // The earliest releases list their members only in the status.
    void this.#learn(endpoint, this.#membersIndex.named < 0 ? "status" : "members");
  }

  async #learn(endpoint: string, question: "status" | "members"): Promise<void> {
    const { endpoints, mayReach } = this.#context;
    const reachable = (members: readonly KnownMember[]) =>
      members.filter(({ url }) => mayReach(url));
    // A response that is under way may precede the latest change.
    const earlier = this.#underWay.get(`members ${endpoint}`);
    if (earlier !== undefined) await earlier;
    const result = await this.#ask(endpoint, question);
    if (result?.kind !== "success" || isOtherStore(endpoints.store, result.from)) return;
    const { body } = result;
    if (hasShape(body, OPERATIONS.members.response)) {
      this.#membersIndex.learned = body.index;
      endpoints.learnMembers(reachable(body.members), body.leaderId);
    } else if (hasShape(body, OPERATIONS.status.response)) {
      endpoints.learnMembers(reachable(body.nodes), body.leaderId);
    }
    // A client that goes straight to the leader would never see that its proxy leads elsewhere.
    const { proxyUrls } = endpoints;
    if (!proxyUrls.includes(endpoint)) {
      for (const url of proxyUrls) void this.check(url);
    }
    this.checkOthers();
  }

  /** Resolves to null if the client is closed. */
  #ask(endpoint: string, question: keyof typeof QUESTIONS): Promise<AttemptResult | null> {
    const key = `${question} ${endpoint}`;
    const asking = this.#underWay.get(key) ??
      this.#send(endpoint, QUESTIONS[question]).then((result) => {
        this.#underWay.delete(key);
        if (result !== null && question === "health") this.note(endpoint, result);
        return result;
      });
    this.#underWay.set(key, asking);
    return asking;
  }

  async #send(endpoint: string, operation: OperationRequest): Promise<AttemptResult | null> {
    const { send, timers, closed } = this.#context;
    if (closed.aborted) return null;
    const scope = new RequestScope(timers, QUESTION_MS_MAX, [closed]);
    try {
      return await send(endpoint, { operation, request: "read", scope, limitMs: QUESTION_MS_MAX });
    } catch {
      // The client was closed.
      return null;
    } finally {
      scope.dispose();
    }
  }
}

/** Whether a node has responded that it cannot serve a request now. */
function isUnavailable(result: AttemptResult): boolean {
  return result.kind === "failure" && result.failure.kind === "responded" &&
    result.failure.retryable;
}

/** Whether a linearizable read shows that its node has no quorum. A refusal of the caller does not. */
function showsNoQuorum(read: AttemptResult): boolean {
  if (read.kind === "success") return false;
  const { failure } = read;
  return failure.kind !== "responded" || (failure.retryable && failure.code !== "overloaded");
}
