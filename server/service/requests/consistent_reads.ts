// Reads with a given consistency. Stale reads see the node's state, once it has caught up after its
// start. Others, and stale reads whose age limit the state may exceed, first ask the leader for a
// read index (thesis §6.4).

import { ApiError } from "@raftkv/core/api";
import type { KvReader } from "@raftkv/core/kv";
import type { ReadMode, ReadTimings } from "@raftkv/core/replica";
import type { Callbacks, CallOptions, ReadConsistency, TimeLimit } from "../services.ts";
import { catchingUpFailure, stateLostFailure } from "./refusals.ts";
import { type ResponseInfo, timingSpansOfRead } from "../response_info.ts";
import type { RevisionFeed } from "../watches/revision_feed.ts";
import { ThreadTimePacer } from "../../flow/mod.ts";
import type { Host } from "../../host/host.ts";

/** Dependencies of the reads of a node. */
interface ConsistentReadsOptions {
  readonly reader: KvReader;
  readonly events: Pick<RevisionFeed, "reached">;
  readonly isStopping: () => boolean;
  /** Returns whether the reader is empty because the node lost its state to corruption. */
  readonly isStateLost: () => boolean;
  /** Returns whether the node has caught up since its start. */
  readonly hasState: () => boolean;
  /** Resolves once the node has caught up since its start. */
  readonly awaitState: (limit: TimeLimit) => Promise<void>;
  /** Returns the node's term if it leads a cluster of one, and has no pending request; else null. */
  readonly idleSoleLeaderTerm: () => number | null;
  readonly host: Host;
  /** Asks the leader for a read index, and calls back when the node has applied it. */
  readonly readIndex: (
    mode: ReadMode,
    options: CallOptions,
    callbacks: Callbacks<ReadTimings>,
  ) => void;
}

/**
 * How many reads of a cluster of one may follow a read index without another. The cycle of the next
 * one lets the event loop turn, so a program that reads its own node in a loop starves no timer.
 */
const READS_WITHOUT_INDEX_MAX = 8;

/** Serves the reads of one node and tracks the age of its state. */
export class ConsistentReads {
  readonly #node: ConsistentReadsOptions;
  /**
   * Spreads reads over time, since one read index may release thousands. A delayed read may safely
   * see a later state.
   */
  readonly #pacer: ThreadTimePacer;
  /**
   * The node's state has all writes that were acknowledged before this monotonic time. Only a read
   * index advances it, since a heartbeat may come from a deposed leader that does not know of its
   * successor.
   */
  #freshAtMs = -Infinity;
  /** The term in which the node has had a read index as the only member, and the reads since. */
  #sole: { readonly term: number | null; reads: number } = { term: null, reads: 0 };

  constructor(node: ConsistentReadsOptions) {
    this.#node = node;
    this.#pacer = new ThreadTimePacer(node.host);
  }

