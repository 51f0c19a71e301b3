// Carries out the tasks of a replica that save, receive and install snapshots. The loop decides
// their order.

import { type Storage, StorageFullError } from "@raftkv/core";
import { DecodeError, freeIfTransient, UnknownFormatError } from "@raftkv/core/codec";
import type { SnapshotMeta } from "@raftkv/core/raft";
import { LogThrottle } from "@raftkv/core/reminder";
import {
  type Input,
  loadedSlices,
  type Replica,
  type StateRestorer,
  type StateView,
  type StorageTask,
} from "@raftkv/core/replica";
import type { Host } from "../host/host.ts";
import type { Scheduler } from "../scheduler.ts";
import type { PendingDiskWrites } from "./pending_writes.ts";
import type { StorageReads } from "./storage_reads.ts";

/** The dependencies that the tasks share with the loop. */
export interface SnapshotTaskOptions<Result> {
  /** Whether a stop may abandon the snapshot that is being saved, instead of waiting for it. */
  readonly abandonsSnapshots?: boolean;
  readonly replica: Replica<Result>;
  /**
   * The storage. It must not use a slice of a snapshot after taking the next, since the loop may
   * free it.
   */
  readonly store: Storage;
  readonly host: Host;
  /** Called when a snapshot of the leader has replaced the state. */
  readonly onInstalled?: (meta: SnapshotMeta) => void;
  /** Called for a snapshot that would not load. The node goes on without it. */
  readonly onUnloadable?: (error: Error) => void;
}

/** The loop that runs the tasks. */
interface Loop {
  readonly writes: PendingDiskWrites;
  readonly reads: StorageReads;
  isStopped(): boolean;
  hasFailed(): boolean;
  push(input: Input): void;
  pushDiskResult(input: Input): void;
  retryWhileFull<T>(call: () => Promise<T>): Promise<T>;
}

type Task<Kind> = Extract<StorageTask, { kind: Kind }>;

/** The bytes of a snapshot that are decoded in one step. */
const RESTORE_SLICE_BYTES = 262_144;

/** Each task gives its result to the loop, and rejects only if the node must end. */
export class SnapshotTasks<Result> {
  readonly #options: SnapshotTaskOptions<Result>;
  readonly #loop: Loop;
  readonly #unloadable = new LogThrottle();

  constructor(options: SnapshotTaskOptions<Result>, loop: Loop) {
    this.#options = options;
    this.#loop = loop;
  }

  /** Saves a snapshot of the state. */
  async save({ point, slices, view }: Task<"save_snapshot">): Promise<void> {
    using _ = view;
    try {
      const { replica, store } = this.#options;
      // A stopping node waits for a snapshot that it cannot abandon, and so does every write on a
      // full disk, with a full log, or while the snapshot's view takes too much memory.
      const isUrgent = () =>
        this.#loop.isStopped() || replica.isShortOfRoom || replica.isLogFull ||
        replica.isShortOfMemory;
      const written = this.#untilAbandoned(freeEachSliceAfterUse(slices));
      const meta = await store.saveSnapshot(point, slicesUntilViewFails(written, view), isUrgent);
      this.#loop.pushDiskResult({ kind: "snapshot_saved", meta });
    } catch (error) {
      if (error instanceof SnapshotAbandonedError) {
        return this.#loop.push({ kind: "snapshot_interrupted" });
      }
      if (error instanceof DecodeError) {
        if (this.#unloadable.isDue(this.#options.host.clock.nowMs())) {
          this.#options.onUnloadable?.(new Error(`Cannot save a snapshot: ${error.reason}`));
        }
        return this.#loop.push({ kind: "snapshot_unloadable" });
      }
      // The log stays complete without it. The replica retries after more writes, or after a while if a
      // follower waits for the snapshot.
      if (!(error instanceof StorageFullError)) throw error;
      this.#loop.pushDiskResult({ kind: "snapshot_failed" });
    }
  }

