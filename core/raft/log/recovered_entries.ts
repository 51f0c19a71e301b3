// Queries of a recovered log that need none of the entries that storage has left on disk.

import { type Entry, isCorrupt } from "../entry.ts";
import type { LogIndex, LogPosition } from "../ids.ts";
import type { DurableState } from "../persist.ts";

/** Returns the index of the last entry of a recovered log, or of its base. */
export function recoveredLastIndex({ base, older, entries }: DurableState): LogIndex {
  return (entries.at(-1) ?? older?.last ?? base).index;
}

/** Returns the intact configuration entries of a recovered log after `afterIndex`, in order. */
export function recoveredConfigurations({ older, entries }: DurableState, afterIndex = 0): Entry[] {
  return [...older?.configurations ?? [], ...entries]
    .filter((entry): entry is Entry => entry.kind === "configuration" && entry.index > afterIndex);
}

/** Returns the positions of the corrupt entries of a recovered log after `afterIndex`, in order. */
export function recoveredCorruptEntries(
  { older, entries }: DurableState,
  afterIndex = 0,
): LogPosition[] {
  return [...older?.corrupt ?? [], ...entries.filter(isCorrupt)]
    .filter(({ index }) => index > afterIndex);
}

/** Returns a state with which the queries above give the same results, but which holds no commands. */
export function withoutEntries(state: DurableState): DurableState {
  const { older, entries } = state;
  const last = entries.at(-1);
  if (last === undefined) return state;
  const starts = entries.filter(({ term }, at) =>
    term > (entries[at - 1] ?? older?.last ?? state.base).term
  ).map((entry) => ({
    index: entry.index,
    term: entry.term,
    timeMs: isCorrupt(entry) ? null : entry.timeMs,
  }));
  const outline = {
    last: { index: last.index, term: last.term },
    terms: [...older?.terms ?? [], ...starts],
    configurations: recoveredConfigurations(state)
      .map((entry) => ({ ...entry, payload: new Uint8Array(entry.payload) })),
    corrupt: recoveredCorruptEntries(state),
  };
  return { ...state, older: outline, entries: [] };
}
