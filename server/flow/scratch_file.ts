// The file for blocks of the store that only views need. It has no name, and nothing reads it after a
// restart. Every operation is asynchronous, so a hung disk stops only the views that wait for it.

import { crc32 } from "node:zlib";
import { errorMessageOf } from "@raftkv/core";
import { allocateTransientBytes, freeIfTransient } from "@raftkv/core/codec";
import type { Block, RegisteredView, SpilledBlock } from "@raftkv/core/kv";
import { isUnrelatedToDisk } from "@raftkv/storage";
import type { Clock, UnnamedFile } from "../host/host.ts";
import { type FileReads, waitBrieflyForReads } from "./disk_reads.ts";
import { type Extent, READ_HANDLE_COUNT, ScratchReader } from "./scratch_reader.ts";

interface ScratchFileOptions {
  /** Creates the file. It is called for the first write, and again if it has failed. */
  readonly open: (readerCount: number) => Promise<UnnamedFile>;
  readonly clock: Clock;
  /** Is told of each read, and of each one that fails. */
  readonly reads: FileReads;
  /** Returns by how many bytes the file may grow without taking the space of the log. */
  readonly spareBytes: () => Promise<number>;
  /**
   * How much may wait in the page cache. Dirty pages count against the node's memory, and the
   * kernel would slow down the log's writes too if there were many.
   */
  readonly unsyncedBytesMax: number;
  /** Called if a read fails or returns other bytes. Returns the error for the view. */
  readonly onUnreadable: (reason: string) => Error;
}

/** The free space is measured again after the file has grown by this much. */
const GROWTH_BETWEEN_CHECKS_BYTES = 33_554_432;

/** The file shrinks in steps of this size, since other files' syncs wait for each. */
const TRUNCATE_STEP_BYTES = 16_777_216;

/** Stores blocks with a checksum for each chunk. Writes and shrinking must not overlap. */
export class ScratchFile {
  readonly #options: ScratchFileOptions;
  #file: UnnamedFile | null = null;
  #reader: ScratchReader | null = null;
  /** The parts of the file that blocks take, in order. */
  readonly #extents: Extent[] = [];
  #sizeBytes = 0;
  #allowedBytes = 0;
  #unsyncedBytes = 0;
  #sync: Promise<void> | null = null;

  constructor(options: ScratchFileOptions) {
    this.#options = options;
  }

  /** The space that the file takes on the disk. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether `shrink` would free space. */
  get canShrink(): boolean {
    return this.#sizeBytes > this.#usedEnd;
  }

