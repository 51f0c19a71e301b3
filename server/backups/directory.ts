// The directory of a node's scheduled backups. It tells the backups of the node's own store from
// others, and deletes only its own.
//
// A backup is "of a lost history" if it has the id of the node's store, but the store was rolled
// back since and no longer has all the writes in that backup.

import { join } from "node:path";
import { DecodeError } from "@raftkv/core/codec";
import {
  carriesStoreId,
  compareStoreHistoryWithBackup,
  provesStoreWithoutIdLost,
  type Relation,
} from "@raftkv/core/identity";
import type { SnapshotPoint } from "@raftkv/core/raft";
import {
  type ContentStatus,
  loadedSlices,
  type StateRestorer,
  type WithView,
} from "@raftkv/core/replica";
import {
  BackupDamagedError,
  type BackupHeader,
  encodeBackup,
  readBackup,
} from "@raftkv/storage/backup";
import type { Host } from "../host/host.ts";
import type { StoreView } from "../service/services.ts";
import {
  BackupGoneError,
  backupNamesWithLostMarker,
  LOST_HISTORY_MARKER_SUFFIX,
  parseScheduledBackupNames,
  readChunks,
  readHeader,
  type ScheduledBackup,
  scheduledPath,
  sweepDraftsAndPickNewPath,
  withStoreStartTime,
  writeBackup,
} from "./files.ts";

/** The state machine whose backups the directory holds. */
export interface BackedUpStateMachine {
  readonly revision: number;
  readonly storeId: string | null;
  verifier(): StateRestorer;
}

interface BackupDirectoryOptions {
  readonly directory: string;
  readonly host: Host;
  readonly machine: BackedUpStateMachine;
  readonly contents: ContentStatus;
  /** Aborts the backup that is being written or read. */
  readonly signal: AbortSignal;
  /** Called as the work on the disk makes progress, so that a hung disk can be detected. */
  readonly onProgress: () => void;
  /** Called once for each backup file that is found to be corrupt or cannot be decoded. */
  readonly onDamaged: (error: Error) => void;
}

/** A verifier for the backups of other stores. Only the digest of such a backup is checked. */
const ACCEPT_ALL_VERIFIER: StateRestorer = { push() {}, finish() {} };

/** What a node has learned about one backup file. */
interface BackupFileFacts {
  /** The log position and history in the backup's header; undefined if the header is corrupt. */
  readonly point: SnapshotPoint | undefined;
  /** The monotonic time at which the node first saw the file. */
  readonly seenMs: number;
  /** Whether the node's store continues this backup or has lost its history; unset until compared. */
  relation?: Relation;
  /** The size of the file when it was last verified successfully. */
  verifiedBytes?: number;
}

/**
 * Lists, writes, verifies and deletes the scheduled backups in one directory. Its asynchronous
 * methods must be called one at a time.
 */
export class BackupDirectory {
  readonly #options: BackupDirectoryOptions;
  #listed: readonly ScheduledBackup[] = [];
  /** The files that this process wrote while the store had no id. */
  readonly #written = new Set<string>();
  /** The files whose headers the node has read, by path. */
  readonly #examined = new Map<string, BackupFileFacts>();
  /**
   * The paths of the backups that have a `.lost` marker file, because the store was rolled back
   * since.
   */
  #markedLost: ReadonlySet<string> = new Set();
  readonly #damaged = new Set<string>();
  /** The path of the backup that was most recently verified since the directory was last listed. */
  #verified: string | null = null;

  constructor(options: BackupDirectoryOptions) {
    this.#options = options;
  }

  /**
   * The backups that certainly belong to this store and are not ahead of its revision, oldest
   * first.
   */
  get own(): readonly ScheduledBackup[] {
    const { revision } = this.#options.machine;
    return this.#listed.filter((backup) => this.#isOfStore(backup) && backup.revision <= revision);
  }

