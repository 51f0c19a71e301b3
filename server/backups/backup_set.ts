// The backup files in one of a node's targets. It tells the backups of the node's own store from others,
// and deletes only its own.
//
// A backup is "of a lost history" if it has the id of the node's store, but the store was rolled
// back since and no longer has all the writes in that backup.

import { DecodeError } from "@raftkv/core/codec";
import {
  carriesStoreId,
  compareStoreHistoryWithBackup,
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
  backupNamesWithLostMarker,
  LOST_HISTORY_MARKER_SUFFIX,
  parseScheduledBackupNames,
  readHeader,
  type ScheduledBackup,
  scheduledPath,
} from "./files.ts";
import { chainPointOf, type StoredPoint } from "./log_chain.ts";
import { BackupGoneError, type BackupTarget, pathIn, type StoredFile } from "./target.ts";

/** The state machine whose backups the target holds. */
export interface BackedUpStateMachine {
  readonly revision: number;
  readonly storeId: string | null;
  verifier(): StateRestorer;
}

interface BackupSetOptions {
  readonly target: BackupTarget;
  /** The time between two scheduled backups. */
  readonly intervalMs: number;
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
 * Lists, writes, verifies and deletes the scheduled backups in one target. Its asynchronous
 * methods must be called one at a time.
 */
export class BackupSet {
  readonly #options: BackupSetOptions;
  #listed: readonly ScheduledBackup[] = [];
  /** What the target says of each listed file, by path. */
  #files: ReadonlyMap<string, StoredFile> = new Map();
  /** The files whose headers the node has read, by path. */
  readonly #examined = new Map<string, BackupFileFacts>();
  /**
   * The paths of the backups that have a `.lost` marker file, because the store was rolled back
   * since.
   */
  #markedLost: ReadonlySet<string> = new Set();
  readonly #damaged = new Set<string>();
  /** The path of the backup that was most recently verified since the target was last listed. */
  #verified: string | null = null;

