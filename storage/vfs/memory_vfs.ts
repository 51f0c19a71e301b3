// deno-lint-ignore-file require-await -- async methods turn exceptions into rejections

// A disk in memory that can crash, fill up and fail, for tests and the simulator.
//
// A power cut loses contents and names that were not synced. With a random generator, each
// un-synced write is kept, lost or torn at sector ends, and each un-synced change of names is kept
// or lost. POSIX allows every such combination.
//
// A failed sync drops its writes, as on Linux: programs still read them, later syncs succeed, and
// the next power cut loses them.

import type { Random } from "@raftkv/core/random";
import { MemoryDirectory } from "./memory_directory.ts";
import { MemoryInode } from "./memory_inode.ts";
import { NoSpaceError } from "../errors.ts";
import type { Directory, File, Lock, Vfs } from "./vfs.ts";

/** An operation that changes the disk or makes changes durable. */
export interface DiskOperation {
  /** The kind of operation. */
  readonly kind:
    | "create"
    | "rename"
    | "remove"
    | "write"
    | "truncate"
    | "sync"
    | "sync_directory";
  /** Name of the file (the new one for a rename); empty for the directory. */
  readonly name: string;
}

/** A file system in memory. */
export class MemoryVfs implements Vfs {
  /**
   * Hook for injecting faults. It is called before each {@linkcode DiskOperation}, which fails if
   * the hook throws. It is not called for opening, listing, locking or reading.
   */
  beforeOperation: (operation: DiskOperation) => void = () => {};
  /** Capacity in bytes. */
  capacityBytes: number = Number.POSITIVE_INFINITY;
  /** Whether a full disk also refuses new names and truncations, as a full quota of btrfs does. */
  isQuota = false;
  /** Whether a rename may replace an open file. Windows refuses that on some file systems. */
  replacesOpenFiles = true;
  readonly #directories = new Map<string, MemoryDirectory>();
  #machine = new SimulatedBootSession(this);

