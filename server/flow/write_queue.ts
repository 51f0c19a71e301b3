// Holds costly writes back before they are proposed. Every write waits for all entries before it in the
// log, so a node keeps only some milliseconds of costly work there. Cheap writes pass the queue, unless
// their own client has a write in it, or so many under way that they are costly together.
//
// The order is that of self-clocked fair queueing: clients get equal shares of the work.

import { ApiError } from "@raftkv/core/api";
import type { CommandCopies } from "@raftkv/core/replica";
import { Pacer } from "./pacer.ts";
import type { Host } from "../host/host.ts";

/** A connection with many calls under way. */
export interface Pipeline {
  /** The size of its pending requests. */
  readonly pendingBytes: number;
}

/** A write that is not proposed yet. */
export interface QueuedWrite {
  readonly payload: Uint8Array;
  /** The estimate of `writeCostOf`. */
  readonly cost: number;
  /** The connection whose writes keep their order, if any. */
  readonly client: object | undefined;
  readonly deadlineMs: number;
  /** Proposes it, and calls `onEnd` when it has a result or has failed. */
  readonly propose: (onEnd: () => void) => void;
  /** Takes the failure of a write that was never proposed. */
  readonly reject: (failure: ApiError) => void;
}

/** The node of a queue. */
export interface WriteQueueOptions {
  readonly replica: { readonly term: number; readonly leaderId: string | null };
  readonly copies: Pick<CommandCopies<unknown>, "hashOf" | "isCopy">;
  readonly host: Host;
  /** The size of the node's budget. The queue leaves a quarter of it to other work. */
  readonly budgetBytes?: number;
}

interface RankedWrite extends QueuedWrite {
  readonly hash: number | null;
  /** The virtual time at which it would end if all clients were served at once. */
  readonly finish: number;
}

/** The costly writes of one node's clients. */
export class WriteQueue {
  readonly #options: WriteQueueOptions;
  /** Thousands of writes may time out together. */
  readonly #pacer: Pacer;
  /** Ordered by `finish`. */
  #waiting: RankedWrite[] = [];
  #waitingBytes = 0;
  readonly #waitingOf = new Map<object | undefined, { count: number; finish: number }>();
  readonly #proposed = new Set<RankedWrite>();
  #proposedCost = 0;
  #virtualTime = 0;
  #term: number;
  #sweptAtMs = -Infinity;

  constructor(options: WriteQueueOptions) {
    this.#options = options;
    this.#term = options.replica.term;
    this.#pacer = new Pacer(options.host);
  }

  /** Whether a write may be proposed without the queue. */
  passes(cost: number, client: Pipeline | undefined): boolean {
    // While others wait, a client passes with a few writes only.
    const bytesMax = this.#waiting.length === 0 ? CHEAP_BYTES_MAX : CHEAP_BYTES_MAX / 16;
    return cost <= CHEAP_COST_MAX && (client?.pendingBytes ?? 0) <= bytesMax &&
      !this.#waitingOf.has(client);
  }

  /** Proposes a write now or later, or rejects it as `overloaded`. */
  add(write: QueuedWrite): void {
    const { payload, client = write } = write;
    const bytesMax = Math.min(BYTES_MAX, 0.75 * (this.#options.budgetBytes ?? Infinity));
    if (this.#waiting.length >= WRITES_MAX || this.#waitingBytes + payload.length > bytesMax) {
      return write.reject(new ApiError("overloaded"));
    }
    const hash = this.#options.copies.hashOf(payload);
    // A copy goes with its original, so that the leader appends the two once.
    const original = hash === null ? undefined : this.#originalOf(payload, hash);
    const cost = original === undefined
      ? Math.min(Math.ceil(write.cost) + ENTRY_COST, PROPOSED_COST_MAX)
      : 0;
    const before = this.#waitingOf.get(client) ?? { count: 0, finish: 0 };
    const finish = Math.max(before.finish, original?.finish ?? this.#virtualTime) + cost;
    this.#waitingOf.set(client, { count: before.count + 1, finish });
    const follows = original !== undefined && before.count === 0;
    const at = follows ? this.#waiting.lastIndexOf(original) + 1 : this.#positionAfter(finish);
    this.#waiting.splice(at, 0, { ...write, client, cost, hash, finish });
    this.#waitingBytes += payload.length;
    this.advance();
  }

  /** Rejects the writes whose time is over, and proposes those that fit; to be called after each turn. */
  advance(): void {
    if (this.#waiting.length === 0) return;
    const { term } = this.#options.replica;
    const nowMs = this.#options.host.clock.nowMs();
    if (term !== this.#term) {
      // What an earlier leader has got may stay without a response until its deadline.
      this.#term = term;
      this.#proposed.clear();
      this.#proposedCost = 0;
    }
    if (nowMs >= this.#sweptAtMs + SWEEP_MS) this.#sweep(nowMs);
    for (let next; (next = this.#waiting[0]) !== undefined;) {
      const isDue = next.deadlineMs <= nowMs;
      if (!isDue && next.cost > 0 && this.#proposedCost >= PROPOSED_COST_MAX) return;
      this.#waiting.shift();
      if (isDue) this.#expire([next]);
      else this.#propose(next);
    }
  }

  /** Rejects all waiting writes: the node stops. */
  stop(): void {
    const failure = new ApiError("stopping");
    for (const ranked of this.#waiting.splice(0)) {
      this.#release(ranked);
      ranked.reject(failure);
    }
  }

  /** Returns the position after all waiting writes that end no later. */
  #positionAfter(finish: number): number {
    let low = 0;
    let high = this.#waiting.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#waiting[middle]!.finish <= finish) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #originalOf(payload: Uint8Array, hash: number): RankedWrite | undefined {
    const hasHash = (other: RankedWrite) => other.hash === hash;
    const found = this.#proposed.values().find(hasHash) ?? this.#waiting.find(hasHash);
    return found && this.#options.copies.isCopy(payload, found.payload) ? found : undefined;
  }

  #propose(ranked: RankedWrite): void {
    this.#release(ranked);
    this.#virtualTime = Math.max(this.#virtualTime, ranked.finish);
    this.#proposed.add(ranked);
    this.#proposedCost += ranked.cost;
    ranked.propose(() => {
      if (this.#proposed.delete(ranked)) this.#proposedCost -= ranked.cost;
      this.advance();
    });
  }

  #sweep(nowMs: number): void {
    this.#sweptAtMs = nowMs;
    const due = this.#waiting.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    this.#waiting = this.#waiting.filter(({ deadlineMs }) => deadlineMs > nowMs);
    if (due.length > 0) this.#expire(due);
  }

  #expire(due: readonly RankedWrite[]): void {
    const { leaderId } = this.#options.replica;
    const failure = new ApiError(leaderId === null ? "no_leader" : "overloaded");
    for (const ranked of due) {
      this.#release(ranked);
      this.#pacer.run(() => ranked.reject(failure), this);
    }
  }

  #release({ payload, client }: RankedWrite): void {
    this.#waitingBytes -= payload.length;
    if (--this.#waitingOf.get(client)!.count === 0) this.#waitingOf.delete(client);
  }
}

/** The cost of an entry and its response, whatever it writes. */
const ENTRY_COST = 16;
/** The pause between two searches of the whole queue for writes whose time is over. */
const SWEEP_MS = 50;
const CHEAP_COST_MAX = 10;
const CHEAP_BYTES_MAX = 262_144;
/** A node proposes no further costly write while those without a result cost this much. */
export const PROPOSED_COST_MAX = 2_048;
const WRITES_MAX = 10_000;
const BYTES_MAX = 67_108_864;
