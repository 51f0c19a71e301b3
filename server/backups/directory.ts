// The directory of a node's scheduled backups. It knows which files are of the node's store and its
// history, and deletes only those.

import { join } from "node:path";
import { DecodeError } from "@raftkv/core/codec";
import {
  compareWithBackup,
  namesStore,
  provesStoreLost,
  type Relation,
} from "@raftkv/core/identity/internal";
import type { SnapshotPoint } from "@raftkv/core/raft";
import type { ContentStatus, StateRestorer } from "@raftkv/core/replica";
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
  LOST_SUFFIX,
  markedAmong,
  piecesOf,
  prepareDraft,
  readHeader,
  scheduledAmong,
  type ScheduledBackup,
  scheduledPath,
  withStoreStart,
  writeBackup,
} from "./files.ts";

/** The state machine whose backups the directory holds. */
export interface BackedUpMachine {
  readonly revision: number;
  readonly storeId: string | null;
  verifier(): StateRestorer;
}

/** Dependencies of the directory. */
export interface BackupDirectoryOptions {
  /** Its path. */
  readonly directory: string;
  readonly host: Host;
  readonly machine: BackedUpMachine;
  readonly contents: ContentStatus;
  /** Abandons the file that is being written or read. */
  readonly signal: AbortSignal;
  /** Called whenever the disk has responded. */
  readonly onProgress: () => void;
  /** Called once for a backup that was good when it was written, and does not load. */
  readonly onDamaged: (error: Error) => void;
}

/** The verifier of a state that the node cannot check: the digest of a backup decides. */
export const TRUSTING: StateRestorer = { push() {}, finish() {} };

/** The facts that a node has learned about a file. */
interface Examined {
  /** The point in its header; undefined if that is damaged. */
  readonly point: SnapshotPoint | undefined;
  /** The monotonic time at which the node first saw it. */
  readonly seenMs: number;
  /** Its relation to the history of the node's store, once the node has compared them. */
  relation?: Relation;
  /** Its size when it last loaded. */
  soundBytes?: number;
}

/** The scheduled backups in one directory. Its asynchronous methods are called one at a time. */
export class BackupDirectory {
  readonly #options: BackupDirectoryOptions;
  #listed: readonly ScheduledBackup[] = [];
  /** The files that this process wrote while the store had no id. */
  readonly #written = new Set<string>();
  /** The files whose headers the node has read, by path. */
  readonly #examined = new Map<string, Examined>();
  /** The paths of the backups that the directory marks as of a lost history. */
  #marked: ReadonlySet<string> = new Set();
  readonly #damaged = new Set<string>();
  /** The file that was read and found good since the last listing. */
  #verified: string | null = null;

  constructor(options: BackupDirectoryOptions) {
    this.#options = options;
  }

  /** The backups that are certainly of this store and not ahead of it, the latest last. */
  get own(): readonly ScheduledBackup[] {
    const { revision } = this.#options.machine;
    return this.#listed.filter((backup) => this.#isOfStore(backup) && backup.revision <= revision);
  }

