// A directory of the in-memory file system. It tracks its current and its durable file names.

import type { Random } from "@raftkv/core/random";
import type { MemoryInode } from "./memory_inode.ts";

/**
 * The creation, removal or rename of a file in a directory. A rename changes two names atomically.
 */
type DirectoryEntryChange =
  | { readonly kind: "link"; readonly name: string; readonly inode: MemoryInode }
  | { readonly kind: "unlink"; readonly name: string }
  | {
    readonly kind: "rename";
    readonly from: string;
    readonly to: string;
    readonly inode: MemoryInode;
  };

/** A directory of the in-memory file system, with the name changes that are not yet synced. */
export class MemoryDirectory {
  readonly path: string;
  #names = new Map<string, MemoryInode>();
  #durable = new Map<string, MemoryInode>();
  #unsynced: DirectoryEntryChange[] = [];

  constructor(path: string) {
    this.path = path;
  }

  /** The files of the directory by name, including unsynced changes. */
  get names(): ReadonlyMap<string, MemoryInode> {
    return this.#names;
  }

  /** Whether a power cut would keep a file with its name and content. */
  isSynced(name: string): boolean {
    return this.unsyncedFrom(name) === Infinity;
  }

  /**
   * Returns the offset of the first byte of a file that a power cut could lose; Infinity if there
   * is none.
   */
  unsyncedFrom(name: string): number {
    const inode = this.#names.get(name);
    return inode === undefined || this.#durable.get(name) !== inode ? 0 : inode.unsyncedFrom;
  }

  /** Applies a creation, removal or rename. It is not durable until `sync`. */
  change(change: DirectoryEntryChange): void {
    applyEntryChange(this.#names, change);
    this.#unsynced.push(change);
  }

  /** Makes all changes durable. */
  sync(): void {
    for (const change of this.#unsynced) applyEntryChange(this.#durable, change);
    this.#unsynced = [];
  }

  /**
   * Simulates a power cut: reverts to the durable file names and contents.
   *
   * @param random If given, each un-synced change is kept or lost at random; else all are lost.
   */
  crash(random: Random | null): void {
    for (const change of this.#unsynced) {
      if (random !== null && random() < 1 / 2) applyEntryChange(this.#durable, change);
    }
    this.#unsynced = [];
    this.#names = new Map(this.#durable);
    for (const inode of new Set(this.#names.values())) inode.crash(random);
  }
}

function applyEntryChange(names: Map<string, MemoryInode>, change: DirectoryEntryChange): void {
  switch (change.kind) {
    case "link":
      names.set(change.name, change.inode);
      return;
    case "unlink":
      names.delete(change.name);
      return;
    case "rename":
      // After a crash the link may be lost and the rename kept. The file then has only the new
      // name.
      if (names.get(change.from) === change.inode) names.delete(change.from);
      names.set(change.to, change.inode);
  }
}
