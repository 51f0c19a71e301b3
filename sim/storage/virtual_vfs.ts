// A file system in virtual time: the memory disk of the storage package, whose operations take as
// long as the simulation says and end only if no crash comes before.

import type { Directory, File, Vfs } from "@raftkv/storage";
import type { MemoryVfs } from "@raftkv/storage/memory";

/** Resolves when the disk reaches an operation; never, if the program has ended. */
export type DiskWait = (kind: "read" | "change" | "sync") => Promise<void>;

/** Makes every operation but a write, which ends at once in a cache, wait its time. */
export function virtualVfs(disk: MemoryVfs, wait: DiskWait): Vfs {
  return {
    async openDirectory(path) {
      const directory = await disk.openDirectory(path);
      return directory === null ? null : virtualDirectory(directory, wait);
    },
    async createDirectory(path) {
      return virtualDirectory(await disk.createDirectory(path), wait);
    },
  };
}

function virtualDirectory(directory: Directory, wait: DiskWait): Directory {
  return {
    path: directory.path,
    list: () => directory.list(),
    tryLock: (name) => directory.tryLock(name),
    fileId: (name) => directory.fileId!(name),
    async create(name) {
      await wait("change");
      return virtualFile(await directory.create(name), wait);
    },
    async open(name, mode) {
      return virtualFile(await directory.open(name, mode), wait);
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

function virtualFile(file: File, wait: DiskWait): File {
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