  /** Opens a directory, or null if there is none. */
  openDirectory(path: string): Promise<Directory | null> {
    const directory = this.#directories.get(path);
    if (directory === undefined) return Promise.resolve(null);
    return Promise.resolve(new DirectoryHandle(this.#machine, directory));
  }

  /** Opens a directory, and makes it durably if there is none. */
  createDirectory(path: string): Promise<Directory> {
    return Promise.resolve(new DirectoryHandle(this.#machine, this.#directory(path)));
  }

  /**
   * Kills all programs that use the disk, like `kill -9`: no byte is lost, and the locks are free.
   */
  kill(): void {
    this.#machine.isOn = false;
    this.#machine = new SimulatedBootSession(this);
  }

  /**
   * Cuts the power and restores it.
   *
   * @param random If given, un-synced changes are kept or lost at random; else all are lost.
   */
  crash(random: Random | null = null): void {
    this.kill();
    for (const directory of this.#directories.values()) directory.crash(random);
  }

  /** Total size of all files. */
  get usedBytes(): number {
    let sum = 0;
    for (const { names } of this.#directories.values()) {
      for (const inode of names.values()) sum += inode.sizeBytes;
    }
    return sum;
  }

  /** Returns the names of the files in a directory, sorted. */
  fileNames(path: string): string[] {
    return [...this.#directory(path).names.keys()].sort();
  }

  /** Returns the names of files that a power cut could change, sorted. */
  unsyncedNames(path: string): string[] {
    const directory = this.#directory(path);
    return this.fileNames(path).filter((name) => !directory.isSynced(name));
  }

  /**
   * Returns the offset of the first byte of a file that a power cut could lose; Infinity if there
   * is none.
   */
  unsyncedFrom(path: string, name: string): number {
    return this.#directory(path).unsyncedFrom(name);
  }

  /** Returns the size of a file without the zeros at its end. */
  writtenBytes(path: string, name: string): number {
    const { bytes } = inodeOf(this.#directory(path), name);
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end--;
    return end;
  }

  /** Returns a copy of a file. */
  readFile(path: string, name: string): Uint8Array {
    return inodeOf(this.#directory(path), name).bytes.slice();
  }

  /** Writes a durable file directly to the disk. */
  writeFile(path: string, { name, bytes }: { name: string; bytes: Uint8Array }): void {
    const directory = this.#directory(path);
    const inode = new MemoryInode();
    inode.write(0, bytes);
    inode.sync();
    directory.change({ kind: "link", name, inode });
    directory.sync();
  }

  /** Removes a file durably from the disk. */
  removeFile(path: string, name: string): void {
    const directory = this.#directory(path);
    directory.change({ kind: "unlink", name });
    directory.sync();
  }

  #directory(path: string): MemoryDirectory {
    let directory = this.#directories.get(path);
    if (directory === undefined) {
      directory = new MemoryDirectory(path);
      this.#directories.set(path, directory);
    }
    return directory;
  }
}

/**
 * One run of the simulated machine, from one kill or crash to the next. Handles that were opened
 * during the run fail after it has ended.
 */
class SimulatedBootSession {
  isOn = true;
  readonly locks = new Set<string>();
  readonly #handles = new WeakMap<MemoryInode, Set<File>>();
  readonly #disk: MemoryVfs;

  constructor(disk: MemoryVfs) {
    this.#disk = disk;
  }

  run(kind: DiskOperation["kind"], name: string): void {
    this.check();
    this.#disk.beforeOperation({ kind, name });
    this.check();
  }

  /**
   * Like `run`, for an operation that needs space on copy-on-write file systems: throws if
   * `isQuota` is set and the disk is full.
   */
  runWithSpace(kind: DiskOperation["kind"], name: string): void {
    this.run(kind, name);
    if (!this.#disk.isQuota || this.freeBytes > 0) return;
    throw new NoSpaceError("No space left on the disk");
  }

  check(): void {
    if (!this.isOn) {
      throw new Error("Cannot reach the disk: The simulated machine has crashed or was killed");
    }
  }

  handlesOf(inode: MemoryInode): Set<File> {
    if (!this.#handles.has(inode)) this.#handles.set(inode, new Set());
    return this.#handles.get(inode)!;
  }

  mayReplace(inode: MemoryInode | undefined): boolean {
    return this.#disk.replacesOpenFiles || inode === undefined || this.handlesOf(inode).size === 0;
  }

  get freeBytes(): number {
    return Math.max(0, this.#disk.capacityBytes - this.#disk.usedBytes);
  }
}

class DirectoryHandle implements Directory {
  readonly path: string;
  readonly #machine: SimulatedBootSession;
  readonly #directory: MemoryDirectory;

  constructor(machine: SimulatedBootSession, directory: MemoryDirectory) {
    this.path = directory.path;
    this.#machine = machine;
    this.#directory = directory;
  }

  async list(): Promise<readonly string[]> {
    this.#machine.check();
    return [...this.#directory.names.keys()];
  }

  async create(name: string): Promise<File> {
    this.#machine.runWithSpace("create", name);
    const inode = new MemoryInode();
    this.#directory.change({ kind: "link", name, inode });
    return new FileHandle(this.#machine, inode, name);
  }

  async open(name: string): Promise<File> {
    this.#machine.check();
    return new FileHandle(this.#machine, inodeOf(this.#directory, name), name);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#machine.runWithSpace("rename", to);
    if (!this.#machine.mayReplace(this.#directory.names.get(to))) {
      throw new Error(`Cannot replace "${to}": It is open`);
    }
    this.#directory.change({ kind: "rename", from, to, inode: inodeOf(this.#directory, from) });
  }

  async remove(name: string): Promise<void> {
    this.#machine.run("remove", name);
    inodeOf(this.#directory, name);
    this.#directory.change({ kind: "unlink", name });
  }

  async sync(): Promise<void> {
    this.#machine.run("sync_directory", "");
    this.#directory.sync();
  }

  async tryLock(name: string): Promise<Lock | null> {
    this.#machine.check();
    const { locks } = this.#machine;
    const path = `${this.path}/${name}`;
    if (locks.has(path)) return null;
    locks.add(path);
    return { release: () => locks.delete(path) };
  }

  async fileId(name: string): Promise<string | null> {
    this.#machine.check();
    const inode = this.#directory.names.get(name);
    return inode === undefined ? null : `${inode.number}`;
  }
}

class FileHandle implements File {
  readonly #machine: SimulatedBootSession;
  readonly #inode: MemoryInode;
  readonly #name: string;

  constructor(machine: SimulatedBootSession, inode: MemoryInode, name: string) {
    this.#machine = machine;
    this.#inode = inode;
    this.#name = name;
    machine.handlesOf(inode).add(this);
  }

  async sizeBytes(): Promise<number> {
    this.#machine.check();
    return this.#inode.sizeBytes;
  }

  async readAt(offsetBytes: number, target: Uint8Array): Promise<number> {
    this.#machine.check();
    const bytes = this.#inode.bytes.subarray(offsetBytes, offsetBytes + target.length);
    target.set(bytes);
    return bytes.length;
  }

  writeAt(offsetBytes: number, bytes: Uint8Array): void {
    this.#machine.run("write", this.#name);
    const growth = Math.max(0, offsetBytes + bytes.length - this.#inode.sizeBytes);
    const lacking = Math.max(0, growth - this.#machine.freeBytes);
    this.#inode.write(offsetBytes, bytes.subarray(0, bytes.length - lacking));
    if (lacking > 0) throw new NoSpaceError("No space left on the disk");
  }

  async truncate(sizeBytes: number): Promise<void> {
    this.#machine.runWithSpace("truncate", this.#name);
    this.#inode.truncate(sizeBytes);
  }

  async syncData(): Promise<void> {
    try {
      this.#machine.run("sync", this.#name);
    } catch (error) {
      // If the program was killed, the sync was only interrupted, and did not fail.
      if (this.#machine.isOn) this.#inode.failSync();
      throw error;
    }
    this.#inode.sync();
  }

  close(): void {
    this.#machine.handlesOf(this.#inode).delete(this);
  }
}

function inodeOf(directory: MemoryDirectory, name: string): MemoryInode {
  const inode = directory.names.get(name);
  if (inode === undefined) throw new Error(`Cannot find a file: ${directory.path}/${name}`);
  return inode;
}
