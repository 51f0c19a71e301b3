// The two newest snapshots of a directory. If one file is corrupt, the other and the log still hold
// the state.

import type { LogIndex, SnapshotMeta } from "@raftkv/core/raft";
import { CorruptLogError } from "../errors.ts";
import { Mutex } from "../mutex.ts";
import type { SnapshotWriter } from "./snapshot_writer.ts";
import { snapshotName } from "./snapshot_header.ts";
import type { Directory } from "../vfs/vfs.ts";

/** A complete snapshot file that the store keeps. */
export interface StoredSnapshot {
  /** Position, members, size and digest of the state. */
  readonly meta: SnapshotMeta;
  /** Offset of the state in the file. */
  readonly headerBytes: number;
}

/** The durable snapshots of an open directory. */
export class SnapshotStore {
  readonly #directory: Directory;
  readonly #mutex = new Mutex();
  /** Newest first. */
  #kept: readonly StoredSnapshot[];
  #isOlderRemoved = false;

  /**
   * Creates the store for the snapshots in `kept`, which were found when the directory was opened.
   */
  constructor(directory: Directory, kept: readonly StoredSnapshot[]) {
    this.#directory = directory;
    this.#kept = newestFirst(kept);
  }

  /** The newest snapshot, or null. */
  get newest(): SnapshotMeta | null {
    return this.#kept[0]?.meta ?? null;
  }

  /**
   * The index up to which the log may be compacted. It is the last index of the older of the two
   * snapshots, so that this snapshot and the log can rebuild the newer one. With only one snapshot
   * it is 0, unless `removeOlder` was called to free space: then it is the last index of that
   * snapshot.
   */
  get compactableIndex(): LogIndex {
    const needed = this.#kept[KEPT_SNAPSHOT_COUNT - 1] ??
      (this.#isOlderRemoved ? this.#kept[0] : undefined);
    return needed?.meta.last.index ?? 0 as LogIndex;
  }

  /**
   * Makes a written snapshot durable under its final name, and removes all but the newest two.
   *
   * @param options With `isGradual` false, the blocks of removed snapshots are freed at once, which
   *   delays other syncs.
   */
  publish(
    writer: SnapshotWriter,
    { meta, logReaches, isGradual = true }: {
      readonly meta: SnapshotMeta;
      readonly logReaches: boolean;
      readonly isGradual?: boolean;
    },
  ): Promise<void> {
    return this.#mutex.runExclusive(async () => {
      await writer.publish(meta.digest, logReaches);
      const others = this.#kept.filter((kept) => kept.meta.last.index !== meta.last.index);
      const all = newestFirst([...others, { meta, headerBytes: writer.headerBytes }]);
      this.#kept = all.slice(0, KEPT_SNAPSHOT_COUNT);
      for (const { meta } of all.slice(KEPT_SNAPSHOT_COUNT)) {
        await this.#directory.remove(snapshotName(meta.last.index), { isGradual });
      }
      if (all.length > KEPT_SNAPSHOT_COUNT) await this.#directory.sync();
    });
  }

  /**
   * Removes all but the newest snapshot to free space. The log that the newest one covers may then
   * be compacted. Returns whether a snapshot was removed.
   */
  removeOlder(): Promise<boolean> {
    return this.#mutex.runExclusive(async () => {
      const older = this.#kept.slice(1);
      this.#isOlderRemoved = this.#kept.length > 0;
      this.#kept = this.#kept.slice(0, 1);
      for (const { meta } of older) await this.#directory.remove(snapshotName(meta.last.index));
      if (older.length > 0) await this.#directory.sync();
      return older.length > 0;
    });
  }

  /** Removes the newest snapshot durably, because the log could not be reset to it. */
  removeNewest(index: LogIndex): Promise<void> {
    return this.#mutex.runExclusive(async () => {
      this.#kept = this.#kept.filter(({ meta }) => meta.last.index !== index);
      await this.#directory.remove(snapshotName(index));
      await this.#directory.sync();
    });
  }

  /** Reads a slice of a stored snapshot; null if it is not stored. */
  async read(
    index: LogIndex,
    { offsetBytes, bytesMax }: { readonly offsetBytes: number; readonly bytesMax: number },
  ): Promise<Uint8Array | null> {
    const kept = this.#find(index);
    if (kept === null) return null;
    const name = snapshotName(index);
    const wantedBytes = Math.max(0, Math.min(bytesMax, kept.meta.sizeBytes - offsetBytes));
    const bytes = new Uint8Array(wantedBytes);
    let readBytes: number;
    try {
      readBytes = await this.#readFile(name, kept.headerBytes + offsetBytes, bytes);
    } catch (error) {
      // The snapshot may have been removed while it was being opened.
      if (this.#find(index) === null) return null;
      throw error;
    }
    if (readBytes < wantedBytes) {
      // The snapshot may also have been removed, and so truncated, while it was being read.
      if (this.#find(index) === null) return null;
      throw new CorruptLogError({ file: name, offsetBytes: null, reason: "The file ends early" });
    }
    return bytes;
  }

  async #readFile(name: string, offsetBytes: number, target: Uint8Array): Promise<number> {
    const file = await this.#directory.open(name, "read");
    try {
      return await file.readAt(offsetBytes, target);
    } finally {
      file.close();
    }
  }

  #find(index: LogIndex): StoredSnapshot | null {
    return this.#kept.find(({ meta }) => meta.last.index === index) ?? null;
  }
}

const KEPT_SNAPSHOT_COUNT = 2;

function newestFirst(snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  return [...snapshots].sort((a, b) => b.meta.last.index - a.meta.last.index);
}