  constructor(options: BackupSetOptions) {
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
   * Files that the node cannot read are left out.
   */
  get rotated(): readonly ScheduledBackup[] {
    return this.own.filter(({ path }) => this.#examined.has(path));
  }

  /** Those of `own` that are not known to be damaged. */
  get intact(): readonly ScheduledBackup[] {
    return this.own.filter((backup) => !this.isDamaged(backup));
  }

  /** The states in those of `rotated` that are not known to be damaged. */
  get points(): readonly StoredPoint[] {
    return this.rotated.flatMap((backup) => {
      const { path, revision, takenAtMs: timeMs } = backup;
      const { point } = this.#examined.get(path)!;
      if (point === undefined || this.isDamaged(backup)) return [];
      return { ...chainPointOf(point, { revision, timeMs }), path };
    });
  }

  /** Whether the newest of `points` has been verified, so that the log before it is not needed. */
  get isNewestVerified(): boolean {
    return this.#examined.get(this.points.at(-1)?.path ?? "")?.verifiedBytes !== undefined;
  }

  /** Whether the newest of `intact` has a key other than the first. */
  get hasEarlierKey(): boolean {
    return this.#files.get(this.intact.at(-1)?.path ?? "")?.key === "earlier";
  }

  /** The newest backup of the store, if the node has no key for it. */
  get locked(): ScheduledBackup | undefined {
    const newest = this.#listed.findLast((backup) => this.#isOfStore(backup));
    return this.#files.get(newest?.path ?? "")?.key === "unknown" ? newest : undefined;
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

  /** Lists the target again, and reads the headers of new backup files of the store. */
  async list(): Promise<void> {
    const { target, machine, onProgress } = this.#options;
    const directory = target.location;
    this.#verified = null;
    try {
      const files = await target.list("");
      onProgress();
      const names = files.map(({ name }) => name);
      this.#files = new Map(files.map((file) => [pathIn(directory, file.name), file]));
      const listed = parseScheduledBackupNames(names, directory);
      for (const backup of listed) {
        if (carriesStoreId(backup, machine.storeId)) await this.#examine(backup.path);
      }
      this.#listed = listed.map((backup) => this.#withRelation(backup));
      this.#markedLost = new Set(
        backupNamesWithLostMarker(names).values().map((name) => pathIn(directory, name)),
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
   * {@linkcode BackupSet.compareWith}.
   */
  get needsComparison(): boolean {
    return this.#uncompared.length > 0;
  }

  /**
   * Determines for each new backup with this store's id whether the store continues its history.
   * `store` must come from a linearizable read that began after the target was listed.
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
    const { target, onProgress } = this.#options;
    const lost = new Set(
      this.#listed.filter((each) => each.isOfLostHistory).map(({ path }) => path),
    );
    for (const path of lost.difference(this.#markedLost)) {
      await target.put(path + LOST_HISTORY_MARKER_SUFFIX, []);
      onProgress();
    }
    for (const path of this.#markedLost.difference(lost)) {
      await target.remove(path + LOST_HISTORY_MARKER_SUFFIX);
    }
    this.#markedLost = lost;
  }

  /**
   * Verifies backups, newest first, until one is intact. A file that has passed before is read
   * again only if its size has changed.
   */
  async verifyLatest(): Promise<void> {
    for (const backup of this.intact.toReversed()) {
      const examined = this.#examined.get(backup.path);
      if (examined === undefined) continue;
      // Another member may have deleted it.
      const sizeBytes = await this.#options.target.sizeBytesOf(backup.path);
      if (sizeBytes === null) continue;
      // A file that cannot be read now must not prevent the next backup.
      const isGood = sizeBytes === examined.verifiedBytes ||
        await this.#isIntact(backup).catch(() => false);
      this.#options.signal.throwIfAborted();
      if (!isGood) continue;
      examined.verifiedBytes = sizeBytes;
      return;
    }
  }

  /** Writes and verifies a backup, and returns its path. */
  async write(
    header: BackupHeader,
    { storeId, slices }: {
      readonly storeId: string;
      readonly slices: WithView<Iterable<Uint8Array>>;
    },
  ): Promise<string> {
    const { target, machine } = this.#options;
    // A bucket cannot reserve a name. With the index in it, backups of one name have the same state.
    const parts = { storeId, ...target.isRemote && { index: header.point.last.index } };
    const chunks = this.#paced(loadedSlices(encodeBackup(header, slices), slices.view));
    let path: string;
    const verify = (written: AsyncIterable<Uint8Array>) =>
      readBackup(this.#paced(written), { name: path, sink: machine.verifier() });
    // No name gets two contents. The header keeps the exact time.
    for (let { takenAtMs } = header;; takenAtMs += 1_000) {
      path = scheduledPath(target.location, { ...header, takenAtMs }, parts);
      if (await target.sizeBytesOf(path) === null && await target.put(path, chunks, verify)) break;
    }
    const verifiedBytes = await this.sizeBytesOf({ path });
    this.#examined.set(path, {
      point: header.point,
      seenMs: this.#options.host.clock.nowMs(),
      relation: "same",
      verifiedBytes,
    });
    await this.list();
    this.#verified = path;
    return path;
  }

  /**
   * Returns the backups that the node may delete, corrupt ones first, then those that share their
   * interval with an earlier one, and then the oldest. These are the backups in `rotated`, except the newest one that is intact. That one is read again to make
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
    const { contents, target, intervalMs } = this.#options;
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
    await target.sync();
    const latest = await this.#firstIntact(latestFirst);
    if (latest === undefined) return [];
    const agreed = await this.#firstIntact(agreedFirst);
    const intervals = Map.groupBy(
      own.filter((backup) => !this.isDamaged(backup)),
      ({ takenAtMs }) => Math.floor(takenAtMs / intervalMs),
    );
    const firsts = new Set(intervals.values().map(([first]) => first));
    const rank = (backup: ScheduledBackup) =>
      this.isDamaged(backup) ? 0 : backup === agreed ? 3 : firsts.has(backup) ? 2 : 1;
    return own.filter((backup) => backup !== latest && !(keepsAgreed && backup === agreed))
      .sort((a, b) => rank(a) - rank(b));
  }

  /** Deletes a backup that {@linkcode BackupSet.deletable} has returned. */
  async remove({ path }: ScheduledBackup): Promise<void> {
    await this.#options.target.remove(path);
    this.#listed = this.#listed.filter((backup) => backup.path !== path);
    this.#damaged.delete(path);
    this.#options.onProgress();
  }

  /** Returns the size of a backup; 0 if another member has deleted it. */
  async sizeBytesOf({ path }: Pick<ScheduledBackup, "path">): Promise<number> {
    const sizeBytes = await this.#options.target.sizeBytesOf(path);
    this.#options.onProgress();
    return sizeBytes ?? 0;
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
    return !backup.isOfLostHistory && carriesStoreId(backup, this.#options.machine.storeId);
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
    const { target, host: { clock }, onProgress } = this.#options;
    if (this.#examined.get(path)?.point !== undefined) return;
    try {
      const { point } = await readHeader(target, path);
      this.#examined.set(path, { point, seenMs: clock.nowMs() });
      this.#damaged.delete(path);
    } catch (error) {
      // The file is gone, belongs to another user, has another key, or is of a later release. The next
      // listing tries again.
      if (!(error instanceof BackupDamagedError) || this.#examined.has(path)) return;
      this.#examined.set(path, { point: undefined, seenMs: clock.nowMs() });
      this.#onDamaged(path, error);
    } finally {
      onProgress();
    }
  }

  async #isIntact({ path }: ScheduledBackup): Promise<boolean> {
    const { target, machine } = this.#options;
    if (path === this.#verified) return true;
    if (this.#damaged.has(path)) return false;
    try {
      if (target.isRemote && !this.#files.get(path)?.isIncomplete) return true;
      await readBackup(this.#paced(target.get(path)), { name: path, sink: machine.verifier() });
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
   * backup does not block the thread. A pause for every chunk would let heavy writes starve it.
   */
  async *#paced(
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { host: { scheduler }, signal, onProgress } = this.#options;
    for await (const chunk of chunks) {
      if (scheduler.isSpent) await scheduler.pause();
      signal.throwIfAborted();
      onProgress();
      yield chunk;
      if (scheduler.isSpent) await scheduler.pause();
    }
  }
}
