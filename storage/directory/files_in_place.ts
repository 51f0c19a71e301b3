/**
 * Notices that the files of an open store were deleted or replaced. The system still writes and syncs an
 * open file that has lost its name, but the next start would not find it.
 *
 * @module
 */

import { LostLogError } from "../errors.ts";
import type { Directory } from "../vfs/vfs.ts";
import type { Wal } from "../wal/wal.ts";
import { INCARNATION_NAME } from "./incarnation.ts";

/** The segments of one store's log, and the file of its incarnation if it has one. */
export class FilesInPlace {
  readonly #directory: Directory;
  readonly #wal: Pick<Wal, "segmentNames">;
  /** The ids of the files at the last check, by their names. */
  #ids: ReadonlyMap<string, string> = new Map();

  constructor(directory: Directory, wal: Pick<Wal, "segmentNames">) {
    this.#directory = directory;
    this.#wal = wal;
  }

  /**
   * Checks that the files have their names, and are those of the last call.
   *
   * @throws {LostLogError} if one is gone, or another file has its name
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
      if (isNeeded && (id === null || id !== (known ?? id))) {
        const reason = `Its file "${name}" was deleted or replaced while the node ran`;
        throw new LostLogError({ file: directory.path, offsetBytes: null, reason });
      }
      if (id !== null) ids.set(name, id);
    }
    this.#ids = ids;
  }
}
