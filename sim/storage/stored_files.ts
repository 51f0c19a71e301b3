// Direct access to the files in a simulated node's data directory, which bypasses the store. Checks
// use it to find unsynced files, and faults use it to copy the directory and to flip bits.
//
// The log consists of segment files. The store preallocates a segment with zeros, called blank
// space here, and appends batches to it. Each batch ends with a commit record (storage/FORMAT.md).

import type { Random } from "@raftkv/core";
import { inspectDirectory } from "@raftkv/storage/inspect";
import type { MemoryVfs } from "@raftkv/storage/memory";

/** Position of a flipped bit. */
export interface BitFlip {
  /** The name of the file in which the bit was flipped. */
  readonly name: string;
  /** The offset in the file of the byte that holds the flipped bit. */
  readonly offsetBytes: number;
}

const FILE_SUFFIXES_BY_KIND = { log: ".log", snapshot: ".bin" } as const;

/**
 * An upper bound on the size of a commit record. A commit record may end in zeros, so this many
 * bytes after the last nonzero byte of a segment may still be data.
 */
const COMMIT_RECORD_BYTES_MAX = 64;

/**
 * Inspects, copies and corrupts the files in a simulated node's data directory, bypassing the
 * store.
 */
export class StoredFiles {
  readonly #vfs: MemoryVfs;
  readonly #path: string;
  /**
   * For each log segment in whose preallocated (blank) space a bit was flipped since the last
   * start: the offset at which that space begins.
   */
  readonly #blankFrom = new Map<string, number>();

  /** Creates a view of the directory at `path`, which need not exist yet. */
  constructor(vfs: MemoryVfs, path: string) {
    this.#vfs = vfs;
    this.#path = path;
  }

  /**
   * The length of each log segment, without the preallocated zeros at its end. A bit that was
   * flipped among those zeros does not add to the length.
   */
  get segmentBytes(): ReadonlyMap<string, number> {
    const sizes = this.#named("log").map((name) => {
      const writtenBytes = this.#vfs.writtenBytes(this.#path, name);
      return [name, Math.min(writtenBytes, this.#blankFrom.get(name) ?? Infinity)] as const;
    });
    return new Map(sizes);
  }

  /**
   * Forgets the bits that `flipBlankBit` has flipped. Call it once the store has opened the
   * directory, because the store then cuts off whatever follows its last batch.
   */
  onOpened(): void {
    this.#blankFrom.clear();
  }

  /** The index at which the newest segment begins, from its file name; 0 if there is no segment. */
  get newestSegmentBegan(): number {
    const newest = this.#named("log").at(-1);
    return Number(newest?.slice(0, -FILE_SUFFIXES_BY_KIND.log.length).split("-").at(-1) ?? 0);
  }

  /** Returns the names of the segments, snapshots, or both, with changes that are not synced. */
  unsynced(kind?: "log" | "snapshot"): string[] {
    const names = kind === undefined
      ? [...this.#named("log"), ...this.#named("snapshot")]
      : this.#named(kind);
    const unsynced = this.#vfs.unsyncedNames(this.#path);
    return names.filter((name) => unsynced.includes(name));
  }

  /**
   * Returns the files in which a power cut could destroy a part of the log or of a snapshot. Unlike
   * `unsynced`, it ignores a torn write or an empty batch at the end of a segment. On a full disk
   * the store leaves those unsynced, and writes the next batch to another file.
   */
  async unsyncedLog(): Promise<readonly string[]> {
    const unsynced = this.unsynced();
    if (unsynced.length === 0) return unsynced;
    const { segments } = await inspectDirectory(this.#path, { vfs: this.#vfs });
    return unsynced.filter((name) => {
      const endBytes = segments.find((segment) => segment.name === name)?.content?.endBytes;
      return endBytes === undefined ||
        this.#vfs.unsyncedFrom(this.#path, name) < endBytes - EMPTY_BATCH_BYTES;
    });
  }

  /**
   * Flips a random bit in a segment or a snapshot. It spares the last batch, because the store
   * cannot tell corruption there from a torn write that was never acknowledged (storage/FORMAT.md).
   *
   * @param provenBytes The length of each segment before the last batch. Only these bytes of a
   * segment are candidates.
   * @returns The position of the bit, or null if there is nothing to corrupt
   */
  flipBit(random: Random, provenBytes: ReadonlyMap<string, number>): BitFlip | null {
    const segments = this.#named("log").map((name) => {
      const end = Math.min(provenBytes.get(name) ?? 0, this.#length(name));
      return { name, begin: 0, end };
    });
    const snapshots = this.#named("snapshot").map((name) => {
      return { name, begin: 0, end: this.#length(name) };
    });
    return this.#flipIn([...segments, ...snapshots], random);
  }

  /**
   * Flips a random bit in the blank space of a log segment: the preallocated zeros after its data.
   *
   * @returns The position of the bit, or null if there is no blank space
   */
  flipBlankBit(random: Random): BitFlip | null {
    const written = this.segmentBytes;
    const rooms = [...written].map(([name, writtenBytes]) => {
      return { name, begin: writtenBytes + COMMIT_RECORD_BYTES_MAX, end: this.#length(name) };
    });
    const place = this.#flipIn(rooms, random);
    if (place !== null) this.#blankFrom.set(place.name, written.get(place.name)!);
    return place;
  }

  /**
   * Copies all files. Returns a function that durably replaces the directory's files with the copy.
   */
  copy(): () => void {
    const files = this.#vfs.fileNames(this.#path).map((name) => {
      return { name, bytes: this.#vfs.readFile(this.#path, name) };
    });
    return () => {
      for (const name of this.#vfs.fileNames(this.#path)) this.#vfs.removeFile(this.#path, name);
      for (const file of files) this.#vfs.writeFile(this.#path, file);
    };
  }

  #flipIn(
    ranges: readonly { readonly name: string; readonly begin: number; readonly end: number }[],
    random: Random,
  ): BitFlip | null {
    const some = ranges.filter(({ begin, end }) => begin < end);
    const chosen = some[Math.floor(random() * some.length)];
    if (chosen === undefined) return null;
    const { name, begin, end } = chosen;
    const offsetBytes = begin + Math.floor(random() * (end - begin));
    const bytes = this.#vfs.readFile(this.#path, name);
    bytes[offsetBytes]! ^= 1 << Math.floor(random() * 8);
    this.#vfs.writeFile(this.#path, { name, bytes });
    return { name, offsetBytes };
  }

  #named(kind: keyof typeof FILE_SUFFIXES_BY_KIND): string[] {
    return this.#vfs.fileNames(this.#path).filter((name) =>
      name.endsWith(FILE_SUFFIXES_BY_KIND[kind]) && !name.startsWith("audit")
    );
  }

  #length(name: string): number {
    return this.#vfs.readFile(this.#path, name).length;
  }
}

/**
 * The size of an empty batch, which is only a commit record. A batch is a single write, so an
 * unsynced batch with content begins more than this many bytes before the end of the data.
 */
const EMPTY_BATCH_BYTES = 36;
