// etcd's service Watch. A client creates and cancels watches on one stream, and pulls their responses.
//
// A client resumes a quiet watch at a revision that the store may have compacted automatically. The
// watch goes on if the node can prove that it misses no event (core/kv/mvcc/resumption.ts).
//
// Before the cluster version that allows this proof, or if a setting asks for it, the node advances
// such a client's revision with progress responses that it has not asked for. etcd sends no such
// responses, and some programs crash on them.

import { ApiError } from "@raftkv/core/api";
import { missedEventsIfResumable } from "@raftkv/core/kv";
import { MultiWatchSession, type WatchNotice } from "../service/watches/range_watch.ts";
import type { RangeWatch } from "../service/watches/revision_feed.ts";
import {
  FilterType,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import { measureCutValues, type WatchEvent, withCutValues } from "./previous_values.ts";
import { ETCD_ERRORS } from "./protocol/status.ts";
import { clampToSafeCount, keyRangeOf } from "./requests.ts";
import type { EtcdStore } from "./store.ts";
import { createEtcdWatchFormat, eventOf, fragmentsOf } from "./watcher.ts";
import type { Timer } from "../host/host.ts";

/**
 * The maximum number of etcd watches on a node. Each KiB in the bounds of a watch's range counts as
 * one more watch.
 */
const WATCHES_PER_NODE_MAX = 100_000;
/** The interval of `progress_notify`. etcd's is ten minutes. */
const PROGRESS_NOTIFY_INTERVAL_MS = 60_000;
/** The interval at which a node looks for streams that need a progress response. */
const PROGRESS_CHECK_INTERVAL_MS = 250;
/** The `watch_id` of a response that belongs to no watch, or to all watches of the stream. */
const NO_WATCH_ID = -1;
/**
 * How many ids of watches that a compaction has ended a stream remembers, in order to confirm their
 * cancellation.
 */
const COMPACTED_WATCH_IDS_MAX = 1_024;
const EVENT_KINDS = ["put", "delete"] as const;

/**
 * The `cancel_reason` of a watch that is denied, by failure code. The texts are etcd's errors as Go
 * prints them.
 */
const CANCEL_REASONS_BY_AUTH_ERROR: Partial<Record<ApiError["code"], string>> = {
  unauthenticated: "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
  permission_denied: "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
};

/** Returns the method of the service Watch. */
export function watchMethods(
  store: EtcdStore,
  { hasUnaskedProgress }: { readonly hasUnaskedProgress: boolean },
): Pick<EtcdService, "watch"> {
  const { service, service: { host: { clock }, events, monitor } } = store;
  const node: NodeWideWatchState = {
    store,
    streams: new Set(),
    watchesLeft: WATCHES_PER_NODE_MAX,
    timer: null,
  };
  const poll = () => {
    const agingRevision = hasUnaskedProgress
      ? events.history.agingRevision({
        idleMs: monitor.idleMs,
        quotaBytes: service.memory.quotaBytes,
      })
      : 0;
    const nowMs = clock.nowMs();
    for (const stream of node.streams) stream.onPoll(agingRevision, nowMs);
    node.timer = clock.setTimer(PROGRESS_CHECK_INTERVAL_MS, poll);
  };
  return {
    async *watch(requests, call) {
      call.signal.throwIfAborted();
      if (node.streams.size === 0) node.timer = clock.setTimer(PROGRESS_CHECK_INTERVAL_MS, poll);
      yield* new WatchStream(node, call).responses(requests[Symbol.asyncIterator]());
    },
  };
}

/** The state that the streams of a node share. */
interface NodeWideWatchState {
  readonly store: EtcdStore;
  readonly streams: Set<WatchStream>;
  watchesLeft: number;
  timer: Timer | null;
}

type Responses = WatchResponse[] | AsyncIterable<WatchResponse>;

interface Watch extends RangeWatch {
  /** The `start_revision` that the client has asked for; 0 to watch from now on. */
  readonly startRevision: number;
  readonly mayFragment: boolean;
  readonly reportsProgress: boolean;
  /** The last revision that the client was told about, after which it would resume this watch. */
  toldRevision: number;
  /** Whether the watch has had no events in the current interval of `progress_notify`. */
  isQuiet: boolean;
}

class WatchStream {
  readonly #node: NodeWideWatchState;
  readonly #store: EtcdStore;
  readonly #call: Call;
  readonly #session: MultiWatchSession<WatchEvent[], Watch>;
  /** The watches that a compaction has ended. etcd still confirms their cancellation. */
  readonly #compactedIds = new Set<Watch["id"]>();
  #idNext = 0;
  /** How much this stream's watches count towards `WATCHES_PER_NODE_MAX`. */
  #weight = 0;
  /** A lower bound of the revisions that were last reported to the watches. */
  #toldRevision = Infinity;
  /** The highest revision of an event that was sent on this stream. */
  #eventRevision = 0;
  /**
   * A watch whose last reported revision is below this one needs a progress response, before the
   * store compacts that revision.
   */
  #agingRevision = 0;
  #progressAtMs: number;
  #isProgressDue = false;
  #request: WatchRequest | null = null;
  #failure: unknown = ETCD_ERRORS.stopped;

  constructor(node: NodeWideWatchState, call: Call) {
    this.#node = node;
    this.#store = node.store;
    this.#call = call;
    this.#session = new MultiWatchSession(
      node.store.service,
      call.caller,
      createEtcdWatchFormat(node.store),
    );
    this.#progressAtMs = node.store.service.host.clock.nowMs() + PROGRESS_NOTIFY_INTERVAL_MS;
    node.streams.add(this);
    call.signal.addEventListener("abort", () => this.#close(call.signal.reason));
  }

  async *responses(requests: AsyncIterator<WatchRequest>): AsyncGenerator<WatchResponse> {
    const session = this.#session;
    this.#receive(requests);
    try {
      while (!session.isEnded) {
        const { createRequest, cancelRequest, progressRequest } = this.#request ?? {};
        if (this.#request !== null) this.#receive(requests);
        if (createRequest !== undefined) yield await this.#create(createRequest);
        if (cancelRequest !== undefined) yield* this.#onCancel(cancelRequest.watchId);
        if (
          progressRequest !== undefined || this.#isProgressDue ||
          this.#toldRevision < this.#agingRevision
        ) {
          yield* this.#reportProgress({ isRequested: progressRequest !== undefined });
        }
        const responses = await this.#responsesTo(await session.next());
        // A plain loop takes fewer promises than `yield*`.
        if (Array.isArray(responses)) { for (const response of responses) yield response; }
        else yield* responses;
      }
      throw this.#failure;
    } finally {
      this.#close(this.#failure);
    }
  }

  /** Lets the stream report progress if a watch needs it. */
  onPoll(agingRevision: number, nowMs: number): void {
    this.#agingRevision = agingRevision;
    if (nowMs >= this.#progressAtMs) {
      this.#progressAtMs = nowMs + PROGRESS_NOTIFY_INTERVAL_MS;
      this.#isProgressDue = true;
    }
    if (this.#isProgressDue || this.#toldRevision < agingRevision) this.#session.interrupt();
  }

  /**
   * Starts to read the client's next request. The watches go on even after the client has sent its
   * last one.
   */
  #receive(requests: AsyncIterator<WatchRequest>): void {
    this.#request = null;
    requests.next().then(({ done, value }) => {
      if (done !== true) this.#request = value;
      this.#session.interrupt();
    }, (thrown) => this.#close(thrown));
  }

  #close(failure: unknown): void {
    if (!this.#node.streams.delete(this)) return;
    if (this.#node.streams.size === 0) this.#node.timer?.cancel();
    this.#failure = failure;
    this.#count(-this.#session.watches.size, -this.#weight);
    this.#session.close();
  }

  #count(watches: number, weight: number): void {
    this.#store.service.monitor.streamedWatches += watches;
    this.#node.watchesLeft -= weight;
    this.#weight += weight;
  }

  async #create(request: WatchCreateRequest): Promise<WatchResponse> {
    const store = this.#store;
    const session = this.#session;
    const key = request.key.length === 0 ? Uint8Array.of(0) : request.key;
    const { start, end } = keyRangeOf({ key, rangeEnd: request.rangeEnd });
    const needs = [{ kind: "range", mode: "read", range: { start, end } }] as const;
    // A further watch needs no read: for the first one, the stream has already waited until the
    // node had its state.
    const isAllowed = session.watches.size > 0 &&
      store.service.guard.check(this.#call.caller, needs) === null;
    const denial = isAllowed
      ? null
      : await store.read(this.#call, { needs, serializable: true }, () => null).catch(
        authCancelReasonOrRethrow,
      );
    if (session.isEnded) throw this.#failure;
    const header = store.header();
    const cancelReason = denial ??
      (request.startRevision < 0
        ? ETCD_ERRORS.compacted.message
        : end !== null && start >= end
        ? "mvcc: watcher range is empty"
        : request.watchId !== 0 && session.watches.has(request.watchId)
        ? "mvcc: duplicate watch ID provided on the WatchStream"
        : watchQuotaCost({ start, end }) > this.#node.watchesLeft
        ? "The node has too many watches."
        : null);
    if (cancelReason !== null) {
      return { header, watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason };
    }
    const { startRevision, filters } = request;
    const next = startRevision === 0 ? header.revision + 1 : clampToSafeCount(startRevision);
    const isWanted = (kind: string) =>
      !filters.includes(kind === "put" ? FilterType.NOPUT : FilterType.NODELETE);
    while (request.watchId === 0 && session.watches.has(this.#idNext)) this.#idNext++;
    const watch: Watch = {
      id: request.watchId || this.#idNext++,
      session,
      start,
      end,
      kinds: filters.length === 0 ? EVENT_KINDS : EVENT_KINDS.filter(isWanted),
      previous: request.prevKv ? "first" : "none",
      next,
      isCurrent: false,
      startRevision: clampToSafeCount(startRevision),
      mayFragment: request.fragment,
      reportsProgress: request.progressNotify,
      // Go's client resumes a watch of new events at the revision of this response, not after it.
      toldRevision: startRevision === 0 ? next - 2 : next - 1,
      isQuiet: true,
    };
    session.add(watch);
    this.#count(1, watchQuotaCost(watch));
    this.#toldRevision = Math.min(this.#toldRevision, watch.toldRevision);
    return { header, watchId: watch.id, created: true };
  }

  #onCancel(watchId: Watch["id"]): WatchResponse[] {
    const watch = this.#session.watches.get(watchId);
    const wasCompacted = this.#compactedIds.delete(watchId);
    if (watch !== undefined) return [this.#cancel(watch)];
    return wasCompacted ? [{ header: this.#store.header(), watchId, canceled: true }] : [];
  }

  #cancel(watch: Watch, fields: WatchResponse = {}): WatchResponse {
    if (!this.#session.isEnded) this.#count(-1, -watchQuotaCost(watch));
    this.#session.remove(watch);
    return { header: this.#store.header(), watchId: watch.id, canceled: true, ...fields };
  }

  /**
   * Moves a watch past the compacted revisions if it provably misses no event, and else cancels it
   * as compacted.
   */
  async #resume(watch: Watch): Promise<Responses> {
    const store = this.#store;
    const { next: revision } = watch;
    const needsPrevious = watch.previous !== "none";
    const span = await store.service.events.quietSpanOf(watch);
    const rebuilt = missedEventsIfResumable(span, { next: revision, needsPrevious });
    const denial = this.#session.denialOf(watch);
    if (denial !== null) return this.#responsesTo(denial);
    if (rebuilt === null) return [this.#cancelAsCompacted(watch)];
    this.#session.moveTo(watch, span.next);
    if (rebuilt.length === 0) return [];
    const events = rebuilt.map((change) => eventOf(change, { revision }));
    return this.#responsesTo({ kind: "events", watch, messages: [events], revision });
  }

  #responsesTo(notice: WatchNotice<WatchEvent[], Watch>): Responses | Promise<Responses> {
    const store = this.#store;
    if (notice.kind === "compacted") return this.#resume(notice.watch);
    if (notice.kind === "denied") {
      return [
        this.#cancel(notice.watch, { cancelReason: authCancelReasonOrRethrow(notice.denial) }),
      ];
    }
    if (notice.kind !== "events") return [];
    const { watch, messages, revision } = notice;
    const events = messages.length === 1 ? messages[0]! : ([] as WatchEvent[]).concat(...messages);
    watch.toldRevision = Number(events.at(-1)!.kv!.modRevision);
    watch.isQuiet = false;
    this.#eventRevision = Math.max(this.#eventRevision, watch.toldRevision);
    const header = store.header(revision);
    if (events.some(({ isCut }) => isCut)) return this.#withCutValues(watch, { header, events });
    return (watch.mayFragment ? fragmentsOf(events) : [events]).map((events, at, { length }) => {
      return { header, watchId: watch.id, events, fragment: at < length - 1 };
    });
  }

  /** Yields the responses for events that lack previous values, which it reads from a view. */
  async *#withCutValues(
    watch: Watch,
    { header, events }: { readonly header: ResponseHeader; readonly events: WatchEvent[] },
  ): AsyncGenerator<WatchResponse> {
    const [store, call] = [this.#store, this.#call];
    while (store.machine.restoring !== null) await store.machine.restoring;
    const revision = Number(events.find(({ isCut }) => isCut)!.kv!.modRevision);
    using before = store.service.events.history.viewBefore(revision);
    if (before === null) return yield this.#cancelAsCompacted(watch);
    const view = call.view = before.view;
    try {
      const fragments = watch.mayFragment
        ? fragmentsOf(events, await store.run(call, measureCutValues(events, view)))
        : [events];
      for (const [at, part] of fragments.entries()) {
        const fragment = at < fragments.length - 1;
        yield { header, watchId: watch.id, events: withCutValues(part, view), fragment };
      }
    } finally {
      call.view = undefined;
    }
  }

  #cancelAsCompacted(watch: Watch): WatchResponse {
    const store = this.#store;
    if (this.#compactedIds.size < COMPACTED_WATCH_IDS_MAX) this.#compactedIds.add(watch.id);
    const compactRevision = store.machine.compactRevision + 1;
    return this.#cancel(watch, { header: store.header(0), compactRevision });
  }

  /**
   * Sends all events up to the current revision, and then sends progress responses to the watches
   * that need one.
   */
  async *#reportProgress({ isRequested }: { isRequested: boolean }): AsyncGenerator<WatchResponse> {
    const isDue = this.#isProgressDue;
    const agingRevision = this.#agingRevision;
    const notices = this.#session.catchUp();
    let step = await notices.next();
    for (; step.done !== true; step = await notices.next()) {
      yield* await this.#responsesTo(step.value);
    }
    const header = this.#store.header(step.value);
    const watches = [...this.#session.watches.values()];
    // A client resumes all its watches after the revision of a stream-wide progress response, so no
    // watch may start later. Older clients resume at that revision itself, and would get its events
    // again.
    const mayTellAll = watches.every(({ startRevision }) => startRevision <= header.revision) &&
      (isRequested || this.#eventRevision < header.revision);
    // Python's client ignores a stream-wide response, while one with the id of a watch may surprise
    // its programs.
    const tellsAll = mayTellAll &&
      watches.some((watch) =>
        isRequested || (watch.toldRevision < agingRevision && !watch.reportsProgress)
      );
    this.#isProgressDue &&= !isDue;
    this.#toldRevision = Infinity;
    for (const watch of watches) {
      const isAging = watch.toldRevision < agingRevision && (watch.reportsProgress || !tellsAll);
      const isNotified = isDue && watch.reportsProgress && watch.isQuiet &&
        watch.startRevision <= header.revision;
      if (isAging || isNotified) yield { header, watchId: watch.id };
      if (isAging || isNotified || tellsAll) watch.toldRevision = header.revision;
      watch.isQuiet ||= isDue;
      this.#toldRevision = Math.min(this.#toldRevision, watch.toldRevision);
    }
    if (tellsAll) yield { header, watchId: NO_WATCH_ID };
  }
}

function watchQuotaCost({ start, end }: Pick<Watch, "start" | "end">): number {
  return 1 + Math.floor((start.length + (end?.length ?? 0)) / 1_024);
}

/**
 * Returns the `cancel_reason` for a watch that is denied. It rethrows any other failure, which ends
 * the whole stream.
 */
function authCancelReasonOrRethrow(thrown: unknown): string {
  const reason = thrown instanceof ApiError ? CANCEL_REASONS_BY_AUTH_ERROR[thrown.code] : undefined;
  if (reason === undefined) throw thrown;
  return reason;
}
