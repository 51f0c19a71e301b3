// The directory of a node's scheduled backups. It knows which files are of the node's store, and deletes
// only those.

import { DecodeError } from "@raftkv/core/codec";
import type { StateRestorer } from "@raftkv/core/replica";
import {
  BackupDamagedError,
  type BackupHeader,
  encodeBackup,
  readBackup,
} from "@raftkv/storage/backup";
import type { Host } from "../host/host.ts";
import {
  piecesOf,
  prepareDraft,
  scheduledAmong,
  type ScheduledBackup,
  scheduledPath,
  writeBackup,
} from "./files.ts";
import { provesLoss } from "./stores.ts";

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
  /** Abandons the file that is being written or read. */
  readonly signal: AbortSignal;
  /** Called whenever the disk has responded. */
  readonly onProgress: () => void;
  /** Called once for a backup that was good when it was written, and does not load. */
  readonly onDamaged: (error: Error) => void;
}

/** The scheduled backups in one directory. Its asynchronous methods are called one at a time. */
export class BackupDirectory {
  readonly #options: BackupDirectoryOptions;
  #listed: readonly ScheduledBackup[] = [];
  /** The files that this process wrote while the store had no id. */
  readonly #written = new Set<string>();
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
   * are of a lost store: nothing else does once this store has passed their revision.
   */
  get rotated(): readonly ScheduledBackup[] {
    const { own, others } = this;
    return own.length > 0 && others.some((other) => provesLoss(own[0]!, other))
      ? own.slice(1)
      : own;
  }

  /** The backups of other stores, and those whose store is uncertain. */
  get others(): readonly ScheduledBackup[] {
    return this.#listed.filter((backup) => !this.#isOfStore(backup));
  }

  /** Whether a backup is known not to load. */
  isDamaged({ path }: ScheduledBackup): boolean {
    return this.#damaged.has(path);
  }

  /** Reads the names of the files. */
  async list(): Promise<void> {
    const { host, directory, onProgress } = this.#options;
    this.#verified = null;
    try {
      this.#listed = scheduledAmong(await host.disk.list(directory) ?? [], directory);
    } catch (error) {
      this.#listed = [];
      throw error;
    }
    onProgress();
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
    const { directory, host: { disk } } = this.#options;
    const path = scheduledPath(directory, header, { storeId });
    await writeBackup(this.#paced(encodeBackup(header, slices)), {
      disk,
      path,
      draft,
      verify: (written) => this.#verify(path, written),
    });
    if (storeId === null) this.#written.add(path);
    this.#damaged.delete(path);
    await this.list();
    this.#verified = path;
    return path;
  }

  /**
   * Returns the backups that the node may delete, damaged ones first and then the oldest: all of this store
   * but the latest that loads. It reads that one, since a file may have been damaged after it was written.
   */
  async expendable(): Promise<readonly ScheduledBackup[]> {
    const own = this.rotated;
    if (own.length <= 1) return [];
    // A process that was killed may have left the latest with a name that a power cut takes away.
    await this.#options.host.disk.syncDirectory(this.#options.directory);
    for (const kept of own.toReversed()) {
      if (!await this.#isGood(kept)) continue;
      const rank = (backup: ScheduledBackup) => this.isDamaged(backup) ? 0 : 1;
      return own.filter((backup) => backup !== kept).sort((a, b) => rank(a) - rank(b));
    }
    return [];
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
  async sizeBytesOf({ path }: ScheduledBackup): Promise<number> {
    const status = await this.#options.host.disk.stat(path);
    this.#options.onProgress();
    return status?.sizeBytes ?? 0;
  }

  #isOfStore({ storeId, path }: ScheduledBackup): boolean {
    return storeId === null ? this.#written.has(path) : storeId === this.#options.machine.storeId;
  }

  async #isGood({ path }: ScheduledBackup): Promise<boolean> {
    if (path === this.#verified) return true;
    if (this.#damaged.has(path)) return false;
    try {
      await this.#verify(path, piecesOf(this.#options.host.disk, path));
    } catch (error) {
      if (!(error instanceof BackupDamagedError || error instanceof DecodeError)) throw error;
      this.#damaged.add(path);
      this.#options.onDamaged(error);
      return false;
    }
    this.#verified = path;
    return true;
  }

  async #verify(name: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
    await readBackup(this.#paced(pieces), { name, sink: this.#options.machine.verifier() });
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
