// Finds the members of the cluster in the background, and checks which of them respond.

import { OPERATIONS } from "@raftkv/core/api";
import { isOtherStore } from "@raftkv/core/identity/internal";
import type { AttemptResult, SendRequest } from "../connection/attempt.ts";
import { DIAL_MS_MAX } from "../connection/limits.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import { hasShape } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";
import type { KnownMember } from "./endpoint_table.ts";
import { Questions } from "./questions.ts";
import { StoreMonitor } from "./store_monitor.ts";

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

/** Learns from the results of attempts, and asks the nodes for the rest. */
export class Discovery {
  readonly #context: DiscoveryContext;
  readonly #questions: Questions;
  readonly #storeMonitor: StoreMonitor;
  /** Called when each given endpoint has responded or failed. */
  readonly #waiting: (() => void)[] = [];
  #patientUntilMs: number | null = null;
  #startedMs: number | null = null;
  /**
   * The results of the first pings, until the node of the first request has responded or failed. That node
   * decides the client's store, and not the quickest.
   */
  #held: [endpoint: string, result: AttemptResult][] | null = null;
  #lastMs = -Infinity;
  /** The last time at which a node of the client's store responded. */
  #heardMs = -Infinity;
  #streamCheckMs = -Infinity;
  /** The log index of the newest member list that a node has named, and of the client's list. */
  #membersIndex = { named: -1, learned: -1 };
  /** Ends the streams at each endpoint. */
  readonly #streams = new Map<string, AbortController>();

  constructor(context: DiscoveryContext) {
    this.#context = context;
    this.#questions = new Questions({
      ...context,
      onHealth: (...news) => void (this.#held?.push(news) ?? this.note(...news)),
    });
    this.#storeMonitor = new StoreMonitor({
      ...context,
      questions: this.#questions,
      onChanged: () => this.#onStoreChanged(),
      onResponse: (endpoint, from) => this.onResponse(endpoint, from),
    });
  }

  /** Aborted when the leases of the client have ended with its store. */
  get storeLost(): AbortSignal {
    return this.#storeMonitor.storeLost;
  }

  /** Pings all other given endpoints at once, when the client sends its first request to one. */
  onSending(endpoint: string): void {
    const { timers, endpoints } = this.#context;
    if (this.#startedMs !== null) return;
    this.#startedMs = timers.nowMs();
    if (endpoints.unasked.length < endpoints.urls.length) return;
    this.#held = [];
    for (const other of endpoints.unasked) {
      if (other !== endpoint) void this.#questions.ask(other, "ping");
    }
  }

  /** Records the result of an attempt, and sends the requests that are due. */
  note(endpoint: string, result: AttemptResult): void {
    const { timers, endpoints } = this.#context;
    const { from } = result;
    const failure = result.kind === "failure" ? result.failure : null;
    if (from === null || failure?.kind === "unrecognized") {
      endpoints.onNoResponse(endpoint, timers.nowMs());
      this.checkOthers();
      this.#storeMonitor.review();
    } else if (this.onResponse(endpoint, from) && isUnavailable(result)) {
      // Another node may be able to serve the request.
      endpoints.onUnavailable(endpoint, from);
      if (from.leaderId === null) this.#storeMonitor.review();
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
      this.#storeMonitor.review();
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
      if (!endpoints.stores.current.storeId || !endpoints.stores.lacksStoreId(endpoint)) return;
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
    const lacksId = !isAnnounced && endpoints.stores.lacksStoreId(endpoint);
    const lastMs = lacksId ? this.#streamCheckMs : Math.max(this.#streamCheckMs, this.#heardMs);
    if (nowMs - lastMs < STREAM_CHECK_MS) return;
    this.#streamCheckMs = nowMs;
    // A watch that must move chooses among the nodes that are known to be up.
    if (endpoints.hasFailures) this.checkOthers();
    if (isAnnounced) this.#learnFrom(endpoint, null);
    else if (isLearning || lacksId) void this.check(endpoint);
  }

  /** Checks the endpoints that are new, or whose backoff is over. */
  checkOthers(): void {
    const { timers, endpoints } = this.#context;
    this.#noteHeld();
    for (const endpoint of endpoints.toTry(timers.nowMs())) {
      void (endpoints.stores.isOfOtherStore(endpoint) ? this.check(endpoint) : this.ping(endpoint));
    }
    if (endpoints.unasked.length > 0) return;
    this.#patientUntilMs = null;
    for (const go of this.#waiting.splice(0)) go();
  }

  /** Waits a short time for the cluster ids of the given endpoints. */
  async introduce(scope: RequestScope): Promise<void> {
    const { timers, endpoints } = this.#context;
    if (endpoints.unasked.length === 0) return;
    for (const endpoint of endpoints.unasked) void this.ping(endpoint);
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
      .then(() => this.#storeMonitor.underWay);
    await scope.waitFor(asked, Math.min(INTRODUCTION_MS_MAX, scope.remainingMs / 3));
  }

  /**
   * Asks a node whether it is up, and for its store and leader. It uses the socket, if there is one.
   *
   * @returns Whether it has responded, as a member of the client's store.
   */
  async ping(endpoint: string): Promise<boolean> {
    this.#noteHeld();
    await this.#questions.ask(endpoint, "ping");
    return this.#context.endpoints.responsiveUrls.includes(endpoint);
  }

  /** Does the same over HTTP. Unlike an open socket, that shows where a proxy leads now. */
  async check(endpoint: string): Promise<void> {
    await this.#questions.ask(endpoint, "health");
  }

  /** Resolves when no request is in flight. */
  async settled(): Promise<void> {
    await this.#questions.settled();
  }

  #noteHeld(): void {
    const held = this.#held;
    if (held === null) return;
    // The first request may have been aborted long ago.
    if (this.#context.timers.nowMs() - this.#startedMs! > DIAL_MS_MAX) held.length = 0;
    // `note` comes back here before it pings, and so asks no node whose result is still held.
    while (held.length > 0) this.note(...held.shift()!);
    this.#held = null;
  }

  /** Forgets what the client has learned from its former store, and ends its streams there. */
  #onStoreChanged(): void {
    this.#membersIndex = { named: -1, learned: -1 };
    this.#lastMs = -Infinity;
    for (const url of this.#streams.keys()) this.#endStreams(url);
  }

  #endStreams(endpoint: string): void {
    this.#streams.get(endpoint)?.abort();
    this.#streams.delete(endpoint);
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
    const earlier = this.#questions.underWay(endpoint, "members");
    if (earlier !== undefined) await earlier;
    const result = await this.#questions.ask(endpoint, question);
    if (result?.kind !== "success" || isOtherStore(endpoints.stores.current, result.from)) return;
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
}

/** Whether a node has responded that it cannot serve a request now. */
function isUnavailable(result: AttemptResult): boolean {
  return result.kind === "failure" && result.failure.kind === "responded" &&
    result.failure.retryable;
}
