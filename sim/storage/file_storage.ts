// The production store under a simulated node: the real log and the real snapshots, on a disk in
// memory that can be crashed, filled and made to fail at any operation.

import { invariant, type Random, type Storage, StorageFullError } from "@raftkv/core";
import type {
  DurableState,
  LogIndex,
  LogPosition,
  NodeId,
  PersistBatch,
  SnapshotChunk,
  SnapshotMeta,
} from "@raftkv/core/raft";
import type { StateRestorer, StateSnapshot } from "@raftkv/core/replica";
import { openStore } from "@raftkv/storage";
import { type DiskOperation, MemoryVfs } from "@raftkv/storage/memory";
import { checkLastApplied, checkRecovered, noteDamage } from "./check_recovered.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { NodeStorage } from "./node_storage.ts";
import { type BitFlip, StoredFiles } from "./stored_files.ts";
import { CLUSTER_ID } from "../faults/impostor.ts";
import { virtualVfs } from "./virtual_vfs.ts";
import type { ModelStorageOptions } from "./model_storage.ts";

/** Options of a file storage. */
export interface FileStorageOptions extends ModelStorageOptions {
  /** Node to which it belongs. */
  readonly id: NodeId;
  /** Durable state, kept beside the files and compared with them at each start. */
  readonly ledger: SimulatedDisk;
  /** Size at which a log segment is closed. */
  readonly segmentBytesMax: number;
  /** Size of what is read of a snapshot at once. */
  readonly snapshotChunkBytes: number;
}

/** Time between two attempts on a full disk, as in a real process. */
const STORAGE_FULL_RETRY_MS = 500;

/** Reserve for the time in which a disk is full. */
const RESERVE_BYTES = 2_000;

const PATH = "data";

/** The production store in virtual time. */
export class FileStorage implements NodeStorage {
  /** The disk, for faults that damage or fill it. */
  readonly vfs: MemoryVfs = new MemoryVfs();
  /** Files on it, behind the store's back. */
  readonly files: StoredFiles = new StoredFiles(this.vfs, PATH);
  /** Called before each operation; what it throws, the operation throws. */
  beforeOperation: (operation: DiskOperation) => void = () => {};
  readonly #options: FileStorageOptions;
  #store: Storage | null = null;
  #life = 0;
  #isShortOfRoom = false;
  /** Batch or snapshot that is being written: a crash may keep it or not. */
  #writing: PersistBatch | null = null;
  #installing: SnapshotMeta | null = null;
  /** Whether bits have flipped since the last start. */
  #isDamaged = false;
  /** Calls that the store takes one at a time, and those that move chunks, in order. */
  #exclusive: Promise<void> = Promise.resolve();
  #chunks: Promise<void> = Promise.resolve();
  /** Length of each segment that a later batch proves to have been durable before it. */
  #provenBytes: ReadonlyMap<string, number> = new Map();
  /** Operations that wait while the disk hangs; null while it works. */
  #stuck: (() => void)[] | null = null;

  /** Begins with an empty disk. */
  constructor(options: FileStorageOptions) {
    this.#options = options;
    this.vfs.beforeOperation = (operation) => this.beforeOperation(operation);
  }

  /** The id of the data directory. */
  get incarnation(): string {
    return this.#options.incarnation;
  }

