// Wraps the in-memory file system of the storage package, so that its operations take virtual time.
// `FileStorage` and the simulator in `sim/nodes` run the production store on it. An operation first
// waits, and then takes effect. If the node crashes during the wait, the operation never happens.

import type { Directory, File, Vfs } from "@raftkv/storage";
import type { MemoryVfs } from "@raftkv/storage/memory";

/**
 * Simulates the latency of a disk operation: resolves when an operation of this kind may take
 * effect. Never resolves if the node crashes first.
 */
export type DiskWait = (kind: "read" | "change" | "sync") => Promise<void>;

/**
 * Returns a file system that calls `wait` before each read, sync, create, rename, remove and
 * truncate of a file. Writes finish at once, because they only reach the page cache.
 */
export function vfsWithLatency(disk: MemoryVfs, wait: DiskWait): Vfs {
  return {
    async openDirectory(path) {
      const directory = await disk.openDirectory(path);
      return directory === null ? null : directoryWithLatency(directory, wait);
    },
    async createDirectory(path) {
      return directoryWithLatency(await disk.createDirectory(path), wait);
    },
  };
}

function directoryWithLatency(directory: Directory, wait: DiskWait): Directory {
  return {
    path: directory.path,
    list: () => directory.list(),
    tryLock: (name) => directory.tryLock(name),
    fileId: (name) => directory.fileId!(name),
    async create(name) {
      await wait("change");
      return fileWithLatency(await directory.create(name), wait);
    },
    async open(name, mode) {
      return fileWithLatency(await directory.open(name, mode), wait);
    },
    async rename(from, to) {
      await wait("change");
      return await directory.rename(from, to);
    },
    async remove(name) {
      await wait("change");
      return await directory.remove(name);
    },
    async sync() {
      await wait("sync");
      return await directory.sync();
    },
  };
}

function fileWithLatency(file: File, wait: DiskWait): File {
  return {
    sizeBytes: () => file.sizeBytes(),
    writeAt: (offsetBytes, bytes) => file.writeAt(offsetBytes, bytes),
    close: () => file.close(),
    async readAt(offsetBytes, target) {
      await wait("read");
      return await file.readAt(offsetBytes, target);
    },
    async truncate(sizeBytes) {
      await wait("change");
      return await file.truncate(sizeBytes);
    },
    async syncData() {
      await wait("sync");
      return await file.syncData();
    },
  };
}