  /**
   * The backups of this store that take part in rotation, so that newer ones may replace them.
   * Files that the node cannot read are left out. So is the oldest backup while it proves that
   * backups without a store id belong to a lost store: once this store has passed their revision,
   * nothing else proves that.
   */
  get rotated(): readonly ScheduledBackup[] {
    const { others } = this;
    const own = this.own.filter(({ path }) => this.#examined.has(path));
    return own.length > 0 && others.some((other) => provesStoreWithoutIdLost(own[0]!, other))
      ? own.slice(1)
      : own;
  }

  /**
   * The backups that are not certainly this store's: those of other stores, those with writes that
   * it has lost in a rollback, and those whose store is unknown.
   */
  get others(): readonly ScheduledBackup[] {
    return this.#listed.filter((backup) => !this.#isOfStore(backup));
  }

  /** Whether a backup is known not to load. */
  isDamaged({ path }: ScheduledBackup): boolean {
    return this.#damaged.has(path);
  }

  /** Lists the directory again, and reads the headers of new backup files. */
  async list(): Promise<void> {
    const { host, directory, onProgress } = this.#options;
    this.#verified = null;
    try {
      const names = await host.disk.list(directory) ?? [];
      onProgress();
      const listed = parseScheduledBackupNames(names, directory);
      for (const { path } of listed) await this.#examine(path);
      this.#listed = listed.map((backup) =>
        withStoreStartTime(backup, this.#examined.get(backup.path)?.point)
      )
        .map((backup) => this.#withRelation(backup));
      this.#markedLost = new Set(
        backupNamesWithLostMarker(names).values().map((name) => join(directory, name)),
      );
    } catch (error) {
      this.#listed = [];
      throw error;
    }
    const paths = new Set(this.#listed.map(({ path }) => path));
    for (const path of new Set(this.#examined.keys()).difference(paths)) {
      this.#examined.delete(path);
      this.#damaged.delete(path);
    }
  }

  /**
   * Whether a backup that has this store's id has not yet been checked by
   * {@linkcode BackupDirectory.compareWith}.
   */
  get needsComparison(): boolean {
    return this.#uncompared.length > 0;
  }

  /**
   * Determines for each new backup with this store's id whether the store continues its history.
   * `store` must come from a linearizable read that began after the directory was listed.
   */
  compareWith(store: StoreView): void {
    for (const { path, revision } of this.#uncompared) {
      const examined = this.#examined.get(path)!;
      examined.relation = compareStoreHistoryWithBackup(store, { point: examined.point, revision });
    }
    this.#listed = this.#listed.map((backup) => this.#withRelation(backup));
  }

  /**
   * Creates a `.lost` marker file for each backup that holds writes which the store has lost in a
   * rollback, and deletes all other markers. The markers are needed because the evidence
   * disappears: the store passes the backup's revision again, and records only its recent terms.
   */
  async updateMarks(): Promise<void> {
    const { host: { disk }, directory, onProgress } = this.#options;
    const lost = new Set(
      this.#listed.filter((each) => each.isOfLostHistory).map(({ path }) => path),
    );
    for (const path of lost.difference(this.#markedLost)) {
      using mark = await disk.openWriter(path + LOST_HISTORY_MARKER_SUFFIX, "replace");
      await mark.sync();
      await disk.syncDirectory(directory);
      onProgress();
    }
    for (const path of this.#markedLost.difference(lost)) {
      await disk.remove(path + LOST_HISTORY_MARKER_SUFFIX);
    }
    this.#markedLost = lost;
  }

  /**
   * Verifies backups, newest first, until one is intact. A file that has passed before is read
   * again only if its size has changed.
   */
  async verifyLatest(backups: readonly ScheduledBackup[]): Promise<void> {
    for (const backup of backups.toReversed()) {
      const examined = this.#examined.get(backup.path);
      if (examined === undefined || this.isDamaged(backup)) continue;
      // Another member may have deleted it.
      const sizeBytes = (await this.#options.host.disk.stat(backup.path))?.sizeBytes;
      if (sizeBytes === undefined) continue;
      // A file that cannot be read now must not prevent the next backup.
      const isGood = sizeBytes === examined.verifiedBytes ||
        await this.#isIntact(backup).catch(() => false);
      this.#options.signal.throwIfAborted();
      if (!isGood) continue;
      examined.verifiedBytes = sizeBytes;
      return;
    }
  }

  /**
   * Creates the directory if it is missing, and returns a temporary path for writing the next
   * backup.
   */
  newDraft(): Promise<string> {
    return sweepDraftsAndPickNewPath(this.#options.directory, this.#options.host);
  }

  /** Writes and verifies a backup, and returns its path. */
  async write(
    header: BackupHeader,
    { storeId, slices, draft }: {
      readonly storeId: string | null;
      readonly slices: WithView<Iterable<Uint8Array>>;
      readonly draft: string;
    },
  ): Promise<string> {
    const { directory, machine, host: { disk, clock } } = this.#options;
    const path = scheduledPath(directory, header, { storeId });
    if (this.#markedLost.has(path)) {
      throw new Error(
        "Skipped: The backup would overwrite one from before the store was rolled back",
      );
    }
    await writeBackup(this.#paced(loadedSlices(encodeBackup(header, slices), slices.view)), {
      disk,
      path,
      draft,
      verify: (written) =>
        readBackup(this.#paced(written), { name: path, sink: machine.verifier() }),
    });
    if (storeId === null) this.#written.add(path);
    this.#damaged.delete(path);
    const verifiedBytes = await this.sizeBytesOf({ path });
    this.#examined.set(path, {
      point: header.point,
      seenMs: clock.nowMs(),
      relation: "same",
      verifiedBytes,
    });
    await this.list();
    this.#verified = path;
    return path;
  }

  /**
   * Returns the backups that the node may delete, corrupt ones first and then the oldest. These are
   * the backups in `rotated`, except the newest one that is intact. That one is read again to make
   * sure, since a file may become corrupt after it was written. If none is intact, all are kept.
   *
   * The members' contents may differ without anybody knowing it yet. So if they compare their
   * contents, the newest backup from before the last successful comparison is kept too, or the
   * oldest backup if there is no such one. It is returned only for the purpose `space`, last in the
   * list, and only while no difference is known.
   */
  async deletable(purpose: "rotation" | "space"): Promise<readonly ScheduledBackup[]> {
    try {
      return await this.#deletableAsListed(purpose);
    } catch (error) {
      // Another member has deleted backups since the listing, so the listing cannot be trusted.
      if (error instanceof BackupGoneError) return [];
      throw error;
    }
  }

  async #deletableAsListed(purpose: "rotation" | "space"): Promise<readonly ScheduledBackup[]> {
    const { contents, host, directory } = this.#options;
    const own = this.rotated;
    const latestFirst = own.toReversed();
    const agreedFirst = contents.isCompared
      ? [...latestFirst.filter((backup) => this.#precedesAgreement(backup)), ...own]
      : [];
    const keepsAgreed = purpose === "rotation" || contents.difference !== null;
    const mayStay = (backup: ScheduledBackup) =>
      backup === latestFirst[0] || (keepsAgreed && backup === agreedFirst[0]);
    if (own.every((backup) => mayStay(backup) && !this.isDamaged(backup))) return [];
    // A killed process may not have synced the directory, so a power cut could still lose the
    // newest backup. Sync before older ones are deleted.
    await host.disk.syncDirectory(directory);
    const latest = await this.#firstIntact(latestFirst);
    if (latest === undefined) return [];
    const agreed = await this.#firstIntact(agreedFirst);
    const rank = (backup: ScheduledBackup) =>
      this.isDamaged(backup) ? 0 : backup === agreed ? 2 : 1;
    return own.filter((backup) => backup !== latest && !(keepsAgreed && backup === agreed))
      .sort((a, b) => rank(a) - rank(b));
  }

  /** Deletes a backup that {@linkcode BackupDirectory.deletable} has returned. */
  async remove({ path }: ScheduledBackup): Promise<void> {
    await this.#options.host.disk.remove(path);
    this.#listed = this.#listed.filter((backup) => backup.path !== path);
    this.#written.delete(path);
    this.#damaged.delete(path);
    this.#options.onProgress();
  }

  /** Returns the size of a backup; 0 if another member has deleted it. */
  async sizeBytesOf({ path }: Pick<ScheduledBackup, "path">): Promise<number> {
    const status = await this.#options.host.disk.stat(path);
    this.#options.onProgress();
    return status?.sizeBytes ?? 0;
  }

  /**
   * Whether a backup dates from before the last comparison in which all members had equal contents.
   * It ignores the backup's timestamp, since another member with a different clock may have written
   * the file.
   */
  #precedesAgreement({ path, revision }: ScheduledBackup): boolean {
    const { agreement } = this.#options.contents;
    return agreement !== null && revision <= agreement.revision &&
      this.#examined.get(path)!.seenMs <= agreement.beganMs;
  }

  async #firstIntact(backups: readonly ScheduledBackup[]): Promise<ScheduledBackup | undefined> {
    for (const backup of backups) {
      if (await this.#isIntact(backup)) return backup;
    }
  }

  #isOfStore(backup: ScheduledBackup): boolean {
    if (backup.isOfLostHistory) return false;
    return this.#written.has(backup.path) || carriesStoreId(backup, this.#options.machine.storeId);
  }

  get #uncompared(): readonly ScheduledBackup[] {
    const { storeId } = this.#options.machine;
    return this.#listed.filter((backup) => {
      const examined = this.#examined.get(backup.path);
      return carriesStoreId(backup, storeId) && examined !== undefined &&
        examined.relation === undefined;
    });
  }