  open(restorer: () => StateRestorer, done: (recovered: DurableState) => void): void {
    const { id, segmentBytesMax, ledger, events } = this.#options;
    const before = this.files.segmentBytes;
    const open = async () => {
      const options = {
        clusterId: CLUSTER_ID,
        nodeId: id,
        segmentBytesMax,
        reserveBytes: RESERVE_BYTES,
        vfs: virtualVfs(this.vfs, (kind) => this.#wait(kind)),
        pause: () => Promise.resolve(),
      };
      // A node that finds no room ends, and is started again.
      const store = await this.#withRoom(() => openStore(PATH, options));
      const { recovered } = store;
      const unsynced = await this.files.unsyncedLog();
      if (recovered.snapshot !== null) await this.#restore(store, recovered.snapshot, restorer());
      return { store, recovered, unsynced };
    };
    this.#begin(open, ({ store, recovered, unsynced }) => {
      this.#store = store;
      this.#demandSynced("start", unsynced);
      const sizes = this.files.segmentBytes;
      const isCut = before.entries().some(([name, size]) => (sizes.get(name) ?? size) < size);
      if (isCut) events.onEvent("torn_tail_cut");
      this.files.onOpened();
      const underWay = {
        writing: this.#writing,
        installing: this.#installing,
        isDamaged: this.#isDamaged,
      };
      const found = checkRecovered(ledger, recovered, underWay);
      this.#writing = null;
      this.#installing = null;
      this.#isDamaged = false;
      if (found.batch !== null) events.onPersisted(found.batch);
      ledger.regain(recovered);
      checkLastApplied(ledger, store.lastApplied ?? null);
      // A store that is short of room deletes log of its own accord.
      ledger.compact(recovered.base.index);
      noteDamage(ledger, recovered);
      this.#isShortOfRoom = false;
      done(recovered);
      this.#maybeReportRoom();
    });
  }

  append(batch: PersistBatch, done: () => void): void {
    this.#writing = batch;
    let provenBytes: ReadonlyMap<string, number> = new Map();
    const append = () => {
      provenBytes = this.files.segmentBytes;
      return this.#inTurn(async () => {
        await this.#withRoom(() => this.#opened.append(batch));
        return this.files.unsynced("log");
      });
    };
    this.#begin(append, (unsynced) => {
      this.#demandSynced("append", unsynced);
      this.#writing = null;
      this.#provenBytes = provenBytes;
      this.#options.events.onPersisted(batch);
      this.#maybeReportRoom();
      done();
    });
  }

  recordApplied(applied: LogPosition): void {
    const { ledger } = this.#options;
    this.#begin(async () => await this.#opened.recordApplied?.(applied), () => {
      ledger.lastApplied = ledger.durableApplied = applied;
    });
  }

  compact(through: LogIndex): void {
    this.#options.ledger.compact(through);
    this.#begin(() => this.#inTurn(() => this.#opened.compact(through)), () => {});
  }

  saveSnapshot(
    { point, slices }: StateSnapshot,
    done: (meta: SnapshotMeta | null) => void,
  ): void {
    const save = async () => {
      try {
        const meta = await this.#opened.saveSnapshot(point, slices);
        return { meta, unsynced: this.files.unsynced("snapshot") };
      } catch (error) {
        if (error instanceof StorageFullError) return { meta: null, unsynced: [] };
        throw error;
      }
    };
    this.#begin(save, ({ meta, unsynced }) => {
      this.#demandSynced("snapshot", unsynced);
      done(meta);
    });
  }

  readChunk(
    { index, offsetBytes, bytesMax }: Parameters<NodeStorage["readChunk"]>[0],
    done: (data: Uint8Array | null) => void,
  ): void {
    const read = () => this.#opened.readSnapshot(index, offsetBytes, bytesMax);
    this.#begin(() => this.#afterChunks(read), done);
  }

  stage(chunk: SnapshotChunk, done: (nextOffsetBytes: number) => void): void {
    const stage = () => this.#withRoom(() => this.#opened.stageSnapshot(chunk));
    this.#begin(() => this.#afterChunks(stage), done);
  }

  install(meta: SnapshotMeta, restorer: StateRestorer, done: (isSound: boolean) => void): void {
    const install = async () => {
      this.#installing = meta;
      const store = this.#opened;
      const isSound = await this.#withRoom(() => store.installSnapshot(meta));
      const unsynced = isSound ? this.files.unsynced() : [];
      if (isSound) await this.#restore(store, meta, restorer);
      return { isSound, unsynced };
    };
    this.#begin(() => this.#inTurn(install), ({ isSound, unsynced }) => {
      this.#demandSynced("installation", unsynced);
      this.#installing = null;
      if (isSound) this.#options.ledger.adopt(meta);
      done(isSound);
    });
  }

  crash(): void {
    const { random } = this.#options;
    this.#life++;
    this.#store = null;
    this.#stuck = null;
    this.#exclusive = Promise.resolve();
    this.#chunks = Promise.resolve();
    // A process that is killed leaves what it wrote in the cache; a power cut does not.
    if (random() < 1 / 2) this.vfs.kill();
    else this.vfs.crash(random);
  }

  /**
   * Copies the directory at this moment, as a snapshot of a running machine does.
   *
   * @returns Puts the copy in the directory's place; call it while the node is down.
   */
  copy(): () => void {
    const putLedgerBack = this.#options.ledger.copy();
    const putFilesBack = this.files.copy();
    const writing = this.#writing;
    const installing = this.#installing;
    const isDamaged = this.#isDamaged;
    const provenBytes = this.#provenBytes;
    return () => {
      putLedgerBack();
      putFilesBack();
      this.#writing = writing;
      this.#installing = installing;
      this.#isDamaged = isDamaged;
      this.#provenBytes = provenBytes;
    };
  }

  hang(): void {
    this.#stuck ??= [];
  }

  mend(): void {
    const stuck = this.#stuck ?? [];
    this.#stuck = null;
    for (const goOn of stuck) goOn();
  }

  /**
   * Checks at once that the ledger's state is synced. A crash would show that much later, if at
   * all.
   */
  #demandSynced(what: string, unsynced: readonly string[]): void {
    invariant(
      unsynced.length === 0,
      "I33 what the store calls durable is synced",
      () => ({ id: this.#options.id, what, unsynced }),
    );
  }

  /** Ends all failures that are not damage: there is room again, and no operation fails. */
  repair(): void {
    this.beforeOperation = () => {};
    this.vfs.capacityBytes = Number.POSITIVE_INFINITY;
  }

  /**
   * Turns a bit over in what is stored, while the node is down; bytes of the last batch are spared.
   *
   * @returns Where, or null if there is nothing to damage
   */
  flipBit(random: Random): BitFlip | null {
    const place = this.files.flipBit(random, this.#provenBytes);
    if (place !== null) this.#isDamaged = true;
    return place;
  }

  get #opened(): Storage {
    if (this.#store === null) throw new Error("Cannot use the store: It is not open");
    return this.#store;
  }

  /**
   * Makes a call in an event of its own, and reports its end in another: a crash may come before,
   * between and after. An error reaches the caller that steps the queue.
   */
  #begin<T>(call: () => Promise<T>, done: (value: T) => void): void {
    const { queue, events } = this.#options;
    const life = this.#life;
    const ifAlive = (work: () => void) => () => {
      if (this.#life === life) work();
    };
    queue.after(
      0,
      ifAlive(() => {
        queue.owesTurn = true;
        call().then(
          (value) => queue.after(0, ifAlive(() => done(value))),
          (error) => queue.after(0, ifAlive(() => events.onFailed(error))),
        );
      }),
    );
  }

  /**
   * Tells the node that its disk is full, and retries until there is room, as a real process does.
   */
  #maybeReportRoom(): void {
    if (this.#isShortOfRoom || !this.#opened.isShortOfRoom) return;
    this.#isShortOfRoom = true;
    this.#options.events.onRoom(true);
    this.#reclaimLater();
  }

  #reclaimLater(): void {
    const reclaim = async () => {
      await this.#sleep(STORAGE_FULL_RETRY_MS);
      return await this.#inTurn(() => this.#opened.reclaimRoom());
    };
    this.#begin(reclaim, (hasRoom) => {
      if (!hasRoom) return this.#reclaimLater();
      this.#isShortOfRoom = false;
      this.#options.events.onRoom(false);
      this.#options.events.onEvent("room_again");
    });
  }

  #inTurn<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#exclusive.then(call);
    this.#exclusive = result.then(() => {}, () => {});
    return result;
  }

  #afterChunks<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#chunks.then(call);
    this.#chunks = result.then(() => {}, () => {});
    return result;
  }

  async #withRoom<T>(call: () => Promise<T>): Promise<T> {
    for (let isFull = false;;) {
      try {
        const value = await call();
        if (isFull) this.#options.events.onEvent("room_again");
        return value;
      } catch (error) {
        if (!(error instanceof StorageFullError)) throw error;
        isFull = true;
        await this.#sleep(STORAGE_FULL_RETRY_MS);
      }
    }
  }

  async #restore(store: Storage, meta: SnapshotMeta, restorer: StateRestorer): Promise<void> {
    const { snapshotChunkBytes } = this.#options;
    for (let offset = 0; offset < meta.sizeBytes;) {
      const slice = await store.readSnapshot(meta.last.index, offset, snapshotChunkBytes);
      if (slice === null || slice.length === 0) {
        throw new Error(`Cannot read the snapshot at ${meta.last.index}: It ends at ${offset}`);
      }
      restorer.push(slice);
      offset += slice.length;
    }
    restorer.finish();
  }

  #wait(kind: "read" | "change" | "sync"): Promise<void> {
    const { syncMs } = this.#options;
    return this.#sleep(kind === "sync" ? syncMs() : kind === "change" ? syncMs() / 10 : 0);
  }

  /** Never resolves once the node has ended. */
  #sleep(ms: number): Promise<void> {
    const { queue } = this.#options;
    const life = this.#life;
    return new Promise((resolve) => {
      const goOn = () => {
        queue.owesTurn = true;
        resolve();
      };
      queue.after(ms, () => {
        if (this.#life !== life) return;
        if (this.#stuck === null) goOn();
        else this.#stuck.push(goOn);
      });
    });
  }
}