  /**
   * The own backups that later ones replace. The first one stays while it proves that backups without an id
   * are of a lost store: nothing else does once this store has passed their revision. A file that the node
   * cannot read stays, too.
   */
  get rotated(): readonly ScheduledBackup[] {
    const { others } = this;
    const own = this.own.filter(({ path }) => this.#examined.has(path));
    return own.length > 0 && others.some((other) => provesStoreLost(own[0]!, other))
      ? own.slice(1)
      : own;
  }

  /** The backups of other stores, of a lost history, and those whose store is uncertain. */
  get others(): readonly ScheduledBackup[] {
    return this.#listed.filter((backup) => !this.#isOfStore(backup));
  }

  /** Whether a backup is known not to load. */
  isDamaged({ path }: ScheduledBackup): boolean {
    return this.#damaged.has(path);
  }

  /** Reads the names of the files, and the headers of new ones. */
  async list(): Promise<void> {
    const { host, directory, onProgress } = this.#options;
    this.#verified = null;
    try {
      const names = await host.disk.list(directory) ?? [];
      onProgress();
      const listed = scheduledAmong(names, directory);
      for (const { path } of listed) await this.#examine(path);
      this.#listed = listed.map((backup) =>
        withStoreStart(backup, this.#examined.get(backup.path)?.point)
      )
        .map((backup) => this.#withRelation(backup));
      this.#marked = new Set(markedAmong(names).values().map((name) => join(directory, name)));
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

  /** Whether a backup with the store's id awaits {@linkcode BackupDirectory.compareWith}. */
  get needsComparison(): boolean {
    return this.#uncompared.length > 0;
  }

  /** Compares new backups with the store's state after a linearizable read that followed the listing. */
  compareWith(store: StoreView): void {
    for (const { path, revision } of this.#uncompared) {
      const examined = this.#examined.get(path)!;
      examined.relation = compareWithBackup(store, { point: examined.point, revision });
    }
    this.#listed = this.#listed.map((backup) => this.#withRelation(backup));
  }

  /**
   * Marks the backups of a lost history, and deletes all other marks. The proof does not last: the store
   * passes their revision, and records only its recent terms.
   */
  async updateMarks(): Promise<void> {
    const { host: { disk }, directory, onProgress } = this.#options;
    const lost = new Set(
      this.#listed.filter((each) => each.isOfLostHistory).map(({ path }) => path),
    );
    for (const path of lost.difference(this.#marked)) {
      using mark = await disk.openWriter(path + LOST_SUFFIX, "replace");
      await mark.sync();
      await disk.syncDirectory(directory);
      onProgress();
    }
    for (const path of this.#marked.difference(lost)) await disk.remove(path + LOST_SUFFIX);
    this.#marked = lost;
  }

  /** Reads backups from the last one back until one loads. It reads a file again if its size changes. */
  async verifyLatest(backups: readonly ScheduledBackup[]): Promise<void> {
    for (const backup of backups.toReversed()) {
      const examined = this.#examined.get(backup.path);
      if (examined === undefined || this.isDamaged(backup)) continue;
      // Another member may have deleted it.
      const sizeBytes = (await this.#options.host.disk.stat(backup.path))?.sizeBytes;
      if (sizeBytes === undefined) continue;
      // A file that cannot be read now must not prevent the next backup.
      const isGood = sizeBytes === examined.soundBytes ||
        await this.#isGood(backup).catch(() => false);
      this.#options.signal.throwIfAborted();
      if (!isGood) continue;
      examined.soundBytes = sizeBytes;
      return;
    }
  }

  /** Creates the directory if it is missing, and returns the path for the next backup's draft. */
  newDraft(): Promise<string> {
    return prepareDraft(this.#options.directory, this.#options.host);
  }

  /** Writes and verifies a backup, and returns its path. */
  async write(
    header: BackupHeader,
    { storeId, slices, draft }: {
      readonly storeId: string | null;
      readonly slices: Iterable<Uint8Array>;
      readonly draft: string;
    },
  ): Promise<string> {
    const { directory, machine, host: { disk, clock } } = this.#options;
    const path = scheduledPath(directory, header, { storeId });
    if (this.#marked.has(path)) {
      throw new Error(
        "Skipped: The backup would overwrite one from before the store was rolled back",
      );
    }
    await writeBackup(this.#paced(encodeBackup(header, slices)), {
      disk,
      path,
      draft,
      verify: (written) =>
        readBackup(this.#paced(written), { name: path, sink: machine.verifier() }),
    });
    if (storeId === null) this.#written.add(path);
    this.#damaged.delete(path);
    const soundBytes = await this.sizeBytesOf({ path });
    this.#examined.set(path, {
      point: header.point,
      seenMs: clock.nowMs(),
      relation: "same",
      soundBytes,
    });
    await this.list();
    this.#verified = path;
    return path;
  }

  /**
   * Returns the backups that the node may delete, damaged ones first and then the oldest: all of this store
   * but the latest that loads. It reads that one, since a file may have been damaged after it was written.
   *
   * The members may differ without knowing it yet, so the last backup from before their last agreement stays,
   * too, or the oldest if the node knows of none. It goes only for `space`, last, and while no difference stands.
   */
  async expendable(purpose: "rotation" | "space"): Promise<readonly ScheduledBackup[]> {
    try {
      return await this.#expendableAsListed(purpose);
    } catch (error) {
      // Another member has rotated since the listing, which then proves nothing.
      if (error instanceof BackupGoneError) return [];
      throw error;
    }
  }

  async #expendableAsListed(purpose: "rotation" | "space"): Promise<readonly ScheduledBackup[]> {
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
    // A process that was killed may have left the latest with a name that a power cut takes away.
    await host.disk.syncDirectory(directory);
    const latest = await this.#firstGood(latestFirst);
    if (latest === undefined) return [];
    const agreed = await this.#firstGood(agreedFirst);
    const rank = (backup: ScheduledBackup) =>
      this.isDamaged(backup) ? 0 : backup === agreed ? 2 : 1;
    return own.filter((backup) => backup !== latest && !(keepsAgreed && backup === agreed))
      .sort((a, b) => rank(a) - rank(b));
  }

  /** Deletes a backup that {@linkcode BackupDirectory.expendable} has returned. */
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

  /** No date decides this, since another member with another clock may have written the file. */
  #precedesAgreement({ path, revision }: ScheduledBackup): boolean {
    const { agreement } = this.#options.contents;
    return agreement !== null && revision <= agreement.revision &&
      this.#examined.get(path)!.seenMs <= agreement.beganMs;
  }

  async #firstGood(backups: readonly ScheduledBackup[]): Promise<ScheduledBackup | undefined> {
    for (const backup of backups) {
      if (await this.#isGood(backup)) return backup;
    }
  }

  #isOfStore(backup: ScheduledBackup): boolean {
    if (backup.isOfLostHistory) return false;
    return this.#written.has(backup.path) || namesStore(backup, this.#options.machine.storeId);
  }

  get #uncompared(): readonly ScheduledBackup[] {
    const { storeId } = this.#options.machine;
    return this.#listed.filter((backup) => {
      const examined = this.#examined.get(backup.path);
      return namesStore(backup, storeId) && examined !== undefined &&
        examined.relation === undefined;
    });
  }

  /** Lets a proof overrule the mark of a backup: the operator may have brought the newer disk back. */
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
      // The file is gone, or is of another user or a later release. The next listing tries again.
      if (!(error instanceof BackupDamagedError) || this.#examined.has(path)) return;
      this.#examined.set(path, { point: undefined, seenMs: clock.nowMs() });
      this.#onDamaged(path, error);
    } finally {
      onProgress();
    }
  }

  async #isGood(backup: ScheduledBackup): Promise<boolean> {
    const { path } = backup;
    const { host: { disk }, machine } = this.#options;
    if (path === this.#verified) return true;
    if (this.#damaged.has(path)) return false;
    try {
      // Another store may have another state machine.
      const sink = this.#isOfStore(backup) ? machine.verifier() : TRUSTING;
      await readBackup(this.#paced(piecesOf(disk, path)), { name: path, sink });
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

  /** Lets the node encode or decode each piece in a slice of the scheduler. */
  async *#paced(
    pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { host: { scheduler }, signal, onProgress } = this.#options;
    for await (const piece of pieces) {
      await scheduler.pause();
      signal.throwIfAborted();
      onProgress();
      yield piece;
      await scheduler.pause();
    }
  }
}