  /**
   * Writes blocks, which it reads before it returns. Returns their copies, or null if the file would
   * exceed `sizeBytesMax` or the spare space of its disk.
   */
  async write(blocks: readonly Block[], sizeBytesMax: number): Promise<SpilledBlock[] | null> {
    const bytes = allocateTransientBytes(blocks.reduce((sum, { usedBytes }) => sum + usedBytes, 0));
    try {
      const start = this.#firstGapOf(bytes.length);
      const end = start + bytes.length;
      if (end > Math.max(this.#sizeBytes, sizeBytesMax)) return null;
      let offset = 0;
      const parts = blocks.map((block) => {
        const part = bytes.subarray(offset, offset += block.usedBytes);
        part.set(block.bytes.subarray(0, block.usedBytes));
        return { start: start + offset - part.length, ...chunksOf(part, block.chunkEnds()) };
      });
      if (!await this.#mayGrowTo(end)) return null;
      const file = this.#file ??= await this.#options.open(READ_HANDLE_COUNT);
      const reader = this.#reader ??= new ScratchReader(file.readers, this.#options.reads);
      this.#sizeBytes = Math.max(this.#sizeBytes, end);
      await file.writeAt(start, bytes);
      await this.#limitUnsynced(file, bytes.length);
      return parts.map((part) => this.#add(reader, part));
    } finally {
      freeIfTransient(bytes);
    }
  }

  /** Gives a part of the unused end of the file back to the disk. */
  async shrink(): Promise<void> {
    const sizeBytes = Math.max(this.#usedEnd, this.#sizeBytes - TRUNCATE_STEP_BYTES);
    await this.#file!.truncate(sizeBytes);
    this.#allowedBytes = this.#sizeBytes = sizeBytes;
    this.#unsyncedBytes = Math.min(this.#unsyncedBytes, sizeBytes);
  }

  /** Forgets the queued reads of views that have ended. */
  dropUnwantedReads(): void {
    this.#reader?.dropUnwanted();
  }

  /** Closes the file, which frees its space. If a read hangs, that happens when it has returned. */
  async close(): Promise<void> {
    await this.#sync?.catch(() => {});
    const closed = this.#reader?.settled.then(() => this.#file!.close()).catch(() => {});
    if (closed !== undefined) await waitBrieflyForReads(this.#options.clock, closed);
  }

  get #usedEnd(): number {
    return this.#extents.at(-1)?.end ?? 0;
  }

  #firstGapOf(sizeBytes: number): number {
    let start = 0;
    for (const extent of this.#extents) {
      if (extent.start - start >= sizeBytes) break;
      start = extent.end;
    }
    return start;
  }

  async #mayGrowTo(sizeBytes: number): Promise<boolean> {
    if (sizeBytes <= this.#allowedBytes) return true;
    const spareBytes = await this.#options.spareBytes();
    this.#allowedBytes = Math.min(
      this.#sizeBytes + Math.max(0, spareBytes),
      sizeBytes + GROWTH_BETWEEN_CHECKS_BYTES,
    );
    return sizeBytes <= this.#allowedBytes;
  }

  /** Begins a sync at half of the limit, and waits for it only at the limit. */
  async #limitUnsynced(file: UnnamedFile, addedBytes: number): Promise<void> {
    const { unsyncedBytesMax } = this.#options;
    const syncedBytes = this.#unsyncedBytes += addedBytes;
    if (this.#sync === null && 2 * syncedBytes >= unsyncedBytesMax) {
      const sync = this.#sync = file.sync().finally(() => {
        this.#unsyncedBytes = Math.max(0, this.#unsyncedBytes - syncedBytes);
        this.#sync = null;
      });
      // If a failed sync has lost pages, their checksums show it.
      sync.catch(() => {});
    }
    if (syncedBytes >= unsyncedBytesMax) await this.#sync;
  }

  #add(
    reader: ScratchReader,
    { start, chunkEnds, checksums }: { readonly start: number } & ReturnType<typeof chunksOf>,
  ): SpilledBlock {
    const extents = this.#extents;
    const extent = { start, end: start + chunkEnds.at(-1)! };
    extents.splice(extents.findLastIndex((each) => each.start < start) + 1, 0, extent);
    const read = async (chunks: readonly number[], view: RegisteredView) => {
      const wanted = chunks.map((chunk) => ({
        start: start + (chunkEnds[chunk - 1] ?? 0),
        end: start + chunkEnds[chunk]!,
      }));
      const found = await reader.read(wanted, view);
      const isIntact = wanted.every(({ start, end }, at) =>
        found[at]!.length === end - start && crc32(found[at]!) === checksums[chunks[at]!]
      );
      if (isIntact) return found;
      throw new Error("Checksum does not match");
    };
    return {
      chunkEnds,
      read: (chunks, view) =>
        read(chunks, view).catch((cause) => Promise.reject(this.#errorOf(view, cause))),
      free: () => void extents.splice(extents.indexOf(extent), 1),
    };
  }

  /** The blocks of a view that has ended may have been freed, so its late read may find other bytes. */
  #errorOf(view: RegisteredView, cause: unknown): unknown {
    if (!view.isOpen) return cause;
    const reason = errorMessageOf(cause);
    this.#options.reads.onFailed(reason, { isDamage: !isUnrelatedToDisk(cause) });
    return this.#options.onUnreadable(reason);
  }
}

function chunksOf(bytes: Uint8Array, ends: readonly number[]) {
  return {
    chunkEnds: Uint32Array.from(ends),
    checksums: Uint32Array.from(ends, (end, at) => crc32(bytes.subarray(ends[at - 1] ?? 0, end))),
  };
}
