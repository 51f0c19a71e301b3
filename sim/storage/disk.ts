// The durable state of a simulated node, in memory: term, vote, log and snapshots. Other files call
// it the ledger. It knows nothing of time or of unsynced writes, and all of it survives a crash.
//
// With `ModelStorage`, this object is the node's only disk. With the production store, it is a
// second record of what should be durable, with which the files are compared at each start. The
// invariant checks read it in both cases.

import { concatBytes } from "@raftkv/core/bytes";
import type { Random } from "@raftkv/core";
import {
  type DurableState,
  type EntryRange,
  firstEntriesWithin,
  type HardState,
  type LogIndex,
  type LogPosition,
  type PersistBatch,
  type SnapshotChunk,
  type SnapshotMeta,
  type SnapshotPoint,
  type StoredEntry,
  type Term,
} from "@raftkv/core/raft";

interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  readonly bytes: Uint8Array;
}

const EMPTY_POSITION = { index: 0, term: 0 } as LogPosition;

/** The durable state of a simulated node. Every change to it counts as synced. */
export class SimulatedDisk {
  #hardState: HardState = { term: EMPTY_POSITION.term, votedFor: null };
  #base: LogPosition = EMPTY_POSITION;
  #entries: StoredEntry[] = [];
  #snapshots: StoredSnapshot[] = [];
  #staged: { meta: SnapshotMeta; bytes: Uint8Array[]; size: number } | null = null;
  /** The last index that the log reached before a rollback; 0 once the log has caught up again. */
  #heldIndex = 0;

  /** The durable term and vote. */
  get hardState(): HardState {
    return this.#hardState;
  }

