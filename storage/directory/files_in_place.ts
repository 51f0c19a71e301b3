// Notices that the files of an open store were deleted or replaced. The system still writes and syncs an
// open file that has lost its name, but the next start would not find it.

import { LostLogError } from "../errors.ts";
import { isOutOfFiles } from "../vfs/deno_vfs.ts";
import type { Directory } from "../vfs/vfs.ts";
import type { Wal } from "../wal/wal.ts";
import { INCARNATION_NAME } from "./incarnation.ts";

type Log = Pick<Wal, "segmentNames" | "durableEnd">;

/** The last bytes of a batch: the fields and the checksum of its commit, which are never blank. */
const COMMIT_BYTES = 28;

/** The segments of one store's log, and the file of its incarnation if it has one. */
export class FilesInPlace {
  readonly #directory: Directory;
  readonly #wal: Log;
  /** The ids of the files at the last check, by their names. */
  #ids: ReadonlyMap<string, string> = new Map();
  /** The end of the log at the last check. */
  #end: Log["durableEnd"] | null = null;

  constructor(directory: Directory, wal: Log) {
    this.#directory = directory;
    this.#wal = wal;
  }

  /**
   * Checks that the files have their names, are those of the last call, and still hold the log.
   *
   * @throws {LostLogError} if one is gone or overwritten, or another file has its name
   */
  async check(): Promise<void> {
    const directory = this.#directory;
    if (directory.fileId === undefined) return;
    const ids = new Map<string, string>();
    for (const name of [INCARNATION_NAME, ...this.#wal.segmentNames]) {
      const id = await directory.fileId(name);
      const known = this.#ids.get(name);
      // The log may have removed a segment meanwhile.
      const isNeeded = name === INCARNATION_NAME
        ? known !== undefined
        : this.#wal.segmentNames.includes(name);
      if (isNeeded && (id === null || id !== (known ?? id))) throw this.#lost(name);
      if (id !== null) ids.set(name, id);
    }
    this.#ids = ids;
    // An older copy that is written over a file keeps its id. Later batches then follow a gap.
    const before = this.#end;
    const now = this.#wal.durableEnd;
    const hasGrown = before?.name !== now.name || before.offsetBytes !== now.offsetBytes;
    for (const end of before !== null && hasGrown ? [before, now] : [now]) {
      if (await this.#isBlankBefore(end)) throw this.#lost(end.name);
    }
    this.#end = now;
  }

  async #isBlankBefore({ name, offsetBytes }: Log["durableEnd"]): Promise<boolean> {
    const commit = new Uint8Array(COMMIT_BYTES);
    try {
      const file = await this.#directory.open(name, "read");
      await file.readAt(offsetBytes - COMMIT_BYTES, commit).finally(() => file.close());
    } catch (error) {
      // The next check finds a file that is missing.
      if (isOutOfFiles(error) || await this.#directory.fileId?.(name) === null) return false;
      throw error;
    }
    return commit.every((byte) => byte === 0) && this.#wal.segmentNames.includes(name);
  }

  #lost(name: string): LostLogError {
    const reason = `The directory or its file "${name}" was deleted or replaced while the node ran`;
    return new LostLogError({ file: this.#directory.path, offsetBytes: null, reason });
  }
}
