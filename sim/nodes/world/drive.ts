// The simulated disk of a machine. It keeps files in memory, and each operation takes virtual time.
// A node uses it through `mount`. Faults make it slow, full or failing, and the simulated operator
// reads and replaces its files directly.

import * as posix from "node:path/posix";
import type { Disk, FileReader, FileWriter, UnnamedFile } from "@raftkv/server";
import { type DiskWait, vfsWithLatency } from "@raftkv/sim";
import type { Directory, File, Vfs } from "@raftkv/storage";
import { type DiskOperation, MemoryVfs } from "@raftkv/storage/memory";
import type { HungChange } from "./hung_change.ts";
import type { Prng } from "./prng.ts";
import type { Process } from "./process.ts";
import type { ScratchFault } from "./scratch_faults.ts";

/** The message of an injected I/O error. */
export const IO_ERROR_MESSAGE = "Input/output error";

/** The kind of an operation on a disk. */
export type OperationKind = DiskOperation["kind"] | "read";

/** The beginnings of the names of all files, of the log, of the snapshots and of the scratch file. */
export const HUNG_READS = ["", "wal-", "snapshot-", "scratch"] as const;

/** One of {@linkcode HUNG_READS}. */
type HungReads = typeof HUNG_READS[number];

/** The simulated disk of one machine. Its files survive the machine's processes. */
export class Drive {
  /**
   * Direct access to the files, which takes no virtual time. The operator and the checks use it.
   */
  readonly files = new MemoryVfs();
  /** The delay that a fault adds to each operation. While it is infinite, the disk hangs. */
  extraMs = 0;
  /** The mean duration of a sync. While it is infinite, syncs hang and other operations do not. */
  syncMs: number;
  /** The mean time that each read of a file's bytes takes in addition. */
  readMs = 0;
  /** The reads of files whose names begin with this hang. Null means that none does. */
  hungReads: HungReads | null = null;
  /** A fault that lets one operation hang. */
  hungChange: HungChange | null = null;
  /** Decides whether an operation fails with an I/O error. Null means that none fails. */
  fails: ((kind: OperationKind) => boolean) | null = null;
  /** Called with the bytes that were read from a log segment, which it may change. */
  onLogRead: ((bytes: Uint8Array) => void) | null = null;
  /** Called before each operation other than a read. */
  onChange: () => void = () => {};
  /** Called before a node renames a file outside its data directory. */
  onNaming: (from: string, to: string) => void = () => {};
  /** Called with the new path when a node has renamed a file outside its data directory. */
  onNamed: (path: string) => void = () => {};
  /** Called when a node has removed a file outside its data directory. */
  onRemoved: (path: string) => void = () => {};
  /** A fault of the scratch file alone. */
  scratchFault: ScratchFault | null = null;
  /** Called when a node has read from its scratch file. */
  onScratchRead: () => void = () => {};
  readonly #prng: Prng;
  readonly #modifiedMs = new Map<string, number>();

  constructor(prng: Prng, syncMs: number) {
    this.#prng = prng;
    this.syncMs = syncMs;
    this.files.capacityBytes = CAPACITY_BYTES;
    this.files.beforeOperation = ({ kind }) => {
      this.onChange();
      this.#maybeFail(kind);
    };
  }

  /** Whether a fault has left less than 1 MiB free, so that a batch of log entries may not fit. */
  get isFull(): boolean {
    const { files } = this;
    return files.capacityBytes < CAPACITY_BYTES && files.capacityBytes - files.usedBytes < 2 ** 20;
  }

  /** Ends the added delay, the I/O errors and the lack of space. Corrupt files stay corrupt. */
  clearFaults(): void {
    this.extraMs = this.readMs = 0;
    this.hungReads =
      this.hungChange =
      this.fails =
      this.scratchFault =
      this.onLogRead =
        null;
    this.files.capacityBytes = CAPACITY_BYTES;
  }

