/**
 * Storage in memory, for simulations and tests that need no disk.
 *
 * @module
 */

import { concatBytes } from "@raftkv/core/bytes";
import { createHash } from "node:crypto";
import { invariant, type Storage } from "@raftkv/core";
import {
  type DurableState,
  type EntryRange,
  firstEntriesWithin,
  type HardState,
  type LogIndex,
  type LogPosition,
  type PersistBatch,
  POSITION_ZERO,
  type SnapshotChunk,
  type SnapshotMeta,
  type SnapshotPoint,
  type StoredEntry,
  type Term,
  TERM_ZERO,
} from "@raftkv/core/raft";
import type { StateRestorer } from "@raftkv/core/replica";
import { LOAD_SLICE_BYTES } from "./snapshot/load_snapshot.ts";
import { isSameSnapshot } from "./snapshot/snapshot_receiver.ts";
import { yieldToEventLoop } from "./snapshot/snapshot_throttle.ts";
import { validateBatch } from "./validate_batch.ts";

export { type DiskOperation, MemoryVfs } from "./vfs/memory_vfs.ts";
export { yieldToEventLoop };

interface MemorySnapshot {
  readonly meta: SnapshotMeta;
  readonly state: Uint8Array;
}

/** The state that survives a crash. */
interface SimulatedDurableState {
  hardState: HardState;
  base: LogPosition;
  entries: StoredEntry[];
  /** Newest first. */
  snapshots: MemorySnapshot[];
}

/** A store in memory. Each call takes effect when it resolves. */
export class MemoryStore implements Storage {
  readonly #disk: SimulatedDurableState;
  readonly #pause: (() => Promise<void>) | undefined;
  #staged:
    | { readonly meta: SnapshotMeta; readonly chunks: Uint8Array[]; sizeBytes: number }
    | null = null;
  #recovered: DurableState | null;
  #isOpen = true;
  #savedBytes = 0;

