// Moves durable entries out of memory, and has storage read them back for whoever still needs them:
// the state machine, a lagging follower, or a peer that repairs its log. Nothing waits for a read. The
// reader asks again in each step, and goes on once its entries are there.
//
// A read races with truncations and compactions. So an entry counts only if the log has its index and
// term at the time of its use, which makes it the log's own entry (§5.3, Log Matching).
//
// An entry may turn out corrupt. If it is applied, the state machine has its effect, and a snapshot
// replaces it. Otherwise the node repairs it like one that it finds corrupt at its start.

import { type Entry, isCorrupt, type StoredEntry } from "../entry.ts";
import { indexAfter, indexMax, indexMin, type LogIndex } from "../ids.ts";
import { becomeFollower, stepDown } from "../roles.ts";
import { snapshotIndexOf } from "../snapshot/snapshot_demand.ts";
import type { NodeState } from "../state.ts";
import { APPLYING_READER, type EntryRead, type EntryReader, readerKeyOf } from "./entry_reads.ts";

/** The most entries in one read, which limits the memory of their objects. */
const ENTRIES_PER_READ_MAX = 8_192;

const NO_ENTRIES: readonly Entry[] = [];

/** Drops from memory the durable entries above the budget, and the reads that nobody needs. */
export function unloadEntries(state: NodeState<unknown>): void {
  const { log, durability, role, entryReads: { byReader } } = state;
  // A leader limits its uncommitted entries by their size in memory.
  const last = role.kind === "leader" ? state.commitIndex : log.lastIndex;
  const through = indexMin(durability.index, last);
  log.unload({ through, applied: state.applyingIndex, bytesMax: state.logMemoryBytes });
  for (const [key, read] of byReader) {
    if (read.pendingIndex !== null || state.nowMs < read.notBeforeMs) continue;
    const isNeeded = nextIndexOfReader(state, read.reader) <= (read.entries.at(-1)?.index ?? 0);
    if (!isNeeded) byReader.delete(key);
  }
}

/** Returns the next entry that a reader needs; infinity if it keeps none for later. */
function nextIndexOfReader(
  { role, applyingIndex }: NodeState<unknown>,
  { purpose, peer }: EntryReader,
): number {
  if (purpose === "apply") return applyingIndex + 1;
  const progress = purpose === "append" && role.kind === "leader" ? role.progress.get(peer) : null;
  return progress?.state.kind === "replicate" ? progress.nextIndex : Infinity;
}

/** Returns the next entry to apply. If it must be read first, asks for it and returns undefined. */
export function nextEntryToApply(state: NodeState<unknown>): Entry | undefined {
  const index = indexAfter(state.applyingIndex);
  return state.log.entryInMemory(index) ??
    entriesReadBack(state, APPLYING_READER, { first: index, countMax: 1 })[0];
}

/**
 * Returns entries from `first` on, which has left memory, if storage has read them for this reader.
 * Otherwise asks for them, and returns none.
 */
export function entriesReadBack(
  state: NodeState<unknown>,
  reader: EntryReader,
  { first, countMax = Infinity }: { readonly first: LogIndex; readonly countMax?: number },
): readonly Entry[] {
  const held = state.entryReads.byReader.get(readerKeyOf(reader))?.entries ?? NO_ENTRIES;
  const at = first - (held[0]?.index ?? Infinity);
  const entries = at < 0 ? NO_ENTRIES : held.slice(at, at + countMax);
  if (entries.length > 0 && state.log.matches(entries.at(-1)!)) return entries;
  requestEntries(state, reader, { first, last: state.log.unloadedIndex });
  return NO_ENTRIES;
}

/** Asks storage for entries that have left memory, unless the reader must wait. */
export function requestEntries(
  state: NodeState<unknown>,
  reader: EntryReader,
  { first, last }: { readonly first: LogIndex; readonly last: LogIndex },
): void {
  const { byReader } = state.entryReads;
  const key = readerKeyOf(reader);
  const read = byReader.get(key);
  if (read !== undefined && (read.pendingIndex !== null || state.nowMs < read.notBeforeMs)) return;
  byReader.set(key, { reader, pendingIndex: first, notBeforeMs: -Infinity, entries: NO_ENTRIES });
  state.outbox.tasks.push({
    kind: "read_entries",
    reader,
    first,
    last: indexMin(last, indexAfter(first, ENTRIES_PER_READ_MAX - 1)),
    bytesMax: Math.ceil(state.logMemoryBytes / 2),
  });
}

/** Reads a corrupt entry again, since a read may have failed for a reason that passes. */
export function recheckCorruptEntries(state: NodeState<unknown>): void {
  const { log } = state;
  if (log.intactIndex >= log.unloadedIndex || state.installing !== null) return;
  const last = indexMin(log.corrupt.at(-1)!.index, log.unloadedIndex);
  requestEntries(state, { purpose: "recheck" }, { first: indexAfter(log.intactIndex), last });
}

/** Takes the result of a `read_entries` task, and returns the intact entries of this log in it. */
export function onEntriesRead(
  state: NodeState<unknown>,
  reader: EntryReader,
  stored: readonly StoredEntry[],
): readonly Entry[] {
  const { log } = state;
  const read = state.entryReads.byReader.get(readerKeyOf(reader)) as EntryRead;
  const first = read.pendingIndex!;
  const current = stored.filter((entry) => entry.index > log.base.index && log.matches(entry));
  const intact = current.filter((entry): entry is Entry => !isCorrupt(entry));
  read.pendingIndex = null;
  read.entries = intact.filter(({ index }, at) => index === first + at);
  if (read.entries.length === 0) read.notBeforeMs = state.nowMs + state.timing.heartbeatMs;
  // Storage compacts the log by itself when the disk is full.
  if (stored.length === 0 && first <= snapshotIndexOf(state)) log.compact(first);
  const corrupt = current.filter(isCorrupt).map(({ index }) => index);
  if (corrupt.length > 0) onCorruptEntries(state, corrupt);
  return intact;
}

function onCorruptEntries(state: NodeState<unknown>, indexes: readonly LogIndex[]): void {
  const { log, entryReads, applyingIndex } = state;
  const applied = indexes.findLast((index) => index <= applyingIndex);
  if (applied !== undefined) {
    entryReads.corruptIndex = indexMax(entryReads.corruptIndex, applied);
    log.compact(indexMin(applied, snapshotIndexOf(state)));
  }
  // An entry that is in memory again was repaired or appended anew while it was being read.
  const lost = indexes.filter((index) => index > applyingIndex && !log.entryInMemory(index));
  if (lost.length === 0) return;
  log.markCorrupt(lost);
  state.durability.onCorrupt(lost);
  // A leader must be able to supply every committed entry.
  if (state.role.kind === "leader") stepDown(state, "corrupt_log");
  else if (state.role.kind !== "follower") becomeFollower(state, state.term, null);
}
