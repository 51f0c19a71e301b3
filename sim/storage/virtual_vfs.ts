// Wraps the in-memory file system of the storage package, so that its operations take virtual time.
// `FileStorage` and the simulator in `sim/nodes` run the production store on it. An operation first
// waits, and then takes effect. If the node crashes during the wait, the operation never happens.

import { type Directory, type File, Mutex, type Vfs } from "@raftkv/storage";
import type { MemoryVfs } from "@raftkv/storage/memory";

/**
 * Simulates the latency of a disk operation: resolves when an operation of this kind may take
 * effect. Never resolves if the node crashes first. `file` is the name of a file whose bytes are read.
 * `change` names any other operation by a verb and a path, such as `sync /data/wal.new`.
 */
export type DiskWait = (
  kind: "read" | "change" | "sync",
  file?: string,
  change?: string,
) => Promise<void>;

type ChangeWait = (verb: string, name: string) => Promise<void>;

/** Gets the bytes that were read from a log segment, and may change them or throw. */
export type LogReadHook = (bytes: Uint8Array) => void;

/**
 * Returns a file system that calls `wait` before each read, sync, create, rename, remove and
 * truncate of a file. Writes finish at once, because they only reach the page cache. The reads of one
 * open file run one at a time, as in Deno.
 */
export function vfsWithLatency(
  disk: MemoryVfs,
  wait: DiskWait,
  onLogRead: LogReadHook = () => {},
): Vfs {
  return {
    async openDirectory(path) {
      const directory = await disk.openDirectory(path);
      return directory === null ? null : directoryWithLatency(directory, wait, onLogRead);
    },
    async createDirectory(path) {
      return directoryWithLatency(await disk.createDirectory(path), wait, onLogRead);
    },
  };
}

function directoryWithLatency(
  directory: Directory,
  wait: DiskWait,
  onLogRead: LogReadHook,
): Directory {
  const waitToChange: ChangeWait = (verb, name) =>
    wait(verb === "sync" ? "sync" : "change", undefined, `${verb} ${directory.path}/${name}`);
  const waits = { wait, waitToChange };
  return {
    path: directory.path,
    list: () => directory.list(),
    tryLock: (name) => directory.tryLock(name),
    fileId: (name) => directory.fileId!(name),
    async create(name) {
      await waitToChange("create", name);
      return fileWithLatency(await directory.create(name), name, waits);
    },
    async open(name, mode) {
      const file = fileWithLatency(await directory.open(name, mode), name, waits);
      if (!name.startsWith("wal-")) return file;
      return {
        ...file,
        async readAt(offsetBytes, target) {
          const count = await file.readAt(offsetBytes, target);
          onLogRead(target.subarray(0, count));
          return count;
        },
      };
    },
    async rename(from, to) {
      await waitToChange("rename", from);
      return await directory.rename(from, to);
    },
    async remove(name) {
      await waitToChange("remove", name);
      return await directory.remove(name);
    },
    async sync() {
      await waitToChange("sync", ".");
      return await directory.sync();
    },
  };
}

function fileWithLatency(
  file: File,
  name: string,
  { wait, waitToChange }: { wait: DiskWait; waitToChange: ChangeWait },
): File {
  const reads = new Mutex();
  return {
    sizeBytes: () => file.sizeBytes(),
    writeAt: (offsetBytes, bytes) => file.writeAt(offsetBytes, bytes),
    close: () => file.close(),
    readAt: (offsetBytes, target) =>
      reads.runExclusive(async () => {
        await wait("read", name);
        return await file.readAt(offsetBytes, target);
      }),
    async truncate(sizeBytes) {
      await waitToChange("truncate", name);
      return await file.truncate(sizeBytes);
    },
    async syncData() {
      await waitToChange("sync", name);
      return await file.syncData();
    },
  };
}
