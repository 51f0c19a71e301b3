// The fast stand-in for the real storage: a ledger of what is durable, and virtual time. What was
// synced survives a crash; the batch that was being written survives it by chance, as a whole.

import type { Random } from "@raftkv/core";
import type {
  LogIndex,
  LogPosition,
  PersistBatch,
  SnapshotChunk,
  SnapshotMeta,
} from "@raftkv/core/raft";
import type { StateRestorer, StateSnapshot } from "@raftkv/core/replica";
import type { SimulatedDisk } from "./disk.ts";
import type { EventQueue } from "../clock/event_queue.ts";
import type { NodeStorage, StorageEvents } from "./node_storage.ts";

/** Options of a model storage. */
export interface ModelStorageOptions {
  /** Durable state. */
  readonly ledger: SimulatedDisk;
  /** Names the life of the directory. */
  readonly incarnation: string;
  /** Events to come. */
  readonly queue: EventQueue;
  /** Decides what survives a crash. */
  readonly random: Random;
  /** Returns the duration of the next sync, in milliseconds. */
  readonly syncMs: () => number;
  /** Receives the events of the disk. */
  readonly events: StorageEvents;
}

/** A disk that obeys the store's contract in virtual time. */
export class ModelStorage implements NodeStorage {
  readonly #options: ModelStorageOptions;
  #life = 0;
  #writing: PersistBatch | null = null;
  /** Operations that wait while the disk hangs; null while it works. */
  #stuck: (() => void)[] | null = null;

  /** Begins with what the ledger holds. */
  constructor(options: ModelStorageOptions) {
    this.#options = options;
  }

  /** Names the life of the directory. */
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

  /** Ends an operation in `ms`, unless the disk hangs by then or the node has crashed. */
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
