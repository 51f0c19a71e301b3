// The files of this machine.

import { statfs } from "node:fs/promises";
import { denoVfs, makeDurably, syncDirectory } from "@raftkv/storage";
import type { Disk, FileWriter } from "./host.ts";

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
  readTail,
  rename: (from, to) => Deno.rename(from, to),
  async remove(path) {
    await Deno.remove(path).catch(nullIfMissing);
  },
  makeDirectory: makeDurably,
  syncDirectory,
  async freeBytes(directory) {
    const { state } = Deno.permissions.querySync({ name: "sys", kind: "statfs" });
    if (state !== "granted") return null;
    const { bavail, bsize } = await statfs(directory);
    return bavail * bsize;
  },
  volumeOf: async (directory) => (await Deno.stat(directory)).dev,
};

const FILE_MODE = 0o600;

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
