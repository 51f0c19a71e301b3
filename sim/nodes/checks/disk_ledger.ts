// I31 to I35, for the data directory of a real node: What the store calls durable is synced, and
// every start finds it again. A start finds no batch that a full disk has refused. It finds a
// snapshot and a log that reaches it, or needs no snapshot.
//
// The ledger records a write once the store calls it durable. The checkers of sim/invariants
// compare each message with the ledger.
//
// A violation:
// 1. The store writes a batch, and reports it as durable without a sync. That breaks I33.
// 2. The power fails, and the disk drops the batch.
// 3. The next start lacks entries that the ledger holds, which breaks I31.
//
// Exceptions:
// - A crash may keep or lose the batch and the snapshot that were being written.
// - A directory that a fault has ever corrupted may lack entries or its state. Corrupt files can
//   remain after a repair.

import { type Storage, StorageFullError } from "@raftkv/core";
import {
  type DurableState,
  isCorrupt,
  isStateLost,
  type PersistBatch,
  type SnapshotMeta,
} from "@raftkv/core/raft";
import {
  checkAndRecordLastApplied,
  checkRecoveredAndAdoptSnapshot,
  SimulatedDisk,
  type StoredFiles,
} from "@raftkv/sim";
import { snapshotName } from "@raftkv/storage";
import type { World } from "../world/world.ts";

/** Callbacks for each write that a node's storage reports as durable. */
interface DurableWriteCallbacks {
  /** Called when a batch is durable, before `DiskLedger.disk` includes it. */
  onPersisting(batch: PersistBatch): void;
  /** Called after `DiskLedger.disk` includes the batch. */
  onPersisted(batch: PersistBatch): void;
  onSnapshot(meta: SnapshotMeta): void;
  onInstalled(meta: SnapshotMeta): void;
}

/**
 * The simulator's own record of what is durable in one data directory, across all processes that
 * run on it. It checks that each start recovers that state.
 */
export class DiskLedger {
  readonly disk = new SimulatedDisk();
  /** Whether a fault has ever corrupted the directory. Corrupt files can remain after a repair. */
  wasDamaged = false;
  /** Whether a full disk refused the last batch that the latest process tried to write. */
  wasLastBatchRefused = false;
  /**
   * The length of each log segment up to which a later batch proves its bytes to have been durable.
   */
  provenBytes: ReadonlyMap<string, number> = new Map();
  readonly #world: World;
  readonly #name: string;
  readonly #files: StoredFiles;
  #wasOpened = false;
  /** The writes in progress, which a crash may keep or lose. */
  #writing: PersistBatch | null = null;
  #installing: SnapshotMeta | null = null;

  constructor(
    world: World,
    { name, files }: { readonly name: string; readonly files: StoredFiles },
  ) {
    this.#world = world;
    this.#name = name;
    this.#files = files;
  }

  /**
   * Checks the state that a node's storage has recovered at a start, and records its writes from
   * now on. `recovered` has all entries of the log.
   */
  follow(store: Storage, recovered: DurableState, writes: DurableWriteCallbacks): void {
    this.#world.check(() => this.#checkStart(store, recovered));
    this.#world.spawn(async () => this.#checkSynced("its log", await this.#files.unsyncedLog()));
    this.#followLog(store, writes);
    this.#followSnapshots(store, writes);
    const recordApplied = store.recordApplied!.bind(store);
    store.recordApplied = async (applied) => {
      await recordApplied(applied);
      this.disk.lastApplied = this.disk.durableApplied = applied;
    };
  }

  #checkStart({ lastApplied = null }: Storage, recovered: DurableState): void {
    const { disk, wasDamaged: isDamaged } = this;
    if (this.#wasOpened) {
      checkRecoveredAndAdoptSnapshot(disk, recovered, {
        writing: this.#writing,
        installing: this.#installing,
        isDamaged,
      });
      if (!isDamaged && (isStateLost(recovered) || recovered.entries.some(isCorrupt))) {
        this.#world.fail("whole", `${this.#name} lacks entries or its state, on a sound disk`);
      }
    }
    checkAndRecordLastApplied(disk, lastApplied);
    disk.load(recovered);
    disk.isStateLost = isStateLost(recovered);
    this.#wasOpened = true;
    this.wasLastBatchRefused = false;
    this.#writing = this.#installing = null;
  }

  #followLog(store: Storage, writes: DurableWriteCallbacks): void {
    const append = store.append.bind(store);
    let durableBytes = this.provenBytes;
    store.append = async (batch) => {
      this.#writing = batch;
      this.wasLastBatchRefused = false;
      try {
        await append(batch);
      } catch (error) {
        this.wasLastBatchRefused = error instanceof StorageFullError;
        // I34: no start may find a batch that a full disk has refused.
        if (this.wasLastBatchRefused) this.#writing = null;
        throw error;
      }
      this.#checkSynced("a batch", this.#files.unsynced("log"));
      this.#writing = null;
      this.provenBytes = durableBytes;
      durableBytes = this.#files.segmentBytes;
      writes.onPersisting(batch);
      this.disk.append(batch);
      writes.onPersisted(batch);
    };
    const compact = store.compact.bind(store);
    store.compact = (through) => {
      this.disk.compact(through);
      return compact(through);
    };
  }

  #followSnapshots(store: Storage, writes: DurableWriteCallbacks): void {
    const unsynced = ({ last }: SnapshotMeta) =>
      this.#files.unsynced("snapshot").filter((name) => name === snapshotName(last.index));
    const save = store.saveSnapshot.bind(store);
    store.saveSnapshot = async (...args) => {
      const meta = await save(...args);
      this.#checkSynced("its snapshot", unsynced(meta));
      writes.onSnapshot(meta);
      return meta;
    };
    const install = store.installSnapshot.bind(store);
    store.installSnapshot = async (meta, verifier) => {
      this.#installing = meta;
      const isInstalled = await install(meta, verifier);
      this.#installing = null;
      if (!isInstalled) return false;
      this.#checkSynced("a received snapshot", unsynced(meta));
      this.disk.adopt(meta);
      writes.onInstalled(meta);
      return true;
    };
  }

  #checkSynced(what: string, unsynced: readonly string[]): void {
    if (unsynced.length === 0) return;
    this.#world.fail(
      "synced",
      `${this.#name} calls ${what} durable, and has not synced ${unsynced}`,
    );
  }
}