  /**
   * Opens an empty store.
   *
   * @param options `pause` lets other work run between two slices of a snapshot.
   */
  constructor(options: { readonly pause?: () => Promise<void> } = {}) {
    this.#pause = options.pause;
    this.#disk = {
      hardState: { term: TERM_ZERO, votedFor: null },
      base: POSITION_ZERO,
      entries: [],
      snapshots: [],
    };
    this.#recovered = recoverStateFromDisk(this.#disk);
  }

  /** Simulates a power cut: closes this store, and returns a new one with only the durable state. */
  crash(): MemoryStore {
    this.#isOpen = false;
    const { base, entries } = recoverStateFromDisk(this.#disk);
    const successor = new MemoryStore();
    Object.assign(successor.#disk, this.#disk, { base, entries: [...entries] });
    successor.#recovered = recoverStateFromDisk(successor.#disk);
    return successor;
  }

  /**
   * The term, vote, snapshot and log that the store held at opening. Not readable after the first
   * `append` or `installSnapshot`.
   */
  get recovered(): DurableState {
    invariant(this.#recovered !== null, "the recovered state is read only before the first write");
    return this.#recovered;
  }

  /** Stores one batch. */
  async append(batch: PersistBatch): Promise<void> {
    await this.#crashPoint();
    const disk = this.#disk;
    const { base, hardState } = disk;
    const last = disk.entries.at(-1) ?? base;
    const termAt = (index: LogIndex) => termAtIndex(disk, index);
    validateBatch(batch, { base, last, hardState, termAt });
    this.#recovered = null;
    const first = batch.entries[0];
    if (first !== undefined) disk.entries.length = first.index - base.index - 1;
    for (const entry of batch.repairs) disk.entries[entry.index - base.index - 1] = entry;
    for (const entry of batch.entries) disk.entries.push(entry);
    if (batch.hardState !== null) disk.hardState = batch.hardState;
  }

  /** Reads stored entries. */
  async readEntries({ first, last, bytesMax }: EntryRange): Promise<readonly StoredEntry[]> {
    await this.#crashPoint();
    const { base, entries } = this.#disk;
    if (first <= base.index) return [];
    return firstEntriesWithin(entries.slice(first - base.index - 1, last - base.index), bytesMax);
  }

  /** The bytes that the running `saveSnapshot` has taken so far. */
  get savedBytes(): number {
    return this.#savedBytes;
  }

  /** Always false: a store in memory never runs out of space. */
  readonly isShortOfRoom = false;

  /** Always resolves to true, since a store in memory needs no reserved space. */
  async reclaimRoom(): Promise<boolean> {
    await this.#crashPoint();
    return true;
  }

  /** Removes entries up to `through` that the older of two snapshots covers. */
  async compact(through: LogIndex): Promise<void> {
    await this.#crashPoint();
    const disk = this.#disk;
    const limit = Math.min(through, disk.snapshots[1]?.meta.last.index ?? 0);
    const position = disk.entries[limit - disk.base.index - 1];
    if (position === undefined) return;
    disk.entries.splice(0, limit - disk.base.index);
    disk.base = { index: position.index, term: position.term };
  }

  /** Stores a snapshot of the state machine. */
  async saveSnapshot(
    point: SnapshotPoint,
    slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<SnapshotMeta> {
    const hash = createHash("sha256");
    const chunks: Uint8Array[] = [];
    try {
      for await (const slice of slices) {
        hash.update(slice);
        chunks.push(slice.slice());
        this.#savedBytes += slice.length;
        await this.#crashPoint(this.#pause);
      }
      await this.#crashPoint();
    } finally {
      this.#savedBytes = 0;
    }
    const state = concatBytes(chunks);
    const meta = { ...point, sizeBytes: state.length, digest: hash.digest("hex") };
    this.#storeSnapshot({ meta, state });
    return meta;
  }

  /** Reads a slice of a stored snapshot. */
  async readSnapshot(
    index: LogIndex,
    offsetBytes: number,
    maxBytes: number,
  ): Promise<Uint8Array | null> {
    await this.#crashPoint();
    const kept = this.#disk.snapshots.find(({ meta }) => meta.last.index === index);
    return kept?.state.slice(offsetBytes, offsetBytes + maxBytes) ?? null;
  }

  /** Stores one chunk of a snapshot that the leader sends. */
  async stageSnapshot({ meta, offsetBytes, data }: SnapshotChunk): Promise<number> {
    await this.#crashPoint();
    if (offsetBytes === 0) this.#staged = { meta, chunks: [], sizeBytes: 0 };
    const staged = this.#staged;
    if (staged === null || !isSameSnapshot(staged.meta, meta)) return 0;
    const knownBytes = staged.sizeBytes - offsetBytes;
    const fits = offsetBytes + data.length <= meta.sizeBytes;
    if (fits && knownBytes >= 0 && knownBytes < data.length) {
      staged.chunks.push(data.slice(knownBytes));
      staged.sizeBytes += data.length - knownBytes;
    }
    return staged.sizeBytes;
  }

  /** Verifies the received snapshot and installs it. */
  async installSnapshot(meta: SnapshotMeta, verifier?: StateRestorer): Promise<boolean> {
    await this.#crashPoint();
    this.#recovered = null;
    const staged = this.#staged;
    this.#staged = null;
    if (staged === null || !isSameSnapshot(staged.meta, meta)) return false;
    const state = concatBytes(staged.chunks);
    const hash = createHash("sha256");
    await this.#inSlices(state, (slice) => hash.update(slice));
    if (hash.digest("hex") !== meta.digest) return false;
    if (verifier !== undefined) {
      await this.#inSlices(state, (slice) => verifier.push(slice));
      verifier.finish();
    }
    const newest = this.#disk.snapshots[0]?.meta.last.index ?? 0;
    if (newest >= meta.last.index) return true;
    this.#storeSnapshot({ meta, state });
    const { base, entries } = recoverStateFromDisk(this.#disk);
    this.#disk.base = base;
    this.#disk.entries = [...entries];
    return true;
  }

  /** Closes the store. */
  async close(): Promise<void> {
    await this.#crashPoint();
    this.#isOpen = false;
  }

  async #inSlices(state: Uint8Array, take: (slice: Uint8Array) => void): Promise<void> {
    for (let at = 0; at < state.length; at += LOAD_SLICE_BYTES) {
      take(state.subarray(at, at + LOAD_SLICE_BYTES));
      await this.#crashPoint(this.#pause);
    }
  }

  #storeSnapshot(snapshot: MemorySnapshot): void {
    const { index } = snapshot.meta.last;
    const others = this.#disk.snapshots.filter(({ meta }) => meta.last.index !== index);
    const all = [...others, snapshot].sort((a, b) => b.meta.last.index - a.meta.last.index);
    this.#disk.snapshots = all.slice(0, KEPT_SNAPSHOT_COUNT);
  }

  /**
   * Yields, so that a test can crash the store between a call and its effect. Throws if the store
   * is closed by then.
   */
  async #crashPoint(pause?: () => Promise<void>): Promise<void> {
    await pause?.();
    if (!this.#isOpen) throw new Error("Cannot use the store: It is closed");
  }
}

const KEPT_SNAPSHOT_COUNT = 2;

/**
 * Returns the state for a restart. The newest snapshot replaces a log that does not hold its last
 * entry.
 */
function recoverStateFromDisk(disk: SimulatedDurableState): DurableState {
  const { hardState, base, entries, snapshots } = disk;
  const snapshot = snapshots[0]?.meta ?? null;
  if (snapshot === null) return { hardState, snapshot, base, entries: [...entries] };
  const { index, term } = snapshot.last;
  if (termAtIndex(disk, index) === term) {
    return { hardState, snapshot, base, entries: [...entries] };
  }
  return { hardState, snapshot, base: snapshot.last, entries: [] };
}

function termAtIndex({ base, entries }: SimulatedDurableState, index: LogIndex): Term | null {
  if (index === base.index) return base.term;
  return entries[index - base.index - 1]?.term ?? null;
}
