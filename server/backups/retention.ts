// Decides how much a target keeps of a running store: `--backup-keep` backups, and as much log as fits
// beside them into the space of one more. In a directory, both give way to the node's data. Age alone
// deletes nothing.

import type { ContentStatus } from "@raftkv/core/replica";
import type { Host } from "../host/host.ts";
import type { BackupSet } from "./backup_set.ts";
import { type DataDirectorySpaceNeeds, spareBytesBesideData } from "./disk_space.ts";
import type { StoredLog } from "./stored_log.ts";
import type { BackupTarget } from "./target.ts";

/** The space that the log may take however small the store is: in a directory, and in a bucket. */
const LOG_BYTES_MIN = { local: 16_777_216, remote: 1_073_741_824 };

const NO_SPACE_MESSAGE =
  "Skipped: A backup would fill the disk, or take the space that the log needs";

/** The node whose backups a target keeps, as far as their space depends on it. */
export interface RetainingNode {
  readonly host: Host;
  readonly keep: number;
  readonly contents: ContentStatus;
  /** Returns the size of the store, which no backup of it exceeds. */
  readonly sizeBytesMax: () => number;
  /** Returns the needs of the data directory; null if the node has none. */
  readonly dataNeeds: () => DataDirectorySpaceNeeds | null;
}

interface RetentionOptions extends RetainingNode {
  readonly target: BackupTarget;
  readonly backups: BackupSet;
  readonly log: StoredLog;
}

/** Deletes the oldest backups and pieces of one target. Its calls must not overlap those of the backups. */
export class Retention {
  /** Whether backups were deleted for lack of space, and there have been fewer than `keep` since. */
  hasDeletedForSpace = false;
  readonly #options: RetentionOptions;
  /** The sizes of the store's backups. */
  #sizes: readonly number[] = [];
  #isTrimDue = false;

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  /** Whether the log after the newest backup has outgrown its space, so that a backup should follow. */
  get isLogTooLong(): boolean {
    return this.#options.log.currentBytes > Math.max(this.#logBytesMax, this.#storeBytes);
  }

  /** A store that has shrunk, perhaps by mistake, counts as large as its largest backup. */
  get #storeBytes(): number {
    return Math.max(this.#options.sizeBytesMax(), ...this.#sizes);
  }

  /** The space that the log may take while the next backup is being written. */
  get #logBytesMax(): number {
    const { keep, target } = this.#options;
    const takenBytes = this.#sizes.reduce((sum, size) => sum + size, this.#sizes.at(-1) ?? 0);
    const bytesMin = LOG_BYTES_MIN[target.isRemote ? "remote" : "local"];
    return Math.max((keep + 1) * this.#storeBytes - takenBytes, bytesMin);
  }

  /** Notes the sizes of the backups, after a listing. */
  async measure(): Promise<void> {
    const { backups } = this.#options;
    this.#sizes = await Array.fromAsync(backups.own, (backup) => backups.sizeBytesOf(backup));
    this.#isTrimDue = true;
  }

  /** Deletes the log that exceeds its space and, with `rotates`, the backups that exceed `keep`. */
  async apply({ rotates }: { readonly rotates: boolean }): Promise<void> {
    const { contents, keep, log } = this.#options;
    if (rotates) await this.#rotate(keep);
    // While the replicas differ, any moment may be the last good one.
    if (contents.difference !== null) return;
    if (this.#isTrimDue || log.sizeBytes > this.#logBytesMax) await this.#trim(this.#logBytesMax);
    this.#isTrimDue = false;
  }

  /**
   * Makes room for a new backup. Where the log has taken its space, the backup that the new one would
   * replace goes first.
   *
   * @throws {Error} if the disk has no room
   */
  async prepareForBackup(sizeBytes: number): Promise<void> {
    const { keep, log } = this.#options;
    if (keep > 2 && log.currentBytes > this.#logBytesMax) await this.#rotate(keep - 1);
    await this.requireSpaceFor(sizeBytes);
  }

  /** @throws {Error} if `freeSpaceFor` fails */
  async requireSpaceFor(sizeBytes: number): Promise<void> {
    if (!await this.freeSpaceFor(sizeBytes)) throw new Error(NO_SPACE_MESSAGE);
  }

  /** Returns the bytes by which the target may grow. It is negative if the node's data needs some back. */
  async spareBytes(): Promise<number> {
    const { target, host: { disk }, dataNeeds } = this.#options;
    if (target.isRemote) return Infinity;
    return await spareBytesBesideData(target.location, { disk, data: dataNeeds() });
  }

  /**
   * Deletes the old log and then the oldest backups, until the data directory has the space it needs,
   * and `sizeBytes` more are free. Returns whether that succeeded. If it cannot succeed, it deletes only
   * the backups that the data directory needs, and after them the newest log.
   */
  async freeSpaceFor(sizeBytes: number): Promise<boolean> {
    const { backups, log, keep } = this.#options;
    if (await this.spareBytes() >= sizeBytes) return true;
    await this.#trim(0);
    let spareBytes = await this.spareBytes();
    if (spareBytes >= sizeBytes) return true;
    const deletable = await backups.deletable("space");
    const sizes = await Array.fromAsync(deletable, (backup) => backups.sizeBytesOf(backup));
    const fits = sizes.reduce((sum, size) => sum + size, spareBytes) >= sizeBytes;
    for (const [at, backup] of deletable.entries()) {
      if (spareBytes >= (fits ? sizeBytes : 0)) break;
      await backups.remove(backup);
      spareBytes += sizes[at]!;
      this.hasDeletedForSpace = backups.own.length < keep;
    }
    // The next backup holds all that this log does, and must not be kept out by it.
    const isLogInTheWay = spareBytes < 0 ||
      (!fits && sizeBytes >= this.#options.sizeBytesMax() &&
        spareBytes + log.sizeBytes >= sizeBytes);
    if (!isLogInTheWay) return fits;
    await log.clear();
    return await this.spareBytes() >= sizeBytes;
  }

  /** Deletes the old log and the oldest backup, after a write has failed for lack of space. */
  async removeOldest(): Promise<void> {
    const { backups } = this.#options;
    await this.#trim(0);
    const [oldest] = await backups.deletable("space");
    if (oldest === undefined) return;
    await backups.remove(oldest);
    this.hasDeletedForSpace = true;
  }

  async #trim(bytesMax: number): Promise<void> {
    const { backups, log } = this.#options;
    if (!backups.isNewestVerified) return;
    await log.trim(bytesMax, { keepsOrphans: backups.rotated.length < backups.own.length });
  }

  async #rotate(count: number): Promise<void> {
    const { backups } = this.#options;
    // A new file has appeared. Delete nothing until the next check has compared it with the store.
    if (backups.needsComparison) return;
    const needed = this.#options.log.neededByForeign;
    const mayGo = ({ path }: { readonly path: string }) => !needed.has(path);
    const excess = backups.rotated.filter(mayGo).length - count;
    if (excess >= 0) this.hasDeletedForSpace = false;
    if (excess <= 0) return;
    for (const backup of (await backups.deletable("rotation")).filter(mayGo).slice(0, excess)) {
      await backups.remove(backup);
    }
  }
}
