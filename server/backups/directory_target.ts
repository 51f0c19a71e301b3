// A directory as a target. Its backups are plain files, which only their owner can read.

import { createHash } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { ByteWriter } from "@raftkv/core/codec";
import { BYTES_BETWEEN_SYNCS } from "@raftkv/storage";
import type { Disk, Host } from "../host/host.ts";
import { BackupGoneError, type BackupTarget, type Chunks, type Folder } from "./target.ts";

const CHUNK_BYTES = 262_144;
const DRAFT_NAME_PATTERN = /^raftkv-[\da-f-]{36}\.partial$/;
/** A temporary file that was not written to for this long counts as abandoned. */
const DRAFT_AGE_MS_MAX = 1_800_000;

/** Keeps backups in a directory, which other members may share. */
export class DirectoryTarget implements BackupTarget {
  readonly isRemote = false;
  readonly keyId = "";
  readonly location: string;
  readonly #host: Pick<Host, "clock" | "disk" | "randomBytes">;

  constructor(location: string, host: Pick<Host, "clock" | "disk" | "randomBytes">) {
    this.location = location;
    this.#host = host;
  }

  async list(folder: Folder): ReturnType<BackupTarget["list"]> {
    return (await this.#host.disk.list(this.#pathOf(folder)) ?? []).map((name) => ({ name }));
  }

  get(path: string): AsyncIterable<Uint8Array> {
    return readChunks(this.#host.disk, path);
  }

  async put(
    ...[path, chunks, verify = () => {}]: Parameters<BackupTarget["put"]>
  ): Promise<boolean> {
    const { disk, randomBytes } = this.#host;
    if (path.endsWith(".log")) await disk.makeDirectory(dirname(path));
    // Two members may choose one name for different states. Whoever creates its draft owns it.
    const isBackup = path.endsWith(".backup");
    const id = isBackup ? createHash("sha256").update(basename(path)).digest() : randomBytes(18);
    const draft = join(dirname(path), `raftkv-${id.toHex().slice(0, 36)}.partial`);
    if (isBackup && !await disk.createIfMissing(draft)) return false;
    if (isBackup && await disk.stat(path) !== null) {
      return await disk.remove(draft).then(() => false);
    }
    await writeBackup(chunks, { disk, path, draft, verify });
    return true;
  }

  remove(path: string): Promise<void> {
    return this.#host.disk.remove(path);
  }

  async sizeBytesOf(path: string): Promise<number | null> {
    return (await this.#host.disk.stat(path))?.sizeBytes ?? null;
  }

  async prepare(): Promise<void> {
    const { clock, disk } = this.#host;
    if (await disk.list(this.location) === null) await disk.makeDirectory(this.location);
    for (const folder of ["", "log/"] as const) {
      for (const { name } of await this.list(folder)) {
        if (!DRAFT_NAME_PATTERN.test(name)) continue;
        const path = join(this.#pathOf(folder), name);
        // Another node may finish or delete it meanwhile.
        const modifiedMs = (await disk.stat(path).catch(() => null))?.modifiedMs ?? Infinity;
        if (clock.dateMs() - modifiedMs > DRAFT_AGE_MS_MAX) await disk.remove(path);
      }
    }
  }

  sync(): Promise<void> {
    return this.#host.disk.syncDirectory(this.location);
  }

  #pathOf(folder: Folder): string {
    return folder === "" ? this.location : join(this.location, "log");
  }
}

/**
 * Writes a file that only its owner can read. It is renamed to `path` only once it is complete, synced
 * and verified.
 *
 * @param options `draft` is the temporary path. `verify` receives the written file's content, in
 *   chunks that are valid until the next one is read, and rejects if that is not valid.
 * @returns The result of `verify`.
 */
export async function writeBackup<Verified>(
  chunks: Chunks,
  { disk, path, draft, verify }: {
    readonly disk: Disk;
    readonly path: string;
    readonly draft: string;
    readonly verify: (written: AsyncIterable<Uint8Array>) => Verified | Promise<Verified>;
  },
): Promise<Verified> {
  try {
    await writeSynced(chunks, { disk, path: draft });
    const verified = await verify(readChunks(disk, draft));
    await disk.rename(draft, path);
    await disk.syncDirectory(dirname(path));
    return verified;
  } catch (error) {
    // The first error is the one to report, and there may be no draft.
    await disk.remove(draft).catch(() => {});
    throw error;
  }
}

async function writeSynced(
  chunks: Chunks,
  { disk, path }: { readonly disk: Disk; readonly path: string },
): Promise<void> {
  using file = await disk.openWriter(path, "replace");
  // Each call of the disk waits for a turn of the event loop, which takes long under load.
  const held = new ByteWriter();
  const flush = async () => {
    await file.write(held.peek(0));
    await file.sync();
    held.clear();
  };
  for await (const chunk of chunks) {
    held.raw(chunk);
    if (held.sizeBytes >= BYTES_BETWEEN_SYNCS) await flush();
  }
  await flush();
}

async function* readChunks(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  using file = await disk.openReader(path);
  if (file === null) throw new BackupGoneError(path);
  // New buffers would pile up at the speed of the disk, faster than a busy process collects them.
  const space = new Uint8Array(CHUNK_BYTES);
  for (;;) {
    const count = await file.read(space);
    if (count === null) return;
    yield space.subarray(0, count);
  }
}
