/**
 * etcd's service Watch. A client creates and cancels watches on one stream, and they take turns in it. The
 * client pulls the responses, and a watch without events costs nothing.
 *
 * @module
 */

import { ApiError } from "@raftkv/core/api";
import {
  type Event,
  FilterType,
  type Int64,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import { countOf, keyRangeOf } from "./requests.ts";
import type { EtcdStore } from "./store.ts";
import { sizeBytesOf, Watcher } from "./watcher.ts";
import type { Host } from "../host/host.ts";

/** Limits of the watches of a node. */
export interface WatchLimits {
  /** The time without a response after which a watch with `progress_notify` gets one. */
  readonly progressMs: number;
  /** The most watches. Each KiB in the bounds of a range counts as one more. */
  readonly watchesMax: number;
}

/** etcd reports progress every ten minutes. A busy store may compact that much of its history. */
const LIMITS: WatchLimits = { progressMs: 60_000, watchesMax: 100_000 };

/** The size from which a response is split, if its watch allows that: etcd's largest message. */
const FRAGMENT_BYTES = 2_097_152;

/** The id of a response that belongs to no watch, or to all. */
const NO_WATCH = -1;

/** The size of the events after which a busy stream lets others in, and the share of a turn in it. */
const [SLICE_BYTES, TURN_BYTES] = [65_536, 2_048];

/** The reasons for which a watch ends, as Go prints etcd's errors. */
const DENIALS: Partial<Record<ApiError["code"], string>> = {
  unauthenticated: "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
  permission_denied: "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
};

/** Returns the method of the service Watch. */
export function watchMethods(
  store: EtcdStore,
  { progressMs, watchesMax }: WatchLimits = LIMITS,
): Pick<EtcdService, "watch"> {
  const node = { store, progressMs, watchesLeft: watchesMax };
  return { watch: (requests, call) => new WatchStream(node, call).responses(requests) };
}

/** The state that the streams of a node share. */
interface WatchNode {
  readonly store: EtcdStore;
  readonly progressMs: number;
  watchesLeft: number;
}

/** A watch of a stream. It is ready, waits, or has its turn. */
interface Watch {
  readonly id: Int64;
  readonly watcher: Watcher;
  readonly mayFragment: boolean;
  readonly reportsProgress: boolean;
  /** Its share of the node's limit. */
  readonly weight: number;
  /** The time of its last response. */
  sentMs: number;
  /** Ends its wait. */
  interrupt: AbortController;
  /** Resolves when its last wait has ended. */
  waited: Promise<void>;
}

class WatchStream {
  readonly #node: WatchNode;
  readonly #store: EtcdStore;
  readonly #host: Host;
  readonly #call: Call;
  readonly #watches = new Map<Int64, Watch>();
  readonly #ready = new Set<Watch>();
  #idNext = 0;
  /** The work since the stream last waited. */
  #workBytes = 0;
  #request: WatchRequest | null = null;
  #failure: { readonly thrown: unknown } | null = null;
  #wake = () => {};

  constructor(node: WatchNode, call: Call) {
    this.#node = node;
    this.#store = node.store;
    this.#host = node.store.service.host;
    this.#call = call;
  }

  async *responses(requests: AsyncIterable<WatchRequest>): AsyncGenerator<WatchResponse> {
    const iterator = requests[Symbol.asyncIterator]();
    const { signal } = this.#call;
    signal.addEventListener("abort", () => this.#fail(signal.reason));
    signal.throwIfAborted();
    this.#receive(iterator);
    try {
      while (this.#failure === null) {
        const request = this.#request;
        if (request !== null) {
          this.#receive(iterator);
          yield* this.#serve(request);
        }
        const [watch] = this.#ready;
        if (watch !== undefined) yield* this.#takeTurn(watch);
        if (this.#request === null && this.#ready.size === 0 && this.#failure === null) {
          await new Promise<void>((resolve) => this.#wake = resolve);
          this.#workBytes = 0;
        } else if (this.#isBusy()) await this.#host.scheduler.pause();
      }
      throw this.#failure.thrown;
    } finally {
      for (const watch of this.#watches.values()) this.#remove(watch);
    }
  }

  /** Counts a turn. Returns whether the stream must pause, after which it counts anew. */
  #isBusy(): boolean {
    this.#workBytes += TURN_BYTES;
    if (this.#workBytes < SLICE_BYTES) return false;
    this.#workBytes = 0;
    return true;
  }

  /** Reads the next request. The watches go on after the last one. */
  #receive(requests: AsyncIterator<WatchRequest>): void {
    this.#request = null;
    requests.next().then(({ done, value }) => {
      if (done !== true) this.#request = value;
      this.#wake();
    }, (thrown) => this.#fail(thrown));
  }

  #fail(thrown: unknown): void {
    this.#failure ??= { thrown };
    this.#wake();
  }

  async *#serve(request: WatchRequest): AsyncGenerator<WatchResponse> {
    const { createRequest, cancelRequest, progressRequest } = request;
    if (createRequest !== undefined) yield await this.#create(createRequest);
    if (progressRequest !== undefined) yield* this.#reportProgress();
    const watch = cancelRequest && this.#watches.get(cancelRequest.watchId);
    if (watch !== undefined) yield this.#cancel(watch);
  }

  async #create(request: WatchCreateRequest): Promise<WatchResponse> {
    const store = this.#store;
    const key = request.key.length === 0 ? Uint8Array.of(0) : request.key;
    const range = keyRangeOf({ key, rangeEnd: request.rangeEnd });
    const needs = { kind: "range", mode: "read", range } as const;
    const denial = await store.read(this.#call, { needs, serializable: true }, () => null)
      .catch(denialOf);
    const weight = 1 + Math.floor((range.start.length + (range.end?.length ?? 0)) / 1_024);
    const header = store.header();
    const cancelReason = denial ??
      (range.end !== null && range.start >= range.end
        ? "mvcc: watcher range is empty"
        : request.watchId !== 0 && this.#watches.has(request.watchId)
        ? "mvcc: duplicate watch ID provided on the WatchStream"
        : weight > this.#node.watchesLeft
        ? "The node has too many watches."
        : null);
    if (cancelReason !== null) {
      return { header, watchId: NO_WATCH, created: true, canceled: true, cancelReason };
    }
    const { startRevision, filters, prevKv } = request;
    const revision = startRevision === 0 ? header.revision + 1 : countOf(startRevision) || 1;
    const kinds = (["put", "delete"] as const).filter((kind) =>
      !filters.includes(kind === "put" ? FilterType.NOPUT : FilterType.NODELETE)
    );
    const watch: Watch = {
      id: request.watchId || this.#freeId(),
      watcher: new Watcher(store, { ...range, kinds, revision, prevKv }),
      mayFragment: request.fragment,
      reportsProgress: request.progressNotify,
      weight,
      sentMs: this.#host.clock.nowMs(),
      interrupt: new AbortController(),
      waited: Promise.resolve(),
    };
    this.#watches.set(watch.id, watch);
    this.#ready.add(watch);
    this.#node.watchesLeft -= weight;
    store.service.monitor.streamedWatches++;
    return { header, watchId: watch.id, created: true };
  }

  #freeId(): number {
    while (this.#watches.has(this.#idNext)) this.#idNext++;
    return this.#idNext++;
  }

  #remove(watch: Watch): void {
    this.#watches.delete(watch.id);
    this.#ready.delete(watch);
    watch.interrupt.abort();
    this.#node.watchesLeft += watch.weight;
    this.#store.service.monitor.streamedWatches--;
  }

  #cancel(watch: Watch, fields: WatchResponse = {}): WatchResponse {
    this.#remove(watch);
    return { header: this.#store.header(), watchId: watch.id, canceled: true, ...fields };
  }

  #isOpen(watch: Watch): boolean {
    return this.#watches.get(watch.id) === watch;
  }

  async *#takeTurn(watch: Watch): AsyncGenerator<WatchResponse> {
    const { watcher, reportsProgress } = watch;
    const { machine } = this.#store;
    const { progressMs } = this.#node;
    this.#ready.delete(watch);
    yield* this.#send(watch, machine.revision);
    if (!this.#isOpen(watch)) return;
    if (watcher.next <= machine.revision) return void this.#ready.add(watch);
    if (this.#host.clock.nowMs() >= watch.sentMs + progressMs) {
      watch.sentMs = this.#host.clock.nowMs();
      const hasBegun = watcher.options.revision <= machine.revision;
      if (reportsProgress && hasBegun) yield { header: this.#store.header(), watchId: watch.id };
    }
    const waitMsMax = Math.max(1, watch.sentMs + progressMs - this.#host.clock.nowMs());
    watch.waited = watcher.wait({ waitMsMax, signal: watch.interrupt.signal }).then(() => {
      if (this.#isOpen(watch)) this.#ready.add(watch);
      this.#wake();
    });
  }

  /** Sends the next events of a watch up to a revision, or ends the watch. */
  async *#send(watch: Watch, through: number): AsyncGenerator<WatchResponse> {
    const { watcher, id: watchId } = watch;
    const store = this.#store;
    if (watcher.isCompacted) {
      const compactRevision = store.machine.compactRevision + 1;
      return yield this.#cancel(watch, { header: store.header(0), compactRevision });
    }
    const events = await store.run(this.#call, watcher.read(through));
    const needs = [{ kind: "range", mode: "read", range: watcher.options }] as const;
    const denial = store.service.guard.check(this.#call.caller, needs);
    if (denial !== null) return yield this.#cancel(watch, { cancelReason: denialOf(denial) });
    if (events.length === 0) return;
    watch.sentMs = this.#host.clock.nowMs();
    for (const event of events) this.#workBytes += sizeBytesOf(event);
    const header = store.header(watcher.next - 1);
    const parts = watch.mayFragment ? fragmentsOf(events) : [events];
    for (const part of parts) {
      yield { header, watchId, events: part, fragment: part !== parts.at(-1) };
    }
  }

  /**
   * Sends all events up to the present revision, and then says so. No watch may be ahead of that revision,
   * since a client resumes all of them from it.
   */
  async *#reportProgress(): AsyncGenerator<WatchResponse> {
    const { revision } = this.#store.machine;
    const watches = [...this.#watches.values()];
    if (watches.some(({ watcher }) => watcher.options.revision > revision)) return;
    for (const watch of watches) {
      watch.interrupt.abort();
      watch.interrupt = new AbortController();
      await watch.waited;
      while (this.#isOpen(watch) && watch.watcher.next <= revision) {
        if (this.#isBusy()) await this.#host.scheduler.pause();
        yield* this.#send(watch, revision);
      }
    }
    if (this.#watches.size > 0) yield { header: this.#store.header(revision), watchId: NO_WATCH };
  }
}

/** Returns the reason with which a watch is refused. Any other failure ends its stream. */
function denialOf(thrown: unknown): string {
  const reason = thrown instanceof ApiError ? DENIALS[thrown.code] : undefined;
  if (reason === undefined) throw thrown;
  return reason;
}

function fragmentsOf(events: readonly Event[]): Event[][] {
  const fragments: Event[][] = [];
  let bytes = Infinity;
  for (const event of events) {
    bytes += sizeBytesOf(event);
    if (bytes >= FRAGMENT_BYTES) {
      fragments.push([]);
      bytes = sizeBytesOf(event);
    }
    fragments.at(-1)!.push(event);
  }
  return fragments;
}
