// Runs the production store under a simulated node. The real log and snapshot code works on an
// in-memory file system, which faults can crash, fill, or make fail at any operation. `Cluster`
// uses this class when it is given a segment size, and the faster `ModelStorage` otherwise.
//
// The class also checks the store. At each start it compares the recovered state with the ledger,
// the simulator's own record of what is durable (see `check_recovered.ts`). And it checks:
//
// I33: Whatever the store reports as durable is synced.
//
// A violation:
// 1. The store writes a batch to a log segment.
// 2. It reports the batch as durable before it has synced the segment.
//
// Exception: After a start on a full disk, a torn write or an empty last batch may remain unsynced.

import { invariant, type Random, type Storage, StorageFullError } from "@raftkv/core";
import type {
  DurableState,
  EntryRange,
  LogIndex,
  LogPosition,
  NodeId,
  PersistBatch,
  SnapshotChunk,
  SnapshotMeta,
  StoredEntry,
} from "@raftkv/core/raft";
import type { StateRestorer, StateSnapshot } from "@raftkv/core/replica";
import { openStore } from "@raftkv/storage";
import { type DiskOperation, MemoryVfs } from "@raftkv/storage/memory";
import {
  checkAndRecordLastApplied,
  checkRecoveredAndAdoptSnapshot,
  syncLedgerWithFoundCorruption,
} from "./check_recovered.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { NodeStorage } from "./node_storage.ts";
import { type BitFlip, StoredFiles } from "./stored_files.ts";
import { CLUSTER_ID } from "../faults/impostor.ts";
import { type LogReadHook, vfsWithLatency } from "./virtual_vfs.ts";
import { readWholeLog } from "./whole_log.ts";
import type { ModelStorageOptions } from "./model_storage.ts";

/** Options of a file storage. */
interface FileStorageOptions extends ModelStorageOptions {
  /** The id of the node that owns the storage. */
  readonly id: NodeId;
  /**
   * The simulator's own record of the durable state. The files are compared with it at each start.
   */
  readonly ledger: SimulatedDisk;
  /** Size at which a log segment is closed. */
  readonly segmentBytesMax: number;
  /** The memory for the entries that the store loads at a start. */
  readonly logMemoryBytes?: number | undefined;
  /** The bytes that one read takes from a snapshot while the state machine is restored. */
  readonly snapshotChunkBytes: number;
}

/** Time between two attempts on a full disk, as in a real process. */
const STORAGE_FULL_RETRY_MS = 500;

/** The size of the file that the store keeps in reserve, and releases when the disk is full. */
const RESERVE_FILE_BYTES = 2_000;

const DATA_DIRECTORY = "data";

/**
 * Storage for a simulated node that runs the production log and snapshot code on in-memory files.
 */
export class FileStorage implements NodeStorage {
  /**
   * The in-memory file system that holds the node's files. Faults use it to corrupt or fill the
   * disk.
   */
  readonly vfs: MemoryVfs = new MemoryVfs();
  /** Direct access to the store's files, which bypasses the store. */
  readonly files: StoredFiles = new StoredFiles(this.vfs, DATA_DIRECTORY);
  /** Called before each disk operation. If it throws, the operation fails with that error. */
  beforeOperation: (operation: DiskOperation) => void = () => {};
  /** Called with the bytes that a running node reads from its log; null for no such fault. */
  onLogRead: LogReadHook | null = null;
  readonly #options: FileStorageOptions;
  #store: Storage | null = null;
  #life = 0;
  #hasFailed = false;
  #isLowOnSpace = false;
  /** The batch and the snapshot that are being written. Each may or may not survive a crash. */
  #writing: PersistBatch | null = null;
  #installing: SnapshotMeta | null = null;
  /** Whether `flipBit` has corrupted the node's files since its last start. */
  #hasFlippedBits = false;
  /**
   * The tails of two queues, each of which runs one call at a time. The first orders the calls that
   * change the log, and the second those that read or write snapshot chunks.
   */
  #exclusive: Promise<void> = Promise.resolve();
  #chunks: Promise<void> = Promise.resolve();
  /**
   * The length of each segment before the last finished batch. That batch proves these bytes to
   * have been durable, so the store must report a change to them as corruption, not as a torn
   * write.
   */
  #provenBytes: ReadonlyMap<string, number> = new Map();
  /** Operations that wait while the disk hangs; null while it works. */
  #stuck: (() => void)[] | null = null;

