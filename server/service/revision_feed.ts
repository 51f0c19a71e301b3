/**
 * Wakes reads and watches when the store reaches a revision. A watch keeps only its revision and reads
 * past events from the store, so a slow client costs no more memory than a fast one. A write
 * costs only the calls that it wakes.
 *
 * @module
 */

import type { Key, KeyRange, KvEvent, KvStateMachine } from "@raftkv/core/kv";
import type { RevisionFeed, WaitLimit } from "./kv_service.ts";
import { RangeIndex } from "./range_index.ts";
import type { Host } from "../host/host.ts";
import { seededRandom } from "../host/random.ts";

/** A call that waits. */
interface Waiter {
  readonly revision: number;
  /** The keys of a watch; null for a read. */
  readonly range: KeyRange | null;
  readonly wake: () => void;
}

/** The revisions of one state machine. */
export class MachineFeed implements RevisionFeed {
  readonly #machine: KvStateMachine;
  readonly #host: Host;
  readonly #waiting = new Set<Waiter>();
  readonly #reads = new Map<number, Set<Waiter>>();
  readonly #watches: RangeIndex<Waiter>;
  /** The last revision whose waiters are awake. */
  #seen: number;
  #authGeneration: object;
  /** The calls woken since the last turn of the replica. */
  #wokenCount = 0;
  #isStopped = false;

  constructor(machine: KvStateMachine, host: Host) {
    this.#machine = machine;
    this.#host = host;
    this.#watches = new RangeIndex(seededRandom(host));
    this.#seen = machine.revision;
    this.#authGeneration = machine.auth.generation;
  }

  /** The number of calls that wait for a revision. */
  get waitingCount(): number {
    return this.#waiting.size;
  }

  get revision(): number {
    return this.#machine.revision;
  }

  get compactRevision(): number {
    return this.#machine.compactRevision;
  }

  eventsAt(revision: number, isWanted: (key: Key) => boolean): Iterator<KvEvent, undefined> {
    return this.#machine.eventsAt(revision, isWanted);
  }

  reached(revision: number, until: WaitLimit): Promise<unknown> {
    return this.#wait(null, revision, until);
  }

  changed(range: KeyRange, revision: number, until: WaitLimit): Promise<number> {
    return this.#wait(range, revision, until);
  }

  /** Wakes the calls that new revisions concern; to be called after each turn of the replica. */
  onTurn(): void {
    const { revision, compactRevision, auth: { generation } } = this.#machine;
    this.#wokenCount = 0;
    // A snapshot, too, brings another generation.
    if (this.#seen < compactRevision || generation !== this.#authGeneration) {
      for (const waiter of this.#waiting) {
        if (waiter.range !== null || waiter.revision <= revision) waiter.wake();
      }
    } else {
      for (; this.#seen < revision && this.#waiting.size > 0; this.#seen++) {
        this.#wakeFor(this.#seen + 1);
      }
    }
    this.#seen = revision;
    this.#authGeneration = generation;
  }

  /** Wakes all calls: the node stops. */
  stop(): void {
    this.#isStopped = true;
    for (const { wake } of this.#waiting) wake();
  }

  #wakeFor(revision: number): void {
    for (const { wake } of this.#reads.get(revision) ?? []) wake();
    for (const watch of this.#watches.matching(this.#machine.keysAt(revision))) {
      if (watch.revision <= revision) watch.wake();
    }
  }

  #wait(
    range: KeyRange | null,
    revision: number,
    { waitMsMax, signal }: WaitLimit,
  ): Promise<number> {
    const isOver = this.#isStopped || signal?.aborted === true || this.revision >= revision;
    if (isOver) return Promise.resolve(revision);
    return new Promise((resolve) => {
      const wake = () => {
        timer.cancel();
        signal?.removeEventListener("abort", wake);
        this.#remove(waiter);
        const next = Math.max(revision, this.#seen + 1);
        if (++this.#wokenCount <= WOKEN_AT_ONCE_MAX) resolve(next);
        else this.#host.scheduler.defer(() => resolve(next));
      };
      const waiter = { revision, range, wake };
      const timer = this.#host.clock.setTimer(waitMsMax, wake);
      signal?.addEventListener("abort", wake);
      this.#waiting.add(waiter);
      if (range !== null) this.#watches.add(waiter, range);
      else this.#reads.set(revision, (this.#reads.get(revision) ?? new Set()).add(waiter));
    });
  }

  #remove(waiter: Waiter): void {
    this.#waiting.delete(waiter);
    this.#watches.delete(waiter);
    const reads = this.#reads.get(waiter.revision);
    reads?.delete(waiter);
    if (reads?.size === 0) this.#reads.delete(waiter.revision);
  }
}

/** Further calls go on in slices of the scheduler. */
const WOKEN_AT_ONCE_MAX = 32;
