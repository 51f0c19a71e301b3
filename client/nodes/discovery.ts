// Finds the members of the cluster in the background, and checks which of them respond.

import { OPERATIONS } from "@raftkv/core/api";
import { isOtherStore } from "@raftkv/core/identity";
import type { AttemptResult, SendAttempt } from "../connection/attempt.ts";
import { DIAL_MS_MAX } from "../connection/limits.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import { hasShape } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { EndpointPicker } from "./endpoint_picker.ts";
import type { KnownMember } from "./endpoint_table.ts";
import { Probes } from "./probes.ts";
import { StoreMonitor } from "./store_monitor.ts";

/**
 * The longest time that a write waits until the configured endpoints have reported their cluster
 * ids, in milliseconds. It also limits the wait of any request in `recheck`.
 */
const CLUSTER_ID_WAIT_MS_MAX = 500;
/** The interval at which the client asks for the members. */
const MEMBERS_REFRESH_INTERVAL_MS = 60_000;
/**
 * The interval of member requests while the leader's URL is unknown, or the member list is known to
 * be outdated.
 */
const STALE_MEMBERS_REFRESH_MS = 2_000;
/**
 * The shortest interval of health checks at a node that serves a watch over HTTP. It is just under
 * the interval of the watch's own pings.
 */
const WATCH_HEALTH_CHECK_INTERVAL_MS = 4_500;
/**
 * The first pause between requests for the store id of a node that serves a watch but reports none.
 * Later pauses double.
 */
const STORE_ID_RETRY_MS_FIRST = 50;

interface DiscoveryContext {
  readonly send: SendAttempt;
  readonly timers: Timers;
  readonly endpoints: EndpointPicker;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Whether to discover and use members whose URLs were not passed to `connect`. */
  readonly isLearning: boolean;
  /** Whether the program may connect to a URL. */
  readonly mayReach: (url: string) => boolean;
}

/**
 * Keeps the client's view of the cluster current. It records what the results of attempts show about
 * each node, and sends background requests for the member list and for the health of the other nodes.
 */
export class Discovery {
  readonly #context: DiscoveryContext;
  readonly #probes: Probes;
  readonly #storeMonitor: StoreMonitor;
  /** The callbacks of writes that wait until every configured endpoint has responded or failed. */
  readonly #waiting = new Set<() => void>();
  #waitUntilMs: number | null = null;
  #startedMs: number | null = null;
  /**
   * The results of the first pings, held back until the node of the first request has responded or
   * failed. This lets that node, rather than the quickest, decide which store the client uses.
   */
  #heldPings: [endpoint: string, result: AttemptResult][] | null = null;
  #lastMs = -Infinity;
  /** The last time at which a node of the client's store responded. */
  #heardMs = -Infinity;
  #streamCheckMs = -Infinity;
  /**
   * The log index of the newest member list that any node has reported (`named`), and of the list
   * that the client has fetched (`learned`).
   */
  #membersIndex = { named: -1, learned: -1 };
  /** For each endpoint, the controller that aborts all watches that it serves. */
  readonly #streams = new Map<string, AbortController>();