  /** Creates a storage with an empty file system. */
  constructor(options: FileStorageOptions) {
    this.#options = options;
    this.vfs.beforeOperation = (operation) => {
      try {
        this.beforeOperation(operation);
      } catch (error) {
        this.#hasFailed = true;
        throw error;
      }
    };
  }

  /** Whether `beforeOperation` has thrown since the last crash. The node may not know it yet. */
  get hasFailed(): boolean {
    return this.#hasFailed;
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
        reserveBytes: RESERVE_FILE_BYTES,
        vfs: vfsWithLatency(this.vfs, (kind) => this.#wait(kind), (bytes) => {
          if (this.#store !== null) this.onLogRead?.(bytes);
        }),
        logMemoryBytes: this.#options.logMemoryBytes,
        pause: () => Promise.resolve(),
      };
      // A real node exits on a full disk and is restarted. The retry here simulates that restart.
      const store = await this.#retryWhileFull(() => openStore(DATA_DIRECTORY, options));
      const recovered = await readWholeLog(store);
      invariant(recovered !== null, "I31 a read finds the entries intact that the start did");
      const unsynced = await this.files.unsyncedLog();
      if (recovered.snapshot !== null) await this.#restore(store, recovered.snapshot, restorer());
      return { store, recovered, unsynced };
    };
    this.#begin(open, ({ store, recovered, unsynced }) => {
      this.#store = store;
      this.#assertSynced("start", unsynced);
      const sizes = this.files.segmentBytes;
      const isCut = before.entries().some(([name, size]) => (sizes.get(name) ?? size) < size);
      if (isCut) events.onEvent("torn_tail_cut");
      this.files.onOpened();
      const underWay = {
        writing: this.#writing,
        installing: this.#installing,
        isDamaged: this.#hasFlippedBits,
      };
      const found = checkRecoveredAndAdoptSnapshot(ledger, recovered, underWay);
      this.#writing = null;
      this.#installing = null;
      this.#hasFlippedBits = false;
      if (found.batch !== null) events.onPersisted(found.batch);
      ledger.regain(recovered);
      checkAndRecordLastApplied(ledger, store.lastApplied ?? null);
      // A store that is short of disk space may have compacted its log without being asked.
      ledger.compact(recovered.base.index);
      syncLedgerWithFoundCorruption(ledger, recovered);
      this.#isLowOnSpace = false;
      done(store.recovered);
      this.#maybeReportLowSpace();
    });
  }

  append(batch: PersistBatch, done: () => void): void {
    this.#writing = batch;
    let provenBytes: ReadonlyMap<string, number> = new Map();
    const append = () => {
      provenBytes = this.files.segmentBytes;
      return this.#exclusively(async () => {
        await this.#retryWhileFull(() => this.#opened.append(batch));
        return this.files.unsynced("log");
      });
    };
    this.#begin(append, (unsynced) => {
      this.#assertSynced("append", unsynced);
      this.#writing = null;
      this.#provenBytes = provenBytes;
      this.#options.events.onPersisted(batch);
      this.#maybeReportLowSpace();
      done();
    });
  }

  readEntries(range: EntryRange, done: (entries: readonly StoredEntry[]) => void): void {
    this.#begin(() => this.#opened.readEntries(range), done);
  }

  recordApplied(applied: LogPosition): void {
    const { ledger } = this.#options;
    this.#begin(async () => await this.#opened.recordApplied?.(applied), () => {
      ledger.lastApplied = ledger.durableApplied = applied;
    });
  }

  compact(through: LogIndex): void {
    this.#options.ledger.compact(through);
    this.#begin(() => this.#exclusively(() => this.#opened.compact(through)), () => {});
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
      this.#assertSynced("snapshot", unsynced);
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
    const stage = () => this.#retryWhileFull(() => this.#opened.stageSnapshot(chunk));
    this.#begin(() => this.#afterChunks(stage), done);
  }

  install(meta: SnapshotMeta, restorer: StateRestorer, done: (isSound: boolean) => void): void {
    const install = async () => {
      this.#installing = meta;
      const store = this.#opened;
      const isSound = await this.#retryWhileFull(() => store.installSnapshot(meta));
      const unsynced = isSound ? this.files.unsynced() : [];
      if (isSound) await this.#restore(store, meta, restorer);
      return { isSound, unsynced };
    };
    this.#begin(() => this.#exclusively(install), ({ isSound, unsynced }) => {
      this.#assertSynced("installation", unsynced);
      this.#installing = null;
      if (isSound) this.#options.ledger.adopt(meta);
      done(isSound);
    });
  }

  crash(): void {
    const { random } = this.#options;
    this.#life++;
    this.#hasFailed = false;
    this.#store = null;
    this.#stuck = null;
    this.#exclusive = Promise.resolve();
    this.#chunks = Promise.resolve();
    // A killed process leaves its unsynced writes in the page cache. A power cut may lose them.
    if (random() < 1 / 2) this.vfs.kill();
    else this.vfs.crash(random);
  }

  /**
   * Copies the data directory at this moment, as the snapshot of a running virtual machine does.
   *
   * @returns A function that replaces the directory with the copy. Call it while the node is down.
   */
  copy(): () => void {
    const putLedgerBack = this.#options.ledger.copy();
    const putFilesBack = this.files.copy();
    const writing = this.#writing;
    const installing = this.#installing;
    const isDamaged = this.#hasFlippedBits;
    const provenBytes = this.#provenBytes;
    return () => {
      putLedgerBack();
      putFilesBack();
      this.#writing = writing;
      this.#installing = installing;
      this.#hasFlippedBits = isDamaged;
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
   * Throws if a file is unsynced although the store has reported it as durable (I33). A crash would
   * reveal the missing sync much later, if at all.
   */
  #assertSynced(what: string, unsynced: readonly string[]): void {
    invariant(
      unsynced.length === 0,
      "I33 what the store calls durable is synced",
      () => ({ id: this.#options.id, what, unsynced }),
    );
  }

  /**
   * Removes the limit on the disk's size and stops injecting errors. Corrupt data stays corrupt.
   */
  repair(): void {
    this.beforeOperation = () => {};
    this.onLogRead = null;
    this.vfs.capacityBytes = Number.POSITIVE_INFINITY;
  }

  /**
   * Flips a random bit in the log or a snapshot, but not in the last batch. Call it while the node
   * is down.
   *
   * @returns The position of the bit, or null if there is nothing to corrupt
   */
  flipBit(random: Random): BitFlip | null {
    const place = this.files.flipBit(random, this.#provenBytes);
    if (place !== null) this.#hasFlippedBits = true;
    return place;
  }

  get #opened(): Storage {
    if (this.#store === null) throw new Error("Cannot use the store: It is not open");
    return this.#store;
  }

  /**
   * Starts an asynchronous call of the store in one event, and calls `done` in a later event. The
   * node can therefore crash before the call, during it, or before it learns the result. If the
   * call fails, `events.onFailed` gets the error. An error thrown by `done` reaches the caller of
   * `EventQueue.step`.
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
   * If the store has run short of space, tells the node, and tries to reclaim space until that
   * succeeds. A real process does the same.
   */
  #maybeReportLowSpace(): void {
    if (this.#isLowOnSpace || !this.#opened.isShortOfRoom) return;
    this.#isLowOnSpace = true;
    this.#options.events.onRoom(true);
    this.#reclaimLater();
  }

  #reclaimLater(): void {
    const reclaim = async () => {
      await this.#sleep(STORAGE_FULL_RETRY_MS);
      return await this.#exclusively(() => this.#opened.reclaimRoom());
    };
    this.#begin(reclaim, (hasRoom) => {
      if (!hasRoom) return this.#reclaimLater();
      this.#isLowOnSpace = false;
      this.#options.events.onRoom(false);
      this.#options.events.onEvent("room_again");
    });
  }

  #exclusively<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#exclusive.then(call);
    this.#exclusive = result.then(() => {}, () => {});
    return result;
  }

  #afterChunks<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#chunks.then(call);
    this.#chunks = result.then(() => {}, () => {});
    return result;
  }

  /** Retries a call until it no longer fails for a full disk. */
  async #retryWhileFull<T>(call: () => Promise<T>): Promise<T> {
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

  /**
   * Waits for `ms` of virtual time, and while the disk hangs. Never resolves if the node crashes.
   */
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
