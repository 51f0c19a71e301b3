// Progress of reading a data directory, which takes a while if it is large.

import { parseSegmentSequence } from "./wal/segment.ts";
import { parseSnapshotFileIndex } from "./snapshot/snapshot_header.ts";
import { type Directory, fileSizeBytesOf } from "./vfs/vfs.ts";

/** How much of a data directory has been read so far, for progress reports. */
export interface ReadProgress {
  /** Bytes of segments and snapshots that were read or skipped. */
  readonly bytesRead: number;
  /** Bytes of all segments and snapshots. */
  readonly bytesTotal: number;
}

/** Reports progress while the segments and snapshots of a data directory are read. */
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

  /** Creates a meter whose total is the size of all segments and snapshots among `names`. */
  static async over(
    directory: Directory,
    { names, onProgress }: {
      readonly names: readonly string[];
      readonly onProgress: (progress: ReadProgress) => void;
    },
  ): Promise<ProgressMeter> {
    const sizes = new Map<string, number>();
    for (const name of names) {
      if (parseSegmentSequence(name) === null && parseSnapshotFileIndex(name) === null) continue;
      sizes.set(name, await fileSizeBytesOf(directory, name));
    }
    return new ProgressMeter(sizes, onProgress);
  }

  /** Reports that `bytesRead` bytes of the current file have been read so far. */
  within(bytesRead: number): void {
    this.#report(this.#bytesBefore + bytesRead);
  }

  /** Reports that the file `name` has been read completely, or skipped. */
  done(name: string): void {
    this.#bytesBefore += this.#sizes.get(name) ?? 0;
    this.#report(this.#bytesBefore);
  }

  #report(bytesRead: number): void {
    this.#onProgress({ bytesRead, bytesTotal: this.#bytesTotal });
  }
}
