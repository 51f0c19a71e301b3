// Reads a recovered log one entry at a time. `DurableState.entries` is an array with an object of about
// 240 bytes for each entry, so file storage builds it only for a program that asks. A node never does.

import type { StoredEntry } from "./entry.ts";
import type { DurableState } from "./persist.ts";

/** The entries of a log by their position, from 0 on. */
export interface EntrySource {
  /** The number of entries. */
  readonly length: number;
  /** Returns the entry at a position, or undefined. */
  get(position: number): StoredEntry | undefined;
}

/** Kept beside the states, since programs compare and copy those as plain data. */
const SOURCES = new WeakMap<DurableState, EntrySource>();

/** Returns a state whose `entries` are read from `source` on first use. */
export function withLazyEntries(
  fields: Omit<DurableState, "entries">,
  source: EntrySource,
): DurableState {
  let entries: readonly StoredEntry[] | undefined;
  const state: DurableState = {
    ...fields,
    get entries() {
      return entries ??= [...recoveredEntries(state)];
    },
  };
  SOURCES.set(state, source);
  return state;
}

/** Returns the number of entries in a recovered log. */
export function recoveredCount(state: DurableState): number {
  return sourceOf(state).length;
}

/** Yields the entries of a recovered log whose index is greater than `afterIndex`. */
export function* recoveredEntries(state: DurableState, afterIndex = 0): Generator<StoredEntry> {
  const source = sourceOf(state);
  const firstIndex = source.get(0)?.index ?? 0;
  for (let at = Math.max(0, afterIndex + 1 - firstIndex); at < source.length; at++) {
    yield source.get(at)!;
  }
}

function sourceOf(state: DurableState): EntrySource {
  return SOURCES.get(state) ?? { length: state.entries.length, get: (at) => state.entries[at] };
}
