// Reserved disk space: a file that the store deletes when a batch does not fit, so that deletes can
// still be logged.
//
// The file holds random bytes, because some file systems allocate no space for zeros. Its content
// and its presence after a crash do not matter.

import { NoSpaceError } from "../errors.ts";
import { type Directory, type File, fileSizeBytesOf } from "../vfs/vfs.ts";

/** Name of the file that reserves disk space. */
export const RESERVE_FILE_NAME = "reserve";

/** Temporary name of the file that reserves disk space, until it is completely written. */
export const UNFINISHED_RESERVE_FILE_NAME = "reserve.part";

interface ReserveOptions {
  /** Size of the reserve; 0 for none. */
  readonly sizeBytes: number;
  /** Lets other work run while the reserve file is being filled. */
  readonly pause: () => Promise<void>;
  readonly randomBytes: (count: number) => Uint8Array;
}

/**
 * Disk space that is held back as a file in the data directory, and released when the disk is full.
 * Its methods must be called one at a time.
 */
export class ReservedSpace {
  readonly #directory: Directory;
  readonly #sizeBytes: number;
  readonly #pause: () => Promise<void>;
  readonly #randomBytes: (count: number) => Uint8Array;
  #isAllocated = false;

  private constructor(directory: Directory, { sizeBytes, pause, randomBytes }: ReserveOptions) {
    this.#directory = directory;
    this.#sizeBytes = sizeBytes;
    this.#pause = pause;
    this.#randomBytes = randomBytes;
  }

  /** Reuses the file of an earlier process, or allocates one if there is space. */
  static async open(directory: Directory, options: ReserveOptions): Promise<ReservedSpace> {
    const reserve = new ReservedSpace(directory, options);
    await reserve.#reuseOrAllocate();
    return reserve;
  }

  /**
   * Deletes the reserve file, finished or not, that an earlier process left; returns whether there
   * was one.
   */
  static async releaseIn(directory: Directory): Promise<boolean> {
    const names = await directory.list();
    const held = [RESERVE_FILE_NAME, UNFINISHED_RESERVE_FILE_NAME].filter((name) =>
      names.includes(name)
    );
    for (const name of held) await directory.remove(name);
    return held.length > 0;
  }

  /** Whether the space is reserved; if not, the disk is nearly full. */
  get isAllocated(): boolean {
    return this.#isAllocated;
  }

  /** Deletes the reserved file; returns whether there was one. */
  async release(): Promise<boolean> {
    if (!this.#isAllocated || this.#sizeBytes === 0) return false;
    this.#isAllocated = false;
    await this.#directory.remove(RESERVE_FILE_NAME);
    return true;
  }

  /**
   * Recreates the reserve file, which needs twice its size in free space; returns whether the space
   * is now reserved.
   */
  async allocate(): Promise<boolean> {
    if (this.#isAllocated) return true;
    let file: File | null = null;
    try {
      file = await this.#directory.create(UNFINISHED_RESERVE_FILE_NAME);
      await this.#fill(file);
      await this.#directory.rename(UNFINISHED_RESERVE_FILE_NAME, RESERVE_FILE_NAME);
      this.#isAllocated = true;
    } catch (error) {
      if (file !== null) await this.#directory.remove(UNFINISHED_RESERVE_FILE_NAME);
      if (!(error instanceof NoSpaceError)) throw error;
    } finally {
      file?.close();
    }
    return this.#isAllocated;
  }

  async #reuseOrAllocate(): Promise<void> {
    const names = await this.#directory.list();
    if (names.includes(UNFINISHED_RESERVE_FILE_NAME)) {
      await this.#directory.remove(UNFINISHED_RESERVE_FILE_NAME);
    }
    if (names.includes(RESERVE_FILE_NAME)) {
      const isWhole = await fileSizeBytesOf(this.#directory, RESERVE_FILE_NAME) === this.#sizeBytes;
      if (!isWhole || this.#sizeBytes === 0) await this.#directory.remove(RESERVE_FILE_NAME);
      else this.#isAllocated = true;
    }
    if (this.#sizeBytes === 0) this.#isAllocated = true;
    else await this.allocate();
  }

  /**
   * Writes twice the size of the reserve, then truncates the file to that size. This leaves some
   * space free; otherwise the next batch would use up the reserve again.
   */
  async #fill(file: File): Promise<void> {
    const endBytes = 2 * this.#sizeBytes;
    for (let at = 0; at < endBytes; at += FILL_WRITE_BYTES) {
      file.writeAt(at, this.#randomBytes(Math.min(FILL_WRITE_BYTES, endBytes - at)));
      if (at % FILL_BYTES_BETWEEN_PAUSES === 0) await this.#pause();
    }
    // Some file systems report a full disk only here.
    await file.syncData();
    await file.truncate(this.#sizeBytes);
  }
}

const FILL_WRITE_BYTES = 65_536;
const FILL_BYTES_BETWEEN_PAUSES = 1_048_576;