  constructor(context: DiscoveryContext) {
    this.#context = context;
    this.#probes = new Probes({
      ...context,
      onHealth: (...news) => void (this.#heldPings?.push(news) ?? this.note(...news)),
    });
    this.#storeMonitor = new StoreMonitor({
      ...context,
      probes: this.#probes,
      onChanged: () => this.#onStoreChanged(),
      onResponse: (endpoint, from) => this.onResponse(endpoint, from),
    });
  }

  /** Aborted when an empty store replaces the client's store, which ends all of the client's leases. */
  get storeLost(): AbortSignal {
    return this.#storeMonitor.storeLost;
  }

  /**
   * Called for each attempt. At the client's very first one, pings all other configured endpoints,
   * unless an endpoint has already responded or failed.
   */
  onSending(endpoint: string): void {
    const { timers, endpoints } = this.#context;
    if (this.#startedMs !== null) return;
    this.#startedMs = timers.nowMs();
    if (endpoints.unasked.length < endpoints.urls.length) return;
    this.#heldPings = [];
    for (const other of endpoints.unasked) {
      if (other !== endpoint) void this.#probes.ask(other, "ping");
    }
  }

  /**
   * Records what an attempt's result shows about its node, and starts any background requests that
   * are due.
   */
  note(endpoint: string, result: AttemptResult): void {
    const { timers, endpoints } = this.#context;
    const { from } = result;
    const failure = result.kind === "failure" ? result.failure : null;
    if (from === null || failure?.kind === "unrecognized") {
      endpoints.onNoResponse(endpoint, timers.nowMs());
      this.checkOthers();
      this.#storeMonitor.check();
    } else if (this.onResponse(endpoint, from) && isRetryableErrorResponse(result)) {
      // Another node may be able to serve the request.
      endpoints.onUnavailable(endpoint, from);
      if (from.leaderId === null) this.#storeMonitor.check();
    }
  }

  /**
   * Records a node's identity and leader from its response, and starts any background requests that
   * are due.
   *
   * @returns Whether the node belongs to the client's store.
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
      this.#storeMonitor.check();
    }
    this.checkOthers();
    return isOurs;
  }

  /**
   * Returns the scope of a watch at an endpoint. It is aborted with `signal`, when the node turns
   * out to belong to another store, and when the client changes its store.
   */
  streamScope(endpoint: string, signal: AbortSignal): RequestScope {
    const left = this.#streams.get(endpoint) ?? new AbortController();
    this.#streams.set(endpoint, left);
    const scope = new RequestScope(this.#context.timers, Infinity, [signal, left.signal]);
    onAbort(scope.signal, () => scope.dispose());
    return scope;
  }

  /**
   * Polls a node a few times for its store id, if the client knows an id and the node has reported
   * none. A new store generates its id just after it has begun to serve, and a watch over HTTP does
   * not announce it.
   */
  async pollStoreId(endpoint: string, stream: RequestScope): Promise<void> {
    const { endpoints } = this.#context;
    for (
      let pauseMs = STORE_ID_RETRY_MS_FIRST;
      pauseMs < WATCH_HEALTH_CHECK_INTERVAL_MS;
      pauseMs *= 2
    ) {
      if (!endpoints.stores.current.storeId || !endpoints.stores.lacksStoreId(endpoint)) return;
      await stream.sleep(pauseMs).catch(() => {});
      if (stream.signal.aborted) return;
      await this.check(endpoint);
    }
  }

  /**
   * Called for each message of a watch. Starts any background requests that are due.
   *
   * @param options `isAnnounced`: whether the node announces membership changes on this connection.
   */
  onStreaming(endpoint: string, { isAnnounced }: { readonly isAnnounced: boolean }): void {
    const { timers, endpoints, isLearning } = this.#context;
    const nowMs = timers.nowMs();
    const lacksId = !isAnnounced && endpoints.stores.lacksStoreId(endpoint);
    const lastMs = lacksId ? this.#streamCheckMs : Math.max(this.#streamCheckMs, this.#heardMs);
    if (nowMs - lastMs < WATCH_HEALTH_CHECK_INTERVAL_MS) return;
    this.#streamCheckMs = nowMs;
    // A watch that must move chooses among the nodes that are known to be up.
    if (endpoints.hasFailures) this.checkOthers();
    if (isAnnounced) this.#learnFrom(endpoint, null);
    else if (isLearning || lacksId) void this.check(endpoint);
  }

  /** Probes the endpoints that are new, and those that have failed and whose backoff is over. */
  checkOthers(): void {
    const { timers, endpoints } = this.#context;
    this.#noteHeldPings();
    for (const endpoint of endpoints.toTry(timers.nowMs())) {
      void (endpoints.stores.isOfOtherStore(endpoint) ? this.check(endpoint) : this.ping(endpoint));
    }
    if (endpoints.unasked.length > 0) return;
    this.#waitUntilMs = null;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const go of waiting) go();
  }

  /**
   * Asks the configured endpoints for their cluster ids, so that a write is not sent while they might
   * belong to different clusters. Calls back when all have responded or failed.
   *
   * @returns The time until which a write should wait for that; -Infinity if it need not.
   */
  askForClusterIds(onReported: () => void): number {
    const { timers, endpoints: { unasked } } = this.#context;
    if (unasked.length === 0) return -Infinity;
    if (this.#waitUntilMs === null) {
      this.#waitUntilMs = timers.nowMs() + CLUSTER_ID_WAIT_MS_MAX;
      for (const endpoint of unasked) void this.#probes.ask(endpoint, "ping");
    }
    this.#waiting.add(onReported);
    return this.#waitUntilMs;
  }

  /**
   * Probes all endpoints again and waits briefly, because one that led to another store may have
   * been corrected.
   */
  async recheck(scope: RequestScope): Promise<void> {
    const asked = Promise.all(this.#context.endpoints.urls.map((endpoint) => this.check(endpoint)))
      .then(() => this.#storeMonitor.underWay);
    await scope.waitFor(asked, Math.min(CLUSTER_ID_WAIT_MS_MAX, scope.remainingMs / 3));
  }

  /**
   * Asks a node whether it is up, and for its store and leader. It uses the node's WebSocket if one
   * is open.
   *
   * @returns Whether the node has responded, and belongs to the client's store.
   */
  async ping(endpoint: string): Promise<boolean> {
    this.#noteHeldPings();
    await this.#probes.ask(endpoint, "ping");
    return this.#context.endpoints.responsiveUrls.includes(endpoint);
  }

  /**
   * Sends a health request to a node over HTTP. Unlike a ping on an open socket, that shows which
   * node a proxy leads to now.
   */
  async check(endpoint: string): Promise<void> {
    await this.#probes.ask(endpoint, "health");
  }

  /** Resolves when the background requests that are now in flight have ended. */
  async settled(): Promise<void> {
    await this.#probes.settled();
  }

  #noteHeldPings(): void {
    const held = this.#heldPings;
    if (held === null) return;
    // Drop results that are stale: the first request may have been aborted long ago.
    if (this.#context.timers.nowMs() - this.#startedMs! > DIAL_MS_MAX) held.length = 0;
    // `note` calls this method again before it pings, and so pings no node whose result is still held.
    while (held.length > 0) this.note(...held.shift()!);
    this.#heldPings = null;
  }

  /** Forgets the member list of the previous store, and ends all open watch streams. */
  #onStoreChanged(): void {
    this.#membersIndex = { named: -1, learned: -1 };
    this.#lastMs = -Infinity;
    for (const url of this.#streams.keys()) this.#endStreams(url);
  }

  #endStreams(endpoint: string): void {
    this.#streams.get(endpoint)?.abort();
    this.#streams.delete(endpoint);
  }

  /**
   * Fetches the member list from a node, if it reports a newer one than any node before, or a
   * refresh is due. Does nothing if discovery is off. `index` is the log index of the node's member
   * list, or null if unknown.
   */
  #learnFrom(endpoint: string, index: number | null): void {
    const { timers, endpoints, isLearning } = this.#context;
    if (!isLearning) return;
    const { named, learned } = this.#membersIndex;
    const isNew = index !== null && index > named;
    const intervalMs = endpoints.lacksLeaderUrl || learned < named
      ? STALE_MEMBERS_REFRESH_MS
      : MEMBERS_REFRESH_INTERVAL_MS;
    if (!isNew && timers.nowMs() - this.#lastMs < intervalMs) return;
    this.#lastMs = timers.nowMs();
    if (isNew) this.#membersIndex.named = index;
    void this.#learn(endpoint);
  }

  async #learn(endpoint: string): Promise<void> {
    const { endpoints, mayReach } = this.#context;
    const reachable = (members: readonly KnownMember[]) =>
      members.filter(({ url }) => mayReach(url));
    // A request that is already in flight may return the list from before the latest change.
    const earlier = this.#probes.underWay(endpoint, "members");
    if (earlier !== undefined) await earlier;
    const result = await this.#probes.ask(endpoint, "members");
    if (result?.kind !== "success" || isOtherStore(endpoints.stores.current, result.from)) return;
    const { body } = result;
    if (hasShape(body, OPERATIONS.members.response)) {
      this.#membersIndex.learned = body.index;
      endpoints.learnMembers(reachable(body.members), body.leaderId);
    }
    // Probe the proxies too. A client that goes straight to the leader would not notice that they
    // lead elsewhere now.
    const { proxyUrls } = endpoints;
    if (!proxyUrls.includes(endpoint)) {
      for (const url of proxyUrls) void this.check(url);
    }
    this.checkOthers();
  }
}

/** Whether a node has responded with a retryable error, so that it cannot serve the request now. */
function isRetryableErrorResponse(result: AttemptResult): boolean {
  return result.kind === "failure" && result.failure.kind === "responded" &&
    result.failure.retryable && result.failure.code !== "earlier_write_missing";
}
