// Types, batches, snapshots and entries for the contract tests.

import { crc32 } from "node:zlib";
import type { Storage } from "@raftkv/core";
import {
  type BatchId,
  type Configuration,
  configurationOf,
  type Entry,
  type HardState,
  type LogIndex,
  type LogPosition,
  type NodeId,
  type PersistBatch,
  type SnapshotMeta,
  type SnapshotPoint,
  type Term,
} from "@raftkv/core/raft";

/**
 * A storage location, such as a directory, in which a contract test opens, crashes and reopens a
 * store. At most one store is open in it at a time.
 */
export interface StorePlace {
  /** Opens a store on whatever the location currently holds. */
  open(): Promise<Storage>;
  /** Crashes the open store. */
  crash(): Promise<void>;
  /** Deletes the location and its content. No store is open then, unless the test has failed. */
  dispose(): Promise<void>;
}

/** A contract test. */
export interface StoreCase {
  /** The behaviour that the test checks, as a sentence for its title. */
  readonly rule: string;
  /** Runs the test. */
  readonly run: (place: StorePlace) => Promise<void>;
}

/** Returns a position in the log. */
export function positionOf(index: number, term: number): LogPosition {
  return { index: index as LogIndex, term: term as Term };
}

/** Returns a term and a vote. */
export function hardStateOf(term: number, votedFor: string | null = null): HardState {
  return { term: term as Term, votedFor: votedFor as NodeId | null };
}

/** Returns an entry whose payload names index and term. */
export function entryOf(index: number, term: number): Entry {
  const payload = new TextEncoder().encode(`entry ${index} of term ${term}`);
  return { ...positionOf(index, term), kind: "command", timeMs: 1_000 + index, payload };
}

/** Returns the entries from `first` to `last`, all of one term. */
export function entriesOf(term: number, { first, last }: { first: number; last: number }): Entry[] {
  return Array.from({ length: last - first + 1 }, (_, i) => entryOf(first + i, term));
}

/** Returns a batch of entries, with or without a hard state. */
export function batchOf(
  entries: readonly Entry[],
  hardState: HardState | null = null,
): PersistBatch {
  return { ticket: 0 as BatchId, hardState, entries, repairs: [] };
}

/** Returns the position of a snapshot, with three members. */
export function snapshotPointOf(index: number, term: number): SnapshotPoint {
  return { last: positionOf(index, term), configuration: THREE_VOTER_CONFIGURATION };
}

/**
 * Returns a fake state for a snapshot at `index`: a few thousand bytes that differ for each index.
 */
export function fakeSnapshotBytes(index: number): Uint8Array {
  return Uint8Array.from({ length: 5_000 + index }, (_, i) => (i * 31 + index * 17) % 251);
}

/** Cuts bytes into slices. */
export function* slicesOf(bytes: Uint8Array, sliceBytes = 1_000): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += sliceBytes) yield bytes.subarray(at, at + sliceBytes);
}

/** Sends a whole snapshot like a leader, without installing it. */
export async function stageWholeSnapshot(
  store: Storage,
  { meta, state }: { readonly meta: SnapshotMeta; readonly state: Uint8Array },
): Promise<void> {
  let offsetBytes = 0;
  do {
    const data = state.subarray(offsetBytes, offsetBytes + 2_000);
    offsetBytes = await store.stageSnapshot({ meta, offsetBytes, data });
  } while (offsetBytes < state.length);
}

const THREE_VOTER_CONFIGURATION: Configuration = configurationOf(
  ["n1", "n2", "n3"].map((id) => ({ id: id as NodeId, url: `http://${id}:8001` })),
);

/**
 * Returns the file with another format version and a matching checksum, as a later release would
 * write it.
 */
export function withFormatVersion(version: number, file: Uint8Array): Uint8Array {
  const later = file.slice();
  const view = new DataView(later.buffer);
  view.setUint32(8, version, true);
  const checksumAt = view.getUint32(12, true) - 4;
  view.setUint32(checksumAt, crc32(later.subarray(0, checksumAt)), true);
  return later;
}
