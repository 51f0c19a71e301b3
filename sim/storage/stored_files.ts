// The files of a simulated node, seen and damaged behind the back of the store that keeps them.

import type { Random } from "@raftkv/core";
import { inspectDirectory } from "@raftkv/storage/inspect";
import type { MemoryVfs } from "@raftkv/storage/memory";

/** Position of a flipped bit. */
export interface BitFlip {
  /** In which file. */
  readonly name: string;
  /** In which byte of it. */
  readonly offsetBytes: number;
}

const SUFFIXES = { log: ".log", snapshot: ".bin" } as const;

/**
 * At least as much as a commit record takes: its last bytes may be zeros that are not blank room.
 */
const COMMIT_BYTES_MAX = 64;

/** Files of a data directory. */
export class StoredFiles {
  readonly #vfs: MemoryVfs;
  readonly #path: string;
  /** Start of the blank room of each segment in which a bit was flipped since the last start. */
  readonly #blankFrom = new Map<string, number>();

  /** Looks at a directory, which need not be there yet. */
  constructor(vfs: MemoryVfs, path: string) {
    this.#vfs = vfs;
    this.#path = path;
  }

  /** Written length of each segment; a flipped bit behind it is no writing. */
  get segmentBytes(): ReadonlyMap<string, number> {
    const sizes = this.#named("log").map((name) => {
      const writtenBytes = this.#vfs.writtenBytes(this.#path, name);
      return [name, Math.min(writtenBytes, this.#blankFrom.get(name) ?? Infinity)] as const;
    });
    return new Map(sizes);
  }

  /** The store has looked through its files, and cut off what it did not know: it writes on. */
  onOpened(): void {
    this.#blankFrom.clear();
  }

  /** The first entry that belongs into the newest segment; 0 while there is none. */
  get newestSegmentBegan(): number {
    const newest = this.#named("log").at(-1);
    return Number(newest?.slice(0, -SUFFIXES.log.length).split("-").at(-1) ?? 0);
  }

  /** Segments, snapshots, or both, of which a power cut could take something now. */
  unsynced(kind?: "log" | "snapshot"): string[] {
    const names = kind === undefined
      ? [...this.#named("log"), ...this.#named("snapshot")]
      : this.#named(kind);
    const unsynced = this.#vfs.unsyncedNames(this.#path);
    return names.filter((name) => unsynced.includes(name));
  }

  /**
   * Returns the files of which a power cut could take a part of the log or a snapshot. A torn write
   * or an empty last batch is neither: on a full disk it stays, and the next batch goes to another file.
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
   * Flips a bit of the stored data. Bytes of the last batch are spared: if they are damaged, it
   * cannot be known whether they were acknowledged (storage/FORMAT.md).
   *
   * @param provenBytes Length of each segment that a later batch proves to have been durable before.
   * @returns Where, or null if there is nothing to damage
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
   * Flips a bit in room that is written ahead, which holds no data.
   *
   * @returns Where, or null if there is no such room
   */
  flipBlankBit(random: Random): BitFlip | null {
    const written = this.segmentBytes;
    const rooms = [...written].map(([name, writtenBytes]) => {
      return { name, begin: writtenBytes + COMMIT_BYTES_MAX, end: this.#length(name) };
    });
    const place = this.#flipIn(rooms, random);
    if (place !== null) this.#blankFrom.set(place.name, written.get(place.name)!);
    return place;
  }

  /** Copies all files; what is returned puts the copies in their place, durably. */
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

  #named(kind: keyof typeof SUFFIXES): string[] {
    return this.#vfs.fileNames(this.#path).filter((name) =>
      name.endsWith(SUFFIXES[kind]) && !name.startsWith("audit")
    );
  }

  #length(name: string): number {
    return this.#vfs.readFile(this.#path, name).length;
  }
}

/** The size of a commit record. A batch is one write, so that of any other begins earlier. */
const EMPTY_BATCH_BYTES = 36;
