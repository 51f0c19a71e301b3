// The files of this machine.

import type { StatsFs } from "node:fs";
import { open, statfs } from "node:fs/promises";
import { denoVfs, makeDurably, syncDirectory } from "@raftkv/storage";
import type { Disk, FileWriter, ReadHandle, UnnamedFile } from "./host.ts";

/** The file systems of this machine. */
export const systemDisk: Disk = {
  vfs: denoVfs,
  list: (directory) =>
    Array.fromAsync(Deno.readDir(directory), ({ name }) => name).catch(nullIfMissing),
  stat: (path) =>
    Deno.stat(path).then(
      ({ size, mtime }) => ({ sizeBytes: size, modifiedMs: mtime?.getTime() ?? null }),
      nullIfMissing,
    ),
  openReader: (path) => Deno.open(path).catch(nullIfMissing),
  openWriter,
  createIfMissing: (path) =>
    Deno.writeFile(path, new Uint8Array(), { createNew: true, mode: FILE_MODE }).then(
      () => true,
      (error) => error instanceof Deno.errors.AlreadyExists ? false : Promise.reject(error),
    ),
  openUnnamed,
  readTail,
  rename: (from, to) => Deno.rename(from, to),
  async remove(path) {
    await Deno.remove(path).catch(nullIfMissing);
  },
  makeDirectory: makeDurably,
  syncDirectory,
  async freeBytes(directory) {
    const volume = await statVolume(directory);
    return volume && freeBytesOf(volume);
  },
  async volumeBytes(directory) {
    const volume = await statVolume(directory);
    return volume && volume.blocks * volume.bsize;
  },
  volumeOf: async (directory) => (await Deno.stat(directory)).dev,
};

const FILE_MODE = 0o600;

const FUSE_TYPE = 0x65735546;
const USUAL_BLOCK_BYTES = 4_096;

async function statVolume(directory: string): Promise<StatsFs | null> {
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "statfs" });
  return state === "granted" ? await statfs(directory) : null;
}

/**
 * Returns the free space of a volume; null if its unit is unknown. Linux counts blocks in `f_frsize`,
 * which Deno does not pass on. On FUSE, `bsize` may be only the best size for a transfer: the shared
 * folders of Docker Desktop report 1 MiB for blocks of 4 KiB.
 */
export function freeBytesOf(
  { type, bsize, bavail }: Pick<StatsFs, "type" | "bsize" | "bavail">,
): number | null {
  return type === FUSE_TYPE && bsize > USUAL_BLOCK_BYTES ? null : bavail * bsize;
}

async function openWriter(path: string, mode: "append" | "replace"): Promise<FileWriter> {
  const access = mode === "append" ? { append: true } : { write: true, truncate: true };
  using opened = new DisposableStack();
  const file = opened.use(await Deno.open(path, { ...access, create: true, mode: FILE_MODE }));
  // An older file may have other permissions.
  if (Deno.build.os !== "windows") await Deno.chmod(path, FILE_MODE);
  opened.move();
  return {
    async write(bytes) {
      for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
    },
    sync: () => file.sync(),
    [Symbol.dispose]: () => file.close(),
  };
}

/**
 * Each handle runs one operation at a time, so syncs have their own. Both of Deno's APIs are needed:
 * `Deno.FsFile` cannot read at an offset, and a write of `node:fs` blocks the thread although it returns
 * a promise.
 */
async function openUnnamed(directory: string, readerCount: number): Promise<UnnamedFile> {
  const path = `${directory}/scratch`;
  await using opened = new AsyncDisposableStack();
  const writer = opened.use(await Deno.open(path, { write: true, create: true, mode: FILE_MODE }));
  // A crash may leave the name behind, but only before the first write.
  if ((await writer.stat()).size > 0) throw new Error(`${path} is another program's file`);
  const syncer = opened.use(await Deno.open(path, { write: true }));
  const readers: ReadHandle[] = [];
  while (readers.length < readerCount) {
    const handle = opened.use(await open(path, "r"));
    readers.push({
      readAt: async (offsetBytes, space) =>
        (await handle.read(space, 0, space.length, offsetBytes)).bytesRead,
    });
  }
  await Deno.remove(path);
  // The file may outgrow a limit that fits all others. The write must then fail, not end the process.
  const hasSizeSignal = Deno.build.os !== "windows";
  if (hasSizeSignal) {
    const ignore = () => {};
    Deno.addSignalListener("SIGXFSZ", ignore);
    opened.defer(() => Deno.removeSignalListener("SIGXFSZ", ignore));
  }
  const handles = opened.move();
  return {
    readers,
    async writeAt(offsetBytes, bytes) {
      await writer.seek(offsetBytes, Deno.SeekMode.Start);
      try {
        for (let at = 0; at < bytes.length;) at += await writer.write(bytes.subarray(at));
      } catch (error) {
        // This listener stays, since the runtime may look at the signal only after the file is closed.
        if (hasSizeSignal) Deno.addSignalListener("SIGXFSZ", ignoreLateSignal);
        throw error;
      }
    },
    sync: () => syncer.syncData(),
    truncate: (sizeBytes) => writer.truncate(sizeBytes),
    close: () => handles.disposeAsync(),
  };
}

function ignoreLateSignal(): void {}

function readTail(path: string, bytesMax: number): Uint8Array | null {
  try {
    using file = Deno.openSync(path);
    const bytes = new Uint8Array(Math.min(bytesMax, file.statSync().size));
    file.seekSync(-bytes.length, Deno.SeekMode.End);
    return bytes.subarray(0, file.readSync(bytes) ?? 0);
  } catch (error) {
    return nullIfMissing(error);
  }
}

function nullIfMissing(error: unknown): null {
  if (error instanceof Deno.errors.NotFound) return null;
  throw error;
}
