// Finds the unfinished calls of a handle that another call must wait for, such as the writes before a read.
//
// A call is indexed only once another looks for it. So neither an import nor a program that awaits each
// call pays for the index, and no read looks at all pending writes.

import { KvError, type Timers } from "@raftkv/client";
import type { ReadRange } from "@raftkv/core/kv-connect";
import { pcg32 } from "@raftkv/core/random";
import { RangeIndex } from "@raftkv/core/range-index";
import type { Bounds } from "./key_range.ts";

interface PendingCall {
  readonly ranges: readonly Bounds[];
  /** Resolves when the call has ended in any way: to the time, or to -Infinity if it has timed out. */
  readonly ended: Promise<number>;
}

/** The pending calls of one key, or of the keys below one prefix. */
interface PendingRange {
  /** Resolves when all of them have ended, to the latest of their times. */
  ended: Promise<number>;
}

/** The calls of one database handle that have begun and not ended, by their keys. */
export class PendingRanges {
  readonly #unindexed = new Set<PendingCall>();
  /** The indexed ranges by their `end`, which differs between a key and the keys below it. */
  readonly #ranges = new Map<string, PendingRange>();
  readonly #index = new RangeIndex<PendingRange>(pcg32(1));
  readonly #timers: Timers;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Adds a call until `response` is settled. */
  add(ranges: readonly Bounds[], response: Promise<unknown>): void {
    const end = (result: unknown): number => {
      this.#unindexed.delete(call);
      return result instanceof KvError && result.code === "timeout"
        ? -Infinity
        : this.#timers.nowMs();
    };
    const call = { ranges, ended: response.then(end, end) };
    this.#unindexed.add(call);
  }

  /**
   * Returns a promise for the end of the pending calls in these ranges, with the time of their last
   * response; undefined if there are none.
   */
  endOfCallsIn(ranges: readonly ReadRange[]): Promise<number> | undefined {
    for (const { ranges, ended } of this.#unindexed) {
      for (const range of ranges) this.#indexRange(range, ended);
    }
    if (this.#unindexed.size > 0) this.#unindexed.clear();
    if (this.#index.size === 0) return undefined;
    const found = ranges.flatMap(({ start = "", end = "" }) =>
      this.#index.overlapping({ start, end })
    );
    return found.length === 0 ? undefined : latestOf(new Set(found.map(({ ended }) => ended)));
  }

  #indexRange(range: Bounds, callEnded: Promise<number>): void {
    const earlier = this.#ranges.get(range.end);
    const ended = earlier ? latestOf([earlier.ended, callEnded]) : callEnded;
    const found = Object.assign(earlier ?? {}, { ended });
    this.#ranges.set(range.end, found);
    this.#index.add(found, range);
    void ended.then(() => {
      if (found.ended !== ended) return;
      this.#ranges.delete(range.end);
      this.#index.delete(found);
    });
  }
}

async function latestOf(times: Iterable<Promise<number>>): Promise<number> {
  return (await Promise.all(times)).reduce((one, other) => Math.max(one, other));
}