  /**
   * The index of the last durable entry. If the log is empty, the last index that was compacted.
   */
  get lastIndex(): LogIndex {
    return (this.#base.index + this.#entries.length) as LogIndex;
  }

  /** The durable term at `index`; null if it is before `baseIndex` or after `lastIndex`. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries[index - this.#base.index - 1]?.term ?? null;
  }

  /** The index of the last entry that was removed by log compaction; 0 if there is none. */
  get baseIndex(): LogIndex {
    return this.#base.index;
  }

  /**
   * The last entry that the newest snapshot covers; 0 if there is none. With `FileStorage`, only
   * snapshots that were received from a peer count.
   */
  get snapshotIndex(): LogIndex {
    return this.#snapshots.at(-1)?.meta.last.index ?? EMPTY_POSITION.index;
  }

  /** Whether `index` is before `baseIndex`, so that not even its term is left. */
  isCompacted(index: LogIndex): boolean {
    return index < this.#base.index;
  }

  /** Whether the content of the entry at `index` was lost to disk corruption. */
  isLost(index: LogIndex): boolean {
    return this.#entries[index - this.#base.index - 1]?.kind === "lost";
  }

  /** The node's record on disk of the last entry that it applied, or null. */
  lastApplied: LogPosition | null = null;
  /**
   * The newest value of `lastApplied` that storage has reported as durable. At a start, the node
   * may find a newer value that was written but not yet synced. `ModelStorage` does not set it.
   */
  durableApplied: LogPosition | null = null;

  /** Whether disk corruption has destroyed every snapshot from which the log could be replayed. */
  isStateLost = false;

  /**
   * Whether the disk was rolled back to an older copy, and its log is still shorter than it was.
   */
  get isSetBack(): boolean {
    return this.lastIndex < this.#heldIndex;
  }

  /** Whether no entry or snapshot is missing because of disk corruption or a rollback. */
  get isWhole(): boolean {
    return !this.isStateLost && !this.isSetBack &&
      this.#entries.every(({ kind }) => kind !== "lost");
  }

  /**
   * Copies the durable state.
   *
   * @returns A function that rolls the disk back to the copy.
   */
  copy(): () => void {
    const hardState = this.#hardState;
    const base = this.#base;
    const entries = [...this.#entries];
    const snapshots = this.#snapshots;
    const { isStateLost, lastApplied, durableApplied } = this;
    return () => {
      this.#heldIndex = Math.max(this.#heldIndex, this.lastIndex);
      this.#hardState = hardState;
      this.#base = base;
      this.#entries = [...entries];
      this.#snapshots = snapshots;
      this.#staged = null;
      this.isStateLost = isStateLost;
      this.lastApplied = lastApplied;
      this.durableApplied = durableApplied;
    };
  }

  /** Returns the state that a restart finds. */
  recover(): DurableState {
    return {
      hardState: this.#hardState,
      snapshot: this.#snapshots.at(-1)?.meta ?? null,
      base: this.#base,
      entries: [...this.#entries],
    };
  }

  /** Replaces the contents with the state that a start has recovered from files. */
  load({ hardState, snapshot, base, entries }: DurableState): void {
    this.#hardState = hardState;
    this.#snapshots = snapshot === null ? [] : [{ meta: snapshot, bytes: new Uint8Array() }];
    this.#base = base;
    this.#entries = [...entries];
  }

  /**
   * Restores entries that this record had compacted, but that the store found in its files at a
   * start. The production store deletes only whole segments, so its log can begin earlier than this
   * one.
   */
  regain({ base, entries }: DurableState): void {
    if (base.index >= this.#base.index) return;
    this.#entries.unshift(...entries.slice(0, this.#base.index - base.index));
    this.#base = base;
  }

  /**
   * Corrupts the entry at `index`: its content is lost, but its term stays known. Throws a
   * `RangeError` if the log has no such entry.
   */
  lose(index: LogIndex): void {
    const entry = this.#entries[index - this.#base.index - 1];
    if (entry === undefined) throw new RangeError(`Cannot lose entry ${index}: It is not there`);
    const { term } = entry;
    this.#entries[index - this.#base.index - 1] = { kind: "lost", index, term };
  }

  /** Destroys all snapshots, so that the state up to the start of the log is lost. */
  loseSnapshots(): void {
    if (this.#base.index === 0) throw new RangeError("Cannot lose the state: The log begins at 0");
    this.#snapshots = [];
    this.isStateLost = true;
  }

  /** Puts back an entry that was lost to corruption. Does nothing if the entry is not lost. */
  restore(entry: StoredEntry): void {
    if (this.isLost(entry.index)) this.#entries[entry.index - this.#base.index - 1] = entry;
  }

  /** Whether the entry at `index` is neither compacted away nor beyond the end. */
  #holds(index: LogIndex): boolean {
    return index > this.#base.index && index <= this.lastIndex;
  }

  /** Returns the index of a random entry of the log; null if the log is empty. */
  anyIndex(random: Random): LogIndex | null {
    if (this.#entries.length === 0) return null;
    return (this.#base.index + 1 + Math.floor(random() * this.#entries.length)) as LogIndex;
  }

  /**
   * Records a batch that has become durable. Its entries replace the log from their first index on.
   */
  append(batch: PersistBatch): void {
    if (batch.hardState !== null) this.#hardState = batch.hardState;
    for (const entry of batch.repairs) {
      if (this.#holds(entry.index)) this.#entries[entry.index - this.#base.index - 1] = entry;
    }
    const first = batch.entries[0];
    if (first === undefined) return;
    this.#entries.length = first.index - this.#base.index - 1;
    this.#entries.push(...batch.entries);
    if (!this.isSetBack) this.#heldIndex = 0;
  }

  /** Returns stored entries, as `Storage.readEntries` does. */
  readEntries({ first, last, bytesMax }: EntryRange): StoredEntry[] {
    const { index } = this.#base;
    if (first <= index) return [];
    return firstEntriesWithin(this.#entries.slice(first - index - 1, last - index), bytesMax);
  }

  /** Deletes entries up to `through`. */
  compact(through: LogIndex): void {
    const last = this.#entries[through - this.#base.index - 1];
    if (last === undefined) return;
    this.#entries = this.#entries.slice(through - this.#base.index);
    this.#base = { index: last.index, term: last.term };
  }

  /** Saves a snapshot of the node's own state machine. The disk keeps the two newest snapshots. */
  saveSnapshot(
    point: SnapshotPoint,
    slices: Iterable<Uint8Array>,
  ): SnapshotMeta {
    const bytes = concatBytes([...slices]);
    const meta = { ...point, sizeBytes: bytes.length, digest: digestOf(bytes) };
    this.#keep({ meta, bytes });
    return meta;
  }

  /**
   * Returns up to `bytesMax` bytes from `offset` of the snapshot whose last entry is `index`.
   * Returns null if the disk no longer has that snapshot.
   */
  readSnapshot(
    index: LogIndex,
    offset: number,
    bytesMax: number,
  ): Uint8Array | null {
    const found = this.#snapshots.find(({ meta }) => meta.last.index === index);
    return found?.bytes.subarray(offset, offset + bytesMax) ?? null;
  }

  /**
   * Stores a chunk of an incoming snapshot if it is the first or the next one. Returns the offset
   * of the chunk that the sender should send next.
   */
  stageSnapshot({ meta, offsetBytes, data }: SnapshotChunk): number {
    const isSame = this.#staged?.meta.digest === meta.digest &&
      this.#staged.meta.last.index === meta.last.index;
    if (offsetBytes === 0) this.#staged = { meta, bytes: [], size: 0 };
    if (this.#staged === null || (offsetBytes > 0 && !isSame)) return 0;
    if (offsetBytes === this.#staged.size) {
      this.#staged.bytes.push(data);
      this.#staged.size += data.length;
    }
    return this.#staged.size;
  }

  /** Installs the received snapshot. Returns false, and discards it, if its digest is wrong. */
  installSnapshot(meta: SnapshotMeta): boolean {
    const bytes = concatBytes(this.#staged?.bytes ?? []);
    this.#staged = null;
    if (digestOf(bytes) !== meta.digest) return false;
    this.#install({ meta, bytes });
    return true;
  }

  /**
   * Records the installation of a snapshot whose bytes are in the files of the production store.
   */
  adopt(meta: SnapshotMeta): void {
    this.#install({ meta, bytes: new Uint8Array() });
  }

  #install(snapshot: StoredSnapshot): void {
    const { last } = snapshot.meta;
    // The log may have been compacted past the snapshot while it was being received.
    if (last.index >= this.#base.index) {
      const held = this.#entries[last.index - this.#base.index - 1];
      const keeps = last.index === this.#base.index || held?.term === last.term;
      this.#entries = keeps ? this.#entries.slice(last.index - this.#base.index) : [];
      this.#base = last;
    }
    this.#keep(snapshot);
  }

  /**
   * Keeps the two snapshots with the highest indexes. The order of arrival can differ, because a
   * node may finish saving its own snapshot after it has installed a later one.
   */
  #keep(snapshot: StoredSnapshot): void {
    this.isStateLost = false;
    if (!this.isSetBack) this.#heldIndex = 0;
    this.#snapshots = [...this.#snapshots, snapshot]
      .sort((a, b) => a.meta.last.index - b.meta.last.index)
      .slice(-2);
  }
}

/**
 * Hashes the bytes with FNV-1a, which is enough to detect corruption where no attacker forges
 * bytes.
 */
function digestOf(bytes: Uint8Array): string {
  let hash = 0x811c9dc5;
  for (let at = 0; at < bytes.length; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  hash >>>= 0;
  return hash.toString(16).padStart(64, "0");
}