  /** Calls back when the read may see the state; the callback must read at once. */
  readThen(wanted: ReadConsistency, options: CallOptions, callbacks: Callbacks<KvReader>): void {
    const { consistency, maxStalenessMs = Infinity } = wanted;
    const startMs = this.#node.host.clock.nowMs();
    const isStale = consistency === "stale" && startMs - this.#freshAtMs <= maxStalenessMs;
    // Without `maxStalenessMs`, a stale read is served even if the age of the state is unknown.
    if (isStale || (consistency === "stale" && maxStalenessMs === Infinity)) {
      if (this.#node.isStateLost()) return callbacks.reject(stateLostFailure());
      const served = () => this.#staleInfo(options, startMs);
      const serve = () => this.#whenReached({ wanted, options, startMs }, callbacks, served);
      if (this.#node.hasState() || wanted.isOfMembers === true) return serve();
      return void this.#node.awaitState(options).then(serve, callbacks.reject);
    }
    const mode = consistency === "lease" ? "lease" : "linearizable";
    if (mode === "linearizable" && options.explain !== true && this.#needsNoIndex()) {
      this.#freshAtMs = startMs;
      const served = () => ({ consistency: "linearizable" } as const);
      return this.#whenReached({ wanted, options, startMs }, callbacks, served);
    }
    this.#node.readIndex(mode, options, {
      resolve: (timings) => {
        this.#freshAtMs = Math.max(this.#freshAtMs, timings.askedAtMs);
        this.#sole = { term: this.#node.idleSoleLeaderTerm(), reads: 0 };
        const served = (): ResponseInfo => ({
          // A lease read that a quorum has confirmed is reported as linearizable.
          consistency: timings.proof === "lease" ? "lease" : "linearizable",
          ...(options.explain === true
            ? {
              spans: timingSpansOfRead(timings, { startMs, endMs: this.#node.host.clock.nowMs() }),
            }
            : {}),
        });
        this.#whenReached({ wanted, options, startMs }, callbacks, served);
      },
      reject: (thrown) =>
        callbacks.reject(consistency === "stale" ? mapToTooStaleError(thrown) : thrown),
    });
  }

  /**
   * The only member applies each write before it acknowledges it, and no other node can lead. So once
   * a read index has shown that it has applied its log, its state stays the latest for that term.
   */
  #needsNoIndex(): boolean {
    const { term } = this.#sole;
    return term !== null && term === this.#node.idleSoleLeaderTerm() &&
      this.#sole.reads++ < READS_WITHOUT_INDEX_MAX;
  }

  #staleInfo({ explain }: CallOptions, startMs: number): ResponseInfo {
    const endMs = this.#node.host.clock.nowMs();
    const stalenessMs = endMs - this.#freshAtMs;
    return {
      consistency: "stale",
      ...(Number.isFinite(stalenessMs) ? { stalenessMs } : {}),
      ...(explain === true ? { spans: [{ name: "total", ms: endMs - startMs }] } : {}),
    };
  }

  #whenReached(
    read: {
      readonly wanted: ReadConsistency;
      readonly options: CallOptions;
      readonly startMs: number;
    },
    callbacks: Callbacks<KvReader>,
    served: () => ResponseInfo,
  ): void {
    const { reader, events, host: { clock }, isStopping } = this.#node;
    const { minRevision = 0 } = read.wanted;
    const respond = () => this.#pace(read, callbacks, served);
    if (reader.revision >= minRevision) return respond();
    const waitMsMax = Math.max(0, read.startMs + read.options.timeoutMs - clock.nowMs());
    void events.reached(minRevision, { waitMsMax }).then(() => {
      if (reader.revision >= minRevision) return respond();
      if (isStopping()) return callbacks.reject(new ApiError("stopping"));
      const { revision } = reader;
      callbacks.reject(
        new ApiError("revision_not_reached", `The latest revision of the node is ${revision}.`),
      );
    });
  }

  /**
   * Runs a read now, or queues it if the node is busy. A read whose timeout expires in the queue
   * fails as `overloaded`. While the store has freed its keys for a snapshot, the read waits for that.
   */
  #pace(
    read: { readonly options: CallOptions; readonly startMs: number },
    callbacks: Callbacks<KvReader>,
    served: () => ResponseInfo,
  ): void {
    const { options, startMs } = read;
    const { reader, host: { clock } } = this.#node;
    let hasWaited = false;
    this.#pacer.run(() => {
      if (hasWaited && clock.nowMs() > startMs + options.timeoutMs) {
        callbacks.reject(new ApiError("overloaded", "The read timed out in the queue."));
      } else if (reader.restoring === null) callbacks.resolve(reader, served());
      else {
        const timeout = Promise.withResolvers<never>();
        const leftMs = startMs + options.timeoutMs - clock.nowMs();
        const timer = clock.setTimer(leftMs, () => timeout.reject(catchingUpFailure()));
        Promise.race([reader.restoring, timeout.promise]).finally(() => timer.cancel())
          .then(() => this.#pace(read, callbacks, served), callbacks.reject);
      }
    }, options.client);
    hasWaited = true;
  }
}

/**
 * Turns `no_leader` and `timeout` into `too_stale`. It is for a stale read with an age limit that
 * got no read index, so that the age of the state is unknown.
 */
function mapToTooStaleError(thrown: unknown): unknown {
  const isUnanswered = thrown instanceof ApiError &&
    (thrown.code === "no_leader" || thrown.code === "timeout");
  return isUnanswered ? new ApiError("too_stale") : thrown;
}