  /**
   * Sets `isOfLostHistory` from the comparison with the store, if that was conclusive. The
   * comparison overrules a `.lost` marker, because the operator may have brought the newer disk
   * back.
   */
  #withRelation(backup: ScheduledBackup): ScheduledBackup {
    const relation = this.#examined.get(backup.path)?.relation ?? "unknown";
    return relation === "unknown" ? backup : { ...backup, isOfLostHistory: relation === "other" };
  }

  async #examine(path: string): Promise<void> {
    const { host: { disk, clock }, onProgress } = this.#options;
    if (this.#examined.get(path)?.point !== undefined) return;
    try {
      const { point } = await readHeader(disk, path);
      this.#examined.set(path, { point, seenMs: clock.nowMs() });
      this.#damaged.delete(path);
    } catch (error) {
      // The file is gone, belongs to another user, or is of a later release. The next listing tries
      // again.
      if (!(error instanceof BackupDamagedError) || this.#examined.has(path)) return;
      this.#examined.set(path, { point: undefined, seenMs: clock.nowMs() });
      this.#onDamaged(path, error);
    } finally {
      onProgress();
    }
  }

  async #isIntact(backup: ScheduledBackup): Promise<boolean> {
    const { path } = backup;
    const { host: { disk }, machine } = this.#options;
    if (path === this.#verified) return true;
    if (this.#damaged.has(path)) return false;
    try {
      // Another store may have another state machine.
      const sink = this.#isOfStore(backup) ? machine.verifier() : ACCEPT_ALL_VERIFIER;
      await readBackup(this.#paced(readChunks(disk, path)), { name: path, sink });
    } catch (error) {
      if (!(error instanceof BackupDamagedError || error instanceof DecodeError)) throw error;
      this.#onDamaged(path, error);
      return false;
    }
    this.#verified = path;
    return true;
  }

  #onDamaged(path: string, error: Error): void {
    this.#damaged.add(path);
    this.#options.onDamaged(error);
  }

  /**
   * Passes chunks through and pauses for the scheduler around each, so that encoding or decoding a
   * backup does not block the thread.
   */
  async *#paced(
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { host: { scheduler }, signal, onProgress } = this.#options;
    for await (const chunk of chunks) {
      await scheduler.pause();
      signal.throwIfAborted();
      onProgress();
      yield chunk;
      await scheduler.pause();
    }
  }
}