  *#untilAbandoned(slices: Iterable<Uint8Array>): Generator<Uint8Array> {
    const { abandonsSnapshots = false, replica } = this.#options;
    for (const slice of slices) {
      yield slice;
      // After a failure, nothing proves that the log holds the entries.
      const mayAbandon = abandonsSnapshots && this.#loop.isStopped() && !this.#loop.hasFailed();
      if (mayAbandon && replica.isSnapshotDispensable) throw new SnapshotAbandonedError();
    }
  }

  /** Stores a chunk of the leader's snapshot. */
  async stageChunk({ from, chunk }: Task<"stage_chunk">): Promise<void> {
    const { store } = this.#options;
    const nextOffsetBytes = await this.#loop.retryWhileFull(() => store.stageSnapshot(chunk));
    this.#loop.writes.onEnd("chunk");
    this.#loop.push({ kind: "chunk_staged", from, meta: chunk.meta, nextOffsetBytes });
  }

  /** Checks the staged snapshot, and replaces the log and the state with it. */
  async install({ meta, restorer, verifier }: Task<"install">): Promise<void> {
    const { host: { scheduler }, store } = this.#options;
    const checker = verifier && this.#withProgress(verifier);
    let ok: boolean;
    try {
      ok = await this.#loop.retryWhileFull(() => store.installSnapshot(meta, checker));
    } catch (error) {
      // An unknown format is fatal, because another snapshot would not help.
      if (!(error instanceof DecodeError) || error instanceof UnknownFormatError) throw error;
      this.#options.onUnloadable?.(new Error(`Cannot install a snapshot: ${error.message}`));
      return this.#loop.push({ kind: "installed", meta, ok: false, isUnloadable: true });
    }
    if (ok) {
      const reader = this.#withProgress(restorer);
      for await (const slice of readStoredSnapshotInSlices(this.#loop.reads, meta, scheduler)) {
        reader.push(slice);
      }
      reader.finish();
      this.#options.onInstalled?.(meta);
    }
    this.#loop.pushDiskResult({ kind: "installed", meta, ok });
  }

  /**
   * Wraps a restorer so that each slice counts as progress of the installation. A large snapshot
   * takes long even on a healthy disk, and must not be reported as a stall.
   */
  #withProgress(reader: StateRestorer): StateRestorer {
    return {
      push: (slice) => {
        this.#loop.writes.onStep("install");
        reader.push(slice);
      },
      finish: () => reader.finish(),
    };
  }
}

/**
 * Thrown from a snapshot's slices to abandon it when the node stops or its view fails. It is a
 * `DecodeError`, because every store discards a snapshot on that error and stays usable.
 */
class SnapshotAbandonedError extends DecodeError {
  override readonly name = "SnapshotAbandonedError";

  constructor() {
    super("Snapshot ends early, since it is abandoned", 0);
  }
}

async function* slicesUntilViewFails(
  slices: Iterable<Uint8Array>,
  view: StateView | undefined,
): AsyncGenerator<Uint8Array> {
  try {
    yield* loadedSlices(slices, view);
  } catch (error) {
    throw error === view?.failure ? new SnapshotAbandonedError() : error;
  }
}

function* freeEachSliceAfterUse(slices: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const slice of slices) {
    yield slice;
    freeIfTransient(slice);
  }
}

/** Reads a stored snapshot in slices, so that other work can run between them. */
async function* readStoredSnapshotInSlices(
  reads: StorageReads,
  meta: SnapshotMeta,
  scheduler: Scheduler,
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < meta.sizeBytes;) {
    const slice = await reads.readSnapshot(meta.last.index, offset);
    if (slice === null || slice.length === 0) {
      throw new Error(`Cannot read the snapshot at ${meta.last.index}: It ends at byte ${offset}`);
    }
    offset += slice.length;
    for (let at = 0; at < slice.length; at += RESTORE_SLICE_BYTES) {
      if (scheduler.isSpent) await scheduler.pause("prompt");
      yield slice.subarray(at, at + RESTORE_SLICE_BYTES);
    }
  }
}
