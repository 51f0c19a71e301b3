// Holds writes back before they are proposed. Every write waits for all entries before it in the log, so
// a node keeps only a limited amount of its own clients' work there. The queue has three lanes, each with
// an allowance of its own:
//
//   Lane       Takes                                       Under way at most
//   renewals   renewals of leases                          the number of entry_limit.ts
//   small      cheap writes                                the same number
//   costly     other writes, and those that follow one     some milliseconds of work
//
// In a lane, tokens take turns, and so do the connections of each token. A small write passes the queue
// while its lane is empty and has room.
//
// A write is under way until it has its result, which a follower may get before it applies the entry.
//
// A renewal counts from the moment at which the leader appends it, so one that waited for a commit
// could let its lease expire. Their allowance is therefore renewed when none has ended for a while.

import { ApiError } from "@raftkv/core/api";
import type { CommandCopies } from "@raftkv/core/replica";
import { CopyGroups } from "./copy_groups.ts";
import { ENTRIES_AT_START, type EntryLimit } from "./entry_limit.ts";
import { REQUESTS_IN_A_TURN } from "./turns.ts";
import { type Line, WriteLane } from "./write_lane.ts";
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
  /** The connection whose writes keep their order across the lanes, if any. */
  readonly client: Pipeline | undefined;
  /** Any other connection. Its writes keep their order within a lane. */
  readonly connection?: object | undefined;
  /** Stands for its token. */
  readonly owner?: string;
  /** Whether it is a renewal that may overtake all other writes. */
  readonly isRenewal?: boolean;
  readonly deadlineMs: number;
  /** Proposes it, and calls `onEnd` when it has a result or has failed. */
  readonly propose: (onEnd: OnEnd) => void;
  /** Takes the failure of a write that was never proposed. */
  readonly reject: (failure: ApiError) => void;
}

/** Takes the end of a write. An abandoned one has timed out so soon that it may still be under way. */
export type OnEnd = (isAbandoned?: boolean) => void;

/** The node of a queue. */
export interface WriteQueueOptions {
  readonly replica: { readonly term: number; readonly leaderId: string | null };
  readonly copies: Pick<CommandCopies<unknown>, "hashOf" | "isCopy">;
  readonly host: Host;
  /** The size of the node's budget. The queue leaves a quarter of it to other work. */
  readonly budgetBytes?: number;
  readonly limit?: Pick<EntryLimit, "entriesMax">;
}

type Lane = WriteLane<Waiting>;

interface Waiting {
  readonly write: QueuedWrite;
  readonly lane: Lane;
  readonly line: Line<Waiting>;
  readonly owner: string;
  /** In the unit of its lane. */
  readonly cost: number;
  readonly sizeBytes: number;
  readonly sinceMs: number;
}

/** The writes of one node's clients. */
export class WriteQueue {
  readonly #options: WriteQueueOptions;
  readonly #renewals: Lane;
  readonly #small: Lane;
  readonly #costly: Lane;
  readonly #waiting = new Map<QueuedWrite, Waiting>();
  /** A pipeline has one line for the small and the costly lane. */
  readonly #pipelines = new Map<object, Line<Waiting>>();
  readonly #copies: CopyGroups<QueuedWrite>;
  /** The writes that have timed out, until their callers are told. Their lanes still count their size. */
  readonly #expired: { readonly waiting: Waiting; readonly failure: ApiError }[] = [];
  #isRejecting = false;
  #isDraining = false;
  /** The times until which abandoned small writes count as under way. */
  readonly #abandonedUntilMs: number[] = [];
  /** The time from its proposal to its end that the last small write of the queue has taken. */
  #smallWriteMs = 0;
  /** The last time at which a renewal ended, or began with none under way. */
  #renewedAtMs = -Infinity;
  #term: number;
  #sweptAtMs = -Infinity;

