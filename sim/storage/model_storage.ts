// The default storage of a simulated node: a fast model of the production store, without files. It
// keeps the durable state in a `SimulatedDisk`, and adds the time that each operation takes. Synced
// data survives a crash. A batch that was being written survives whole or not at all, at random.

import type { Random } from "@raftkv/core";
import type {
  EntryRange,
  LogIndex,
  LogPosition,
  PersistBatch,
  SnapshotChunk,
  SnapshotMeta,
  StoredEntry,
} from "@raftkv/core/raft";
import type { StateRestorer, StateSnapshot } from "@raftkv/core/replica";
import type { SimulatedDisk } from "./disk.ts";
import type { EventQueue } from "../clock/event_queue.ts";
import type { NodeStorage, StorageEvents } from "./node_storage.ts";

/** Options of a model storage. */
export interface ModelStorageOptions {
  /** The record of the node's durable state, which the storage keeps up to date. */
  readonly ledger: SimulatedDisk;
  /** The id of the data directory. */
  readonly incarnation: string;
  /** The event queue, which keeps virtual time. */
  readonly queue: EventQueue;
  /** The random generator that decides which unsynced writes survive a crash. */
  readonly random: Random;
  /** Returns the duration of the next sync, in milliseconds. */
  readonly syncMs: () => number;
  /** The callbacks through which the storage reports durable batches, a full disk and failures. */
  readonly events: StorageEvents;
}

/** A fast model of a node's storage, without files. Its operations take virtual time. */
export class ModelStorage implements NodeStorage {
  readonly #options: ModelStorageOptions;
  #life = 0;
  #writing: PersistBatch | null = null;
  /** Operations that wait while the disk hangs; null while it works. */
  #stuck: (() => void)[] | null = null;

  /** Creates a storage whose contents are those of `options.ledger`. */
  constructor(options: ModelStorageOptions) {
    this.#options = options;
  }

  /** The id of the data directory. */
  get incarnation(): string {
    return this.#options.incarnation;
  }

  open(
    restorer: () => StateRestorer,
    done: Parameters<NodeStorage["open"]>[1],
  ): void {
    const { ledger } = this.#options;
    const recovered = ledger.recover();
    if (recovered.snapshot !== null) this.#restore(recovered.snapshot, restorer());
    done(recovered);
  }

  append(batch: PersistBatch, done: () => void): void {
    this.#writing = batch;
    this.#after(this.#options.syncMs(), () => {
      this.#writing = null;
      this.#options.events.onPersisted(batch);
      done();
    });
  }

  readEntries(range: EntryRange, done: (entries: readonly StoredEntry[]) => void): void {
    this.#after(this.#options.syncMs() / 10, () => done(this.#options.ledger.readEntries(range)));
  }

  recordApplied(applied: LogPosition): void {
    this.#after(0, () => this.#options.ledger.lastApplied = applied);
  }

  compact(through: LogIndex): void {
    this.#options.ledger.compact(through);
  }

  saveSnapshot({ point, slices }: StateSnapshot, done: (meta: SnapshotMeta) => void): void {
    this.#after(10 * this.#options.syncMs(), () => {
      done(this.#options.ledger.saveSnapshot(point, slices));
    });
  }

  readChunk(
    { index, offsetBytes, bytesMax }: Parameters<NodeStorage["readChunk"]>[0],
    done: (data: Uint8Array | null) => void,
  ): void {
    this.#after(0, () => done(this.#options.ledger.readSnapshot(index, offsetBytes, bytesMax)));
  }

  stage(chunk: SnapshotChunk, done: (nextOffsetBytes: number) => void): void {
    this.#after(this.#options.syncMs(), () => done(this.#options.ledger.stageSnapshot(chunk)));
  }

  install(meta: SnapshotMeta, restorer: StateRestorer, done: (isSound: boolean) => void): void {
    this.#after(this.#options.syncMs(), () => {
      const isSound = this.#options.ledger.installSnapshot(meta);
      if (isSound) this.#restore(meta, restorer);
      done(isSound);
    });
  }

  crash(): void {
    const { random, events } = this.#options;
    if (this.#writing !== null && random() < 1 / 2) events.onPersisted(this.#writing);
    this.#writing = null;
    this.#stuck = null;
    this.#life++;
  }

  hang(): void {
    this.#stuck ??= [];
  }

  mend(): void {
    const stuck = this.#stuck ?? [];
    this.#stuck = null;
    for (const finish of stuck) finish();
  }

  /**
   * Calls `finish` in `ms`, or later if the disk hangs. Never calls it if the node crashes first.
   */
  #after(ms: number, finish: () => void): void {
    const life = this.#life;
    this.#options.queue.after(ms, () => {
      if (this.#life !== life) return;
      if (this.#stuck === null) finish();
      else this.#stuck.push(finish);
    });
  }

  #restore({ last, sizeBytes }: SnapshotMeta, restorer: StateRestorer): void {
    const { ledger } = this.#options;
    restorer.push(ledger.readSnapshot(last.index, 0, sizeBytes) ?? new Uint8Array());
    restorer.finish();
  }
}
