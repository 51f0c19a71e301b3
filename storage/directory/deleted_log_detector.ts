// Detects that the files of an open store were deleted or replaced. The operating system still
// writes and syncs an open file that has been unlinked, but the next start would not find that
// file.

import { LostLogError, RetryableReadError } from "../errors.ts";
import type { Directory } from "../vfs/vfs.ts";
import type { Wal } from "../wal/wal.ts";
import { INCARNATION_FILE_NAME } from "./incarnation.ts";

type WalView = Pick<Wal, "segmentNames" | "durableEnd">;

/**
 * Size of the end of a batch: the fields and checksum of its commit record, which are never all
 * zero.
 */
const COMMIT_RECORD_TAIL_BYTES = 28;

/** While reads fail, every other unchecked end is forgotten each time that there are this many. */
const ENDS_MAX = 256;

/**
 * Detects that a store's log segments or its incarnation file were deleted or replaced while in
 * use.
 */
export class DeletedLogDetector {
  readonly #directory: Directory;
  readonly #wal: WalView;
  /** The file ids (see `Directory.fileId`) that the previous check found, by file name. */
  #ids: ReadonlyMap<string, string> = new Map();
  /** The end of the log at the last complete check, and at those since that could not read it. */
  #ends: WalView["durableEnd"][] = [];

  constructor(directory: Directory, wal: WalView) {
    this.#directory = directory;
    this.#wal = wal;
  }

  /**
   * Checks that the log segments and the incarnation file still exist, are the same files as at the
   * previous call, and that the end of the log is not blank, as it is after an older copy was
   * written over it.
   *
   * @throws {LostLogError} if a file is missing or overwritten, or another file has taken its name
   * @throws {RetryableReadError} if the end of the log cannot be read, which shows no loss
   */
  async check(): Promise<void> {
    const directory = this.#directory;
    if (directory.fileId === undefined) return;
    const ids = new Map<string, string>();
    for (const name of [INCARNATION_FILE_NAME, ...this.#wal.segmentNames]) {
      const id = await directory.fileId(name);
      const known = this.#ids.get(name);
      // The log may have removed a segment meanwhile.
      const isNeeded = name === INCARNATION_FILE_NAME
        ? known !== undefined
        : this.#wal.segmentNames.includes(name);
      if (isNeeded && (id === null || id !== (known ?? id))) throw this.#lost(name);
      if (id !== null) ids.set(name, id);
    }
    this.#ids = ids;
    // Copying an older version over a segment keeps its file id, but leaves zeros between the end
    // of that version and later batches. So check that the last commit records are still there.
    const before = this.#ends.at(-1);
    const now = this.#wal.durableEnd;
    if (this.#ends.length >= ENDS_MAX) this.#ends = this.#ends.filter((_, at) => at % 2 === 1);
    if (before?.name !== now.name || before.offsetBytes !== now.offsetBytes) this.#ends.push(now);
    for (const end of this.#ends) {
      if (await this.#isBlankBefore(end)) throw this.#lost(end.name);
    }
    this.#ends = [now];
  }

  async #isBlankBefore({ name, offsetBytes }: WalView["durableEnd"]): Promise<boolean> {
    const commit = new Uint8Array(COMMIT_RECORD_TAIL_BYTES);
    try {
      const file = await this.#directory.open(name, "read");
      await file.readAt(offsetBytes - COMMIT_RECORD_TAIL_BYTES, commit).finally(() => file.close());
    } catch (error) {
      // A missing file is reported by the next check.
      if (await this.#directory.fileId?.(name) === null) return false;
      throw new RetryableReadError(error);
    }
    return commit.every((byte) => byte === 0) && this.#wal.segmentNames.includes(name);
  }

  #lost(name: string): LostLogError {
    const reason = `The directory or its file "${name}" was deleted or replaced while the node ran`;
    return new LostLogError({ file: this.#directory.path, offsetBytes: null, reason });
  }
}
