// Finds the next revision that has changed a range. The first watch that reads a span of revisions
// sorts its changes by key, and all others search that index. So watches that resume together share
// one pass over the history.

import { type EventHistory, type Key, type KeyRange, partitionPoint } from "@raftkv/core/kv";
import { countKeysBefore } from "@raftkv/core/range-index";
import { WORK_UNITS_PER_STEP } from "../../steps.ts";

/** The changes of a run of consecutive revisions, sorted by key. */
interface SortedChangesOfSpan {
  readonly first: number;
  /** The first revision after the span. */
  readonly end: number;
  /** The key of each change, in order. */
  readonly keys: readonly Key[];
  /** The revision of each change. */
  readonly revisions: readonly number[];
}

/** The result of `ChangeIndex.skip`: where the watch goes on, and how much work the search took. */
interface NextRevisionSearchResult {
  /** No revision before this one has changed the range. */
  readonly next: number;
  readonly work: number;
}

/**
 * An index of the changed keys in the spans of revisions that watches have read lately. The quota
 * already counts these keys as part of the history.
 */
export class ChangeIndex {
  readonly #history: Pick<EventHistory, "keysAt">;
  /** The indexed spans, in the order of their revisions. They do not overlap. */
  #spans: SortedChangesOfSpan[] = [];

  constructor(history: Pick<EventHistory, "keysAt">) {
    this.#history = history;
  }

  /**
   * Skips revisions that have not changed a range, from `from` to at most `through`. It searches one span,
   * and may skip none.
   */
  skip(
    range: KeyRange,
    { from, through }: { readonly from: number; readonly through: number },
  ): NextRevisionSearchResult {
    if (through - from < REVISIONS_TO_USE_INDEX_MIN) return { next: from, work: 0 };
    const at = partitionPoint(this.#spans, ({ end }) => end <= from);
    let span = this.#spans[at];
    let work = SEARCH_WORK_UNITS;
    if (span === undefined || span.first > from) {
      span = this.#read(from, Math.min(span?.first ?? Infinity, through + 1));
      if (span.end > from) this.#spans.splice(at, 0, span);
      work += span.keys.length + span.end - from;
    }
    let next = Math.min(span.end, through + 1);
    const { keys, revisions } = span;
    const to = countKeysBefore(keys, range.end);
    for (let change = countKeysBefore(keys, range.start); change < to; change++) {
      if (revisions[change]! >= from) next = Math.min(next, revisions[change]!);
    }
    return { next, work };
  }

  /** Frees the spans. */
  clear(): void {
    this.#spans = [];
  }

  /**
   * Builds a span from revision `first` on, with at most `WORK_UNITS_PER_STEP` revisions and changes. A
   * revision with more changes is in no span, since its own keys are already sorted.
   */
  #read(first: number, endMax: number): SortedChangesOfSpan {
    const changes: { key: Key; revision: number }[] = [];
    let revision = first;
    for (; revision < Math.min(endMax, first + WORK_UNITS_PER_STEP); revision++) {
      const keys = this.#history.keysAt(revision);
      if (keys === null || changes.length + keys.length > WORK_UNITS_PER_STEP) break;
      for (const key of keys) changes.push({ key, revision });
    }
    changes.sort((a, b) => a.key < b.key ? -1 : a.key > b.key ? 1 : 0);
    const keys = changes.map(({ key }) => key);
    return { first, end: revision, keys, revisions: changes.map(({ revision }) => revision) };
  }
}

/** A watch with fewer revisions than this to read visits each of them instead of using the index. */
const REVISIONS_TO_USE_INDEX_MIN = 16;
const SEARCH_WORK_UNITS = 4;
