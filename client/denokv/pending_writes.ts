// Finds the unfinished writes of a handle that a read must wait for.
//
// A write is indexed only once a read begins while it is pending. So neither an import nor a program
// that awaits each call pays for the index, and no read looks at all pending writes.

import { type Mutation, MUTATION_TYPE, type ReadRange } from "@raftkv/core/kv-connect";
import { pcg32 } from "@raftkv/core/random";
import { RangeIndex } from "@raftkv/core/range-index";
import { type Bounds, rangeUnderPrefix } from "./key_range.ts";

interface PendingWrite {
  readonly ranges: readonly Bounds[];
  /** Resolves when the write has ended in any way. */
  readonly ended: Promise<void>;
}

/** The pending writes of one key, or of the keys below one prefix. */
interface WrittenRange {
  /** Resolves when all of them have ended. */
  ended: Promise<void>;
}

/** The writes of one database handle that have begun and not ended, by their keys. */
export class PendingWrites {
  readonly #unindexed = new Set<PendingWrite>();
  /** The indexed ranges by their `end`, which differs between a key and the keys below it. */
  readonly #ranges = new Map<string, WrittenRange>();
  readonly #index = new RangeIndex<WrittenRange>(pcg32(1));

  /** Adds a write until `response` is settled. */
  add(mutations: readonly Mutation[], response: Promise<unknown>): void {
    const forget = () => void this.#unindexed.delete(write);
    const write = { ranges: mutations.map(writtenRangeOf), ended: response.then(forget, forget) };
    this.#unindexed.add(write);
  }

  /** Returns a promise for the end of the pending writes in these ranges; undefined if there are none. */
  endOfWritesIn(ranges: readonly ReadRange[]): Promise<unknown> | undefined {
    for (const { ranges, ended } of this.#unindexed) {
      for (const range of ranges) this.#indexRange(range, ended);
    }
    if (this.#unindexed.size > 0) this.#unindexed.clear();
    if (this.#index.size === 0) return undefined;
    const written = ranges.flatMap(({ start = "", end = "" }) =>
      this.#index.overlapping({ start, end })
    );
    return written.length === 0
      ? undefined
      : Promise.all(new Set(written.map(({ ended }) => ended)));
  }

  #indexRange(range: Bounds, writeEnded: Promise<void>): void {
    const earlier = this.#ranges.get(range.end);
    const ended = earlier?.ended.then(() => writeEnded) ?? writeEnded;
    const written = Object.assign(earlier ?? {}, { ended });
    this.#ranges.set(range.end, written);
    this.#index.add(written, range);
    void ended.then(() => {
      if (written.ended !== ended) return;
      this.#ranges.delete(range.end);
      this.#index.delete(written);
    });
  }
}

function writtenRangeOf({ mutationType, key = "" }: Mutation): Bounds {
  const isBelowKey = mutationType === MUTATION_TYPE.deletePrefix ||
    mutationType === MUTATION_TYPE.setVersionstampedKey;
  return isBelowKey ? rangeUnderPrefix(key) : { start: key, end: `${key}\0` };
}
