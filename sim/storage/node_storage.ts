// The interface through which a `SimulatedNode` uses its disk. `ModelStorage` implements it as a
// fast model. `FileStorage` implements it with the production store on a simulated file system.

import type {
  DurableState,
  EntryRange,
  LogIndex,
  LogPosition,
  PersistBatch,
  SnapshotChunk,
  SnapshotMeta,
  StoredEntry,
} from "@raftkv/core/raft";
import type { DiskEvent } from "../observe/observer.ts";
import type { StateRestorer, StateSnapshot } from "@raftkv/core/replica";

/** Receives the events of a node's disk. */
export interface StorageEvents {
  /**
   * Called when a batch becomes durable, before the `done` of its `append`. For a batch that a
   * crash interrupts but that survives, it is called during the crash or the next start.
   */
  readonly onPersisted: (batch: PersistBatch) => void;
  /** Called with true when the disk is too full for new commands, and with false once it is not. */
  readonly onRoom: (isShort: boolean) => void;
  /** Called when the storage has recovered from a torn write or a full disk. */
  readonly onEvent: (event: DiskEvent) => void;
  /** Called when an operation fails. The node must crash, and may be restarted. */
  readonly onFailed: (error: unknown) => void;
}

/**
 * The storage of one node, which outlives its restarts. A crash cancels the `done` callbacks of all
 * operations in progress.
 */
export interface NodeStorage {
  /** The id of the data directory. */
  readonly incarnation: string;

  /**
   * Recovers the durable state. If there is a snapshot, the storage calls `restorer` and feeds the
   * newest snapshot to the result.
   *
   * @param done Called with the recovered state, perhaps before this method returns.
   */
  open(restorer: () => StateRestorer, done: (recovered: DurableState) => void): void;

  /** Writes a batch of term, vote and log entries, and calls `done` once the batch is durable. */
  append(batch: PersistBatch, done: () => void): void;

  /** Reads entries back, as `Storage.readEntries` does. */
  readEntries(range: EntryRange, done: (entries: readonly StoredEntry[]) => void): void;

  /** Records the last applied entry on disk, and in the node's `SimulatedDisk`. */
  recordApplied?(applied: LogPosition): void;

  /** Deletes entries up to `through`. */
  compact(through: LogIndex): void;

  /** Saves a snapshot. `done` gets null if the disk is full. */
  saveSnapshot(capture: StateSnapshot, done: (meta: SnapshotMeta | null) => void): void;

  /** Reads a chunk of a stored snapshot. `done` gets null if the snapshot no longer exists. */
  readChunk(
    chunk: { readonly index: LogIndex; readonly offsetBytes: number; readonly bytesMax: number },
    done: (data: Uint8Array | null) => void,
  ): void;

  /**
   * Stores a chunk of an incoming snapshot. `done` gets the offset of the next chunk that is
   * needed.
   */
  stage(chunk: SnapshotChunk, done: (nextOffsetBytes: number) => void): void;

  /**
   * Installs the received snapshot, and feeds it to `restorer`. If the snapshot is corrupt, the
   * storage does neither, and `done` gets false.
   */
  install(meta: SnapshotMeta, restorer: StateRestorer, done: (isSound: boolean) => void): void;

  /** Simulates a crash of the node. Unsynced writes are kept, lost or torn. */
  crash(): void;

  /** Makes the disk hang: operations do not finish until `mend` is called or the node crashes. */
  hang(): void;

  /** Ends a disk hang that `hang` began. The operations that were waiting continue. */
  mend(): void;
}