  /** Returns the interface through which a process uses the disk, with delays and faults. */
  mount(process: Process): Disk {
    const wait: DiskWait = async (kind, file, change) => {
      const hung = this.hungChange;
      if (change !== undefined && hung?.maybeStrike(change)) {
        while (this.hungChange === hung) await process.wait(HANG_POLL_MS);
      }
      while (kind === "sync" && this.syncMs === Infinity) await process.wait(HANG_POLL_MS);
      const usualMs = this.#prng.between(0.5, 1.5) *
        (kind === "sync" ? this.syncMs : CACHED_OPERATION_MS_MEAN);
      while (this.extraMs === Infinity) await process.wait(HANG_POLL_MS);
      await process.wait(usualMs + this.extraMs);
      if (file !== undefined) await this.#delayRead(process, file);
      if (kind === "read") this.#maybeFail(kind);
    };
    return new MountedDisk({
      files: this.files,
      vfs: vfsWithLatency(this.files, wait, (bytes) => this.onLogRead?.(bytes)),
      wait,
      modifiedMs: this.#modifiedMs,
      dateMs: () => process.dateMs(),
      observer: this,
      scratchFault: async () => {
        while (this.scratchFault?.kind === "hung") await process.wait(HANG_POLL_MS);
        const fault = this.scratchFault;
        return fault !== null && this.#prng.chance(fault.share) ? fault.kind : null;
      },
    });
  }

  /** Simulates a power cut: writes that were not synced may be lost or torn. */
  cutPower(): void {
    this.files.crash(this.#prng.random);
  }

  /** Deletes all files of a directory. */
  empty(directory: string): void {
    for (const name of this.files.fileNames(directory)) this.files.removeFile(directory, name);
  }

  /** Returns a copy of the files of a directory. */
  read(directory: string): readonly FileCopy[] {
    return this.files.fileNames(directory)
      .map((name) => ({ name, bytes: this.files.readFile(directory, name).slice() }));
  }

  /** Replaces the files of a directory. */
  write(directory: string, files: readonly FileCopy[]): void {
    this.empty(directory);
    for (const file of files) this.files.writeFile(directory, file);
  }

  /** Copies the files of a directory to another disk. */
  copyTo(other: Drive, directory: string): void {
    other.write(directory, this.read(directory));
  }

  async #delayRead(process: Process, file: string): Promise<void> {
    if (this.readMs > 0) await process.wait(this.#prng.between(0.5, 1.5) * this.readMs);
    while (this.hungReads !== null && file.startsWith(this.hungReads)) {
      await process.wait(HANG_POLL_MS);
    }
  }

  #maybeFail(kind: OperationKind): void {
    if (this.fails?.(kind)) throw new Error(IO_ERROR_MESSAGE);
  }
}

/** A copy of a file, held outside the simulated disks. */
export interface FileCopy {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/**
 * The normal capacity of a simulated disk. Faults lower it to simulate other files that take up
 * space.
 */
export const CAPACITY_BYTES = 2 ** 30;

/** The mean duration of a disk operation other than a sync, which the page cache serves. */
const CACHED_OPERATION_MS_MEAN = 0.05;
const HANG_POLL_MS = 20;

interface MountedDiskOptions {
  readonly files: MemoryVfs;
  readonly vfs: Vfs;
  readonly wait: DiskWait;
  /** The time at which each file was last opened for writing, by path. */
  readonly modifiedMs: Map<string, number>;
  readonly dateMs: () => number;
  readonly observer: Pick<Drive, "onNaming" | "onNamed" | "onRemoved" | "onScratchRead">;
  /** Waits while the scratch file hangs, and returns the fault that hits its next operation. */
  readonly scratchFault: () => Promise<ScratchFault["kind"] | null>;
}

/** Under Windows, a node joins the parts of a path with backslashes. */
const slashed = (path: string) => path.replaceAll("\\", "/");
const dirname = (path: string) => posix.dirname(slashed(path));
const basename = (path: string) => posix.basename(slashed(path));

class MountedDisk implements Disk {
  readonly vfs: Vfs;
  readonly #mount: MountedDiskOptions;

  constructor(mount: MountedDiskOptions) {
    this.#mount = mount;
    this.vfs = mount.vfs;
  }

  async list(directory: string): Promise<readonly string[] | null> {
    await this.#mount.wait("read");
    return await (await this.vfs.openDirectory(slashed(directory)))?.list() ?? null;
  }

  async stat(path: string): ReturnType<Disk["stat"]> {
    const file = await this.#open(path);
    if (file === null) return null;
    const modifiedMs = this.#mount.modifiedMs.get(path) ?? null;
    return { sizeBytes: await file.sizeBytes(), modifiedMs };
  }

