// Reads a recovered log one entry at a time. `DurableState.entries` is an array with an object of about
// 240 bytes for each entry, so file storage builds it only for a program that asks. A node never does.

import { invariant } from "../../assert.ts";
import type { StoredEntry } from "../entry.ts";
import type { DurableState } from "../persist.ts";

/** The entries of a log by their position, from 0 on. */
interface EntrySource {
  /** The number of entries. */
  readonly length: number;
  /** Returns the entry at a position, or undefined. */
  get(position: number): StoredEntry | undefined;
}

/**
 * The source of each state's entries; null once it is released. It is no field of the state, since
 * programs compare and copy states as plain data.
 */
const ENTRY_SOURCES_BY_STATE = new WeakMap<DurableState, EntrySource | null>();

/** Returns a state whose `entries` are read from `source` on first use. */
export function withLazyEntries(
  fields: Omit<DurableState, "entries">,
  source: EntrySource,
): DurableState {
  let entries: readonly StoredEntry[] | undefined;
  const state: DurableState = {
    ...fields,
    get entries() {
      return entries ??= [...iterateRecoveredEntries(state)];
    },
  };
  ENTRY_SOURCES_BY_STATE.set(state, source);
  return state;
}

/**
 * Frees the memory of a recovered log, even if something still refers to the state. A closure can do
 * so unnoticed, since all closures of a function share its variables. The entries must not be read
 * afterwards.
 */
export function releaseEntries(state: DurableState): void {
  ENTRY_SOURCES_BY_STATE.set(state, null);
}

/** Returns the entries of a recovered log as an iterable that can be read more than once. */
export function iterableEntries(state: DurableState): Iterable<StoredEntry> {
  return { [Symbol.iterator]: () => iterateRecoveredEntries(state) };
}

/** Returns the number of entries in a recovered log. */
export function recoveredEntryCount(state: DurableState): number {
  return entrySourceOf(state).length;
}

/** Yields the entries of a recovered log whose index is greater than `afterIndex`. */
export function* iterateRecoveredEntries(
  state: DurableState,
  afterIndex = 0,
): Generator<StoredEntry> {
  const source = entrySourceOf(state);
  const firstIndex = source.get(0)?.index ?? 0;
  for (let at = Math.max(0, afterIndex + 1 - firstIndex); at < source.length; at++) {
    yield source.get(at)!;
  }
}

function entrySourceOf(state: DurableState): EntrySource {
  const source = ENTRY_SOURCES_BY_STATE.get(state);
  invariant(source !== null, "a recovered log is read before it is released");
  return source ?? { length: state.entries.length, get: (at) => state.entries[at] };
}
