// Sorts the records of a range in steps: a stable merge sort that keeps only the first ones.

import { compareBytes } from "../apply/compare.ts";
import type { KvRecord } from "../records/record.ts";
import { WORK_UNIT_BYTES } from "./limits.ts";
import { PAGE_KEYS, type Steps } from "./pages.ts";
import type { EtcdRange } from "./txn.ts";

/** The work of one comparison while sorting, as a fraction of the visit of one key. */
const WORK_UNITS_PER_COMPARISON = 1 / 16;

const FIELDS_BY_SORT_TARGET = {
  version: "version",
  create: "createRevision",
  mod: "modRevision",
} as const;

/** Compares the whole values of two records, if the parts that they carry are equal. */
export type ValueTieBreaker = (a: KvRecord, b: KvRecord) => Steps<number>;

/**
 * A sorted run of the merge sort. `weight` is the number of records that went into it, including
 * those dropped by the limit.
 */
interface MergeSortRun {
  readonly records: KvRecord[];
  readonly weight: number;
}

/**
 * Sorts records incrementally by version, revision or value, and keeps only the first `limit` of
 * them.
 */
export class SortedRecords {
  readonly #field: keyof typeof FIELDS_BY_SORT_TARGET | "value";
  readonly #sign: number;
  readonly #limit: number;
  readonly #breakTie: ValueTieBreaker | undefined;
  /** The sorted runs that are not merged yet, largest first. */
  readonly #runs: MergeSortRun[] = [];
  #work = 0;

  constructor(
    target: Exclude<EtcdRange["sortTarget"], "key">,
    { descending, limit, breakTie }: {
      readonly descending: boolean;
      readonly limit: number;
      readonly breakTie?: ValueTieBreaker | undefined;
    },
  ) {
    this.#field = target;
    this.#sign = descending ? -1 : 1;
    this.#limit = limit;
    this.#breakTie = target === "value" ? breakTie : undefined;
  }

  /** Adds records. The sort is stable: equal records stay in the order in which they were added. */
  *add(records: readonly KvRecord[]): Steps<void> {
    const runs = this.#runs;
    for (const record of records) {
      runs.push({ records: [record], weight: 1 });
      while (runs.at(-2)?.weight === runs.at(-1)!.weight) yield* this.#mergeLast();
    }
  }

  /** Returns the records in order. */
  *finish(): Steps<KvRecord[]> {
    while (this.#runs.length > 1) yield* this.#mergeLast();
    yield this.#work;
    return this.#runs[0]?.records ?? [];
  }

  *#mergeLast(): Steps<void> {
    const later = this.#runs.pop()!;
    const earlier = this.#runs.pop()!;
    const size = Math.min(this.#limit, earlier.records.length + later.records.length);
    const records: KvRecord[] = [];
    for (let left = 0, right = 0; records.length < size;) {
      const a = earlier.records[left];
      const b = later.records[right];
      let order = b === undefined ? -1 : a === undefined ? 1 : this.#compare(a, b);
      if (order === 0 && this.#breakTie) order = this.#sign * (yield* this.#breakTie(a!, b!));
      records.push(order <= 0 ? earlier.records[left++]! : later.records[right++]!);
      if (this.#work < PAGE_KEYS) continue;
      yield this.#work;
      this.#work = 0;
    }
    this.#runs.push({ records, weight: earlier.weight + later.weight });
  }

  #compare(a: KvRecord, b: KvRecord): number {
    this.#work += WORK_UNITS_PER_COMPARISON;
    if (this.#field !== "value") {
      const field = FIELDS_BY_SORT_TARGET[this.#field];
      return this.#sign * (a[field] - b[field]);
    }
    this.#work += Math.min(a.value.length, b.value.length) / WORK_UNIT_BYTES;
    return this.#sign * compareBytes(a.value, b.value);
  }
}