  constructor(options: WriteQueueOptions) {
    const { limit = { entriesMax: ENTRIES_AT_START }, budgetBytes = Infinity } = options;
    const bytesMax = Math.min(BYTES_MAX, 0.75 * budgetBytes);
    this.#options = options;
    this.#term = options.replica.term;
    this.#copies = new CopyGroups(options.copies);
    const byCount = { costMax: () => limit.entriesMax, bytesMax };
    this.#renewals = new WriteLane({ ...byCount, writesInATurn: 1 });
    this.#small = new WriteLane({ ...byCount, writesInATurn: REQUESTS_IN_A_TURN });
    this.#costly = new WriteLane({ costMax: () => PROPOSED_COST_MAX, bytesMax, writesInATurn: 1 });
  }

  /** Whether a write may be proposed without the queue. It must then be counted with `onPassed`. */
  passes(cost: number, client: Pipeline | undefined): boolean {
    return this.#small.isEmpty && this.#small.hasRoom && this.#isCheap(cost, client);
  }

  /** Counts a write that passes, and returns the function to call at its end. */
  onPassed(): OnEnd {
    this.#small.underWay.cost++;
    return this.#onSmallEnd;
  }

  /** Proposes a write now or later, or rejects it as `overloaded`. */
  add(write: QueuedWrite): void {
    const { client, isRenewal, owner = "" } = write;
    const isCheap = this.#isCheap(write.cost, client);
    const lane = isRenewal ? this.#renewals : isCheap ? this.#small : this.#costly;
    const sizeBytes = Math.max(write.payload.length, WAITING_BYTES_MIN);
    if (this.#isDraining && !lane.isEmpty) return write.reject(new ApiError("stopping"));
    if (!lane.maybeAdmit(owner, sizeBytes)) return write.reject(OVERLOADED);
    const cost = lane === this.#costly
      ? Math.min(Math.ceil(write.cost) + ENTRY_COST, PROPOSED_COST_MAX)
      : 1;
    const lines = this.#linesOf(write, lane);
    const line = lines.get(senderOf(write)) ?? { writes: [] };
    const sinceMs = this.#options.host.clock.nowMs();
    const waiting = { write, lane, line, owner, cost, sizeBytes, sinceMs };
    this.#waiting.set(write, waiting);
    this.#copies.add(write);
    if (line.writes.push(waiting) === 1) {
      lines.set(senderOf(write), line);
      this.#schedule(line, sinceMs);
    }
    this.#advance(sinceMs);
  }

  /** Proposes a write at once, if it still waits. */
  expedite(write: QueuedWrite): void {
    const waiting = this.#waiting.get(write);
    if (waiting !== undefined) {
      const nowMs = this.#options.host.clock.nowMs();
      this.#propose(waiting, nowMs);
      this.#advance(nowMs);
    }
  }

  /** Rejects the writes whose time is over, and proposes those that fit; to be called after each turn. */
  advance(): void {
    if (this.#waiting.size === 0 && this.#abandonedUntilMs.length === 0) return;
    const nowMs = this.#options.host.clock.nowMs();
    // Most writes time out in the order of their arrival. The sweep finds the others.
    for (const waiting of this.#waiting.values()) {
      if (!this.#isDue(waiting, nowMs)) break;
      this.#expire(waiting);
    }
    this.#advance(nowMs);
  }

  /** Refuses further writes that would have to wait. Returns whether all cheap ones have been proposed. */
  drain(): boolean {
    this.#isDraining = true;
    return this.#small.isEmpty && this.#renewals.isEmpty;
  }

  /** Rejects all waiting writes: the node stops. */
  stop(): void {
    const failure = new ApiError("stopping");
    for (const waiting of this.#waiting.values()) this.#drop(waiting, failure);
    this.#reject(Infinity);
  }

  #isCheap(cost: number, client: Pipeline | undefined): boolean {
    if (client === undefined) return cost <= CHEAP_COST_MAX;
    // While costly writes wait, a pipeline gets past them with a few writes only.
    const bytesMax = this.#costly.isEmpty ? CHEAP_BYTES_MAX : CHEAP_BYTES_MAX / 16;
    return cost <= CHEAP_COST_MAX && client.pendingBytes <= bytesMax &&
      this.#pipelines.get(client)?.writes.at(-1)?.lane !== this.#costly;
  }

  #linesOf({ client, isRenewal }: QueuedWrite, lane: Lane): Map<object, Line<Waiting>> {
    return client === undefined || isRenewal ? lane.lines : this.#pipelines;
  }

  #advance(nowMs: number): void {
    this.#renewAllowances(nowMs);
    if (nowMs >= this.#sweptAtMs + SWEEP_MS) this.#sweep(nowMs);
    this.#serve(this.#renewals, nowMs);
    this.#serve(this.#small, nowMs);
    this.#serve(this.#costly, nowMs);
    if (this.#expired.length > 0 && !this.#isRejecting) this.#rejectInSlices();
  }

  #renewAllowances(nowMs: number): void {
    const { term, leaderId } = this.#options.replica;
    // What an earlier leader has got may stay without a response until its deadline.
    if (term !== this.#term) this.#costly.renewAllowance();
    this.#term = term;
    if (leaderId !== null && nowMs >= this.#renewedAtMs + RENEWAL_WAIT_MS_MAX) {
      this.#renewals.renewAllowance();
    }
    const ended = this.#abandonedUntilMs.findIndex((untilMs) => untilMs > nowMs);
    this.#small.underWay.cost -=
      this.#abandonedUntilMs.splice(0, ended === -1 ? Infinity : ended).length;
  }

  #serve(lane: Lane, nowMs: number): void {
    for (let line; lane.hasRoom && (line = lane.nextLine()) !== undefined;) {
      const { writes } = line;
      while (writes.length > 0 && this.#isDue(writes[0]!, nowMs)) this.#expire(writes[0]!);
      for (let count = 0; count < lane.writesInATurn && lane.hasRoom; count++) {
        // The line may have waited here for a write that has timed out since.
        if (writes[0]?.lane !== lane) break;
        this.#propose(writes[0], nowMs);
      }
      this.#schedule(line, nowMs);
    }
  }

  /** Gives a line its next turn. A copy of a write that is under way needs none. */
  #schedule(line: Line<Waiting>, nowMs: number): void {
    for (let first; (first = line.writes[0]) !== undefined;) {
      if (!this.#copies.isUnderWay(first.write)) return first.lane.schedule(line);
      this.#propose(first, nowMs);
    }
  }

  /** Proposes a write unless its time is over, and with it the copies that head their lines. */
  #propose(waiting: Waiting, nowMs: number): void {
    if (this.#isDue(waiting, nowMs)) return this.#expire(waiting);
    const { write, lane, owner, sizeBytes } = waiting;
    const onEnd = this.#copies.isUnderWay(write) ? null : this.#count(waiting, nowMs);
    this.#remove(waiting);
    lane.release(owner, sizeBytes);
    const copies = this.#copies.onProposed(write);
    write.propose((isAbandoned) => {
      this.#copies.delete(write);
      onEnd?.(isAbandoned);
    });
    for (const copy of copies) {
      const other = this.#waiting.get(copy);
      if (other !== undefined && other.line.writes[0] === other) this.#propose(other, nowMs);
    }
  }

  /** Counts a write as under way, and returns the function to call at its end. */
  #count({ lane, cost }: Waiting, startMs: number): OnEnd {
    const { clock } = this.#options.host;
    const { underWay } = lane;
    if (lane === this.#renewals && underWay.cost === 0) this.#renewedAtMs = startMs;
    underWay.cost += cost;
    return (isAbandoned) => {
      if (lane === this.#small) {
        this.#smallWriteMs = clock.nowMs() - startMs;
        return this.#onSmallEnd(isAbandoned);
      }
      underWay.cost -= cost;
      if (lane === this.#renewals) this.#renewedAtMs = clock.nowMs();
      // A costly write may end between two turns.
      else this.advance();
    };
  }

  /** Clients with short timeouts would fill the log if their writes made room as soon as they fail. */
  readonly #onSmallEnd: OnEnd = (isAbandoned = false) => {
    if (isAbandoned) this.#abandonedUntilMs.push(this.#options.host.clock.nowMs() + ABANDONED_MS);
    else this.#small.underWay.cost--;
  };

  /** Whether the time of a write is over. For a small one it is once its result would come too late. */
  #isDue({ write: { deadlineMs }, lane, sinceMs }: Waiting, nowMs: number): boolean {
    const neededMs = lane === this.#small ? 1.5 * this.#smallWriteMs : 0;
    return nowMs + Math.min(neededMs, (deadlineMs - sinceMs) / 4) >= deadlineMs;
  }

  #sweep(nowMs: number): void {
    this.#sweptAtMs = nowMs;
    for (const waiting of this.#waiting.values()) {
      if (this.#isDue(waiting, nowMs)) this.#expire(waiting);
    }
    for (const lane of [this.#renewals, this.#small, this.#costly]) lane.dropEmptyLines();
  }

  #expire(waiting: Waiting): void {
    this.#drop(waiting, this.#options.replica.leaderId === null ? NO_LEADER : OVERLOADED);
  }

  /** Removes a write that will not be proposed. */
  #drop(waiting: Waiting, failure: ApiError): void {
    this.#remove(waiting);
    this.#copies.delete(waiting.write);
    // The client of a renewal must learn soon that it has to try again.
    if (waiting.lane === this.#renewals) this.#expired.unshift({ waiting, failure });
    else this.#expired.push({ waiting, failure });
  }

  /** Thousands of writes may time out together, and a failure costs almost as much as a result. */
  readonly #rejectInSlices = (): void => {
    this.#isRejecting = true;
    this.#reject(REJECTIONS_IN_A_SLICE);
    this.#isRejecting = this.#expired.length > 0;
    if (this.#isRejecting) this.#options.host.scheduler.defer(this.#rejectInSlices);
  };

  #reject(count: number): void {
    for (const { waiting, failure } of this.#expired.splice(0, count)) {
      waiting.lane.release(waiting.owner, waiting.sizeBytes);
      waiting.write.reject(failure);
    }
  }

  #remove(waiting: Waiting): void {
    const { write, lane, line: { writes } } = waiting;
    this.#waiting.delete(write);
    writes.splice(writes.indexOf(waiting), 1);
    if (writes.length === 0) this.#linesOf(write, lane).delete(senderOf(write));
  }
}

/** Returns the connection of a write. Without one, the write has a line to itself. */
function senderOf(write: QueuedWrite): object {
  return write.client ?? write.connection ?? write;
}

/** A node proposes no further costly write while those without a result cost this much. */
export const PROPOSED_COST_MAX = 2_048;
/** A write that times out sooner than this counts as under way for this much longer. */
export const ABANDONED_MS = 1_000;
/** The cost of an entry and its response, whatever it writes. */
const ENTRY_COST = 16;
const CHEAP_COST_MAX = 10;
const CHEAP_BYTES_MAX = 262_144;
/** The size of the waiting writes of one lane. */
const BYTES_MAX = 67_108_864;
/** A small write counts with this size, for the memory of its request. */
const WAITING_BYTES_MIN = 1_024;
/** The pause between two searches of the whole queue for writes whose time is over. */
const SWEEP_MS = 100;
const REJECTIONS_IN_A_SLICE = 8;
/** The longest time for which renewals wait while none of those under way ends. */
const RENEWAL_WAIT_MS_MAX = 250;

// A stack trace for each of thousands of failures would cost more than the rest of their work.
const OVERLOADED = new ApiError("overloaded");
const NO_LEADER = new ApiError("no_leader");
