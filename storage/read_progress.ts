// Progress of reading a data directory, which takes a while if it is large.

import { sequenceOf } from "./wal/segment.ts";
import { snapshotIndexOf } from "./snapshot/snapshot_header.ts";
import { type Directory, sizeOf } from "./vfs/vfs.ts";

/** Amount of a directory that has been read. */
export interface ReadProgress {
  /** Bytes of segments and snapshots that were read or skipped. */
  readonly bytesRead: number;
  /** Bytes of all segments and snapshots. */
  readonly bytesTotal: number;
}

/** Counts and reports the bytes that are read. */
export class ProgressMeter {
  readonly #onProgress: (progress: ReadProgress) => void;
  readonly #sizes: ReadonlyMap<string, number>;
  readonly #bytesTotal: number;
  #bytesBefore = 0;

  private constructor(
    sizes: ReadonlyMap<string, number>,
    onProgress: (progress: ReadProgress) => void,
  ) {
    this.#onProgress = onProgress;
    this.#sizes = sizes;
    this.#bytesTotal = sizes.values().reduce((sum, sizeBytes) => sum + sizeBytes, 0);
  }

  /** Adds up the sizes of the segments and snapshots among `names`. */
  static async over(
    directory: Directory,
    { names, onProgress }: {
      readonly names: readonly string[];
      readonly onProgress: (progress: ReadProgress) => void;
    },
  ): Promise<ProgressMeter> {
    const sizes = new Map<string, number>();
    for (const name of names) {
      if (sequenceOf(name) === null && snapshotIndexOf(name) === null) continue;
      sizes.set(name, await sizeOf(directory, name));
    }
    return new ProgressMeter(sizes, onProgress);
  }

  /** Reports the bytes read of the current file. */
  within(bytesRead: number): void {
    this.#report(this.#bytesBefore + bytesRead);
  }

  /** Reports that a file is finished. */
  done(name: string): void {
    this.#bytesBefore += this.#sizes.get(name) ?? 0;
    this.#report(this.#bytesBefore);
  }

  #report(bytesRead: number): void {
    this.#onProgress({ bytesRead, bytesTotal: this.#bytesTotal });
  }
}