  async openReader(path: string): Promise<FileReader | null> {
    const file = await this.#open(path);
    if (file === null) return null;
    let offsetBytes = 0;
    return {
      async read(space) {
        const count = await file.readAt(offsetBytes, space);
        offsetBytes += count;
        return count === 0 ? null : count;
      },
      [Symbol.dispose]: () => file.close(),
    };
  }

  async openWriter(path: string, mode: "append" | "replace"): Promise<FileWriter> {
    const { wait, modifiedMs, dateMs } = this.#mount;
    const found = mode === "append" ? await this.#open(path) : null;
    const file = found ?? await (await this.#directory(dirname(path))).create(basename(path));
    modifiedMs.set(path, dateMs());
    return {
      async write(bytes) {
        await wait("change");
        file.writeAt(await file.sizeBytes(), bytes);
      },
      sync: () => file.syncData(),
      [Symbol.dispose]: () => file.close(),
    };
  }

  async createIfMissing(path: string): Promise<boolean> {
    if (await this.stat(path) !== null) return false;
    (await this.openWriter(path, "replace"))[Symbol.dispose]();
    return true;
  }

  async openUnnamed(directory: string, readerCount: number): Promise<UnnamedFile> {
    const { wait, observer, scratchFault } = this.#mount;
    const folder = await this.#directory(directory);
    if (await scratchFault() === "unwritable") throw new Error(IO_ERROR_MESSAGE);
    const file = await folder.create("scratch");
    const handles: File[] = [];
    while (handles.length < readerCount) handles.push(await folder.open("scratch", "read"));
    await folder.remove("scratch");
    return {
      readers: handles.map((handle) => ({
        async readAt(offsetBytes, space) {
          const count = await handle.readAt(offsetBytes, space);
          const fault = await scratchFault();
          if (fault === "unreadable") throw new Error(IO_ERROR_MESSAGE);
          if (fault === "damaged") space[offsetBytes % space.length]! ^= 4;
          observer.onScratchRead();
          return count;
        },
      })),
      async writeAt(offsetBytes, bytes) {
        await wait("change", undefined, `write ${folder.path}/scratch`);
        if (await scratchFault() === "unwritable") throw new Error(IO_ERROR_MESSAGE);
        file.writeAt(offsetBytes, bytes);
      },
      sync: () => file.syncData(),
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      close: () => Promise.resolve([file, ...handles].forEach((each) => each.close())),
    };
  }

  readTail(path: string, bytesMax: number): Uint8Array | null {
    const { files } = this.#mount;
    if (!files.fileNames(dirname(path)).includes(basename(path))) return null;
    return files.readFile(dirname(path), basename(path)).slice(-bytesMax);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#mount.observer.onNaming(slashed(from), slashed(to));
    await (await this.#directory(dirname(from))).rename(basename(from), basename(to));
    this.#mount.observer.onNamed(slashed(to));
  }

  async remove(path: string): Promise<void> {
    if (await this.#open(path) === null) return;
    await (await this.#directory(dirname(path))).remove(basename(path));
    this.#mount.observer.onRemoved(slashed(path));
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#mount.wait("sync");
    await this.vfs.createDirectory(slashed(path));
  }

  async syncDirectory(path: string): Promise<void> {
    await (await this.#directory(path)).sync();
  }

  async freeBytes(): Promise<number> {
    await this.#mount.wait("read");
    const { capacityBytes, usedBytes } = this.#mount.files;
    return Math.max(0, capacityBytes - usedBytes);
  }

  volumeBytes(): Promise<number> {
    return Promise.resolve(CAPACITY_BYTES);
  }

  volumeOf(): Promise<number> {
    return Promise.resolve(0);
  }

  async #open(path: string): Promise<File | null> {
    if ((await this.list(dirname(path)))?.includes(basename(path)) !== true) return null;
    return await (await this.#directory(dirname(path))).open(basename(path), "write");
  }

  async #directory(path: string): Promise<Directory> {
    const directory = await this.vfs.openDirectory(slashed(path));
    if (directory === null) throw new Error(`Cannot open "${path}": There is no such directory`);
    return directory;
  }
}
