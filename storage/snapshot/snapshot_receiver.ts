// Receives a snapshot from the leader, chunk by chunk.

import { StorageFullError } from "@raftkv/core";
import { DecodeError } from "@raftkv/core/codec";
import type { SnapshotChunk, SnapshotMeta } from "@raftkv/core/raft";
import type { NodeIdentity } from "../identity.ts";
import { SnapshotWriter } from "./snapshot_writer.ts";
import { STAGED_SNAPSHOT_NAME } from "./snapshot_header.ts";
import { NoSpaceError } from "../errors.ts";
import type { Directory } from "../vfs/vfs.ts";

/**
 * Writes the chunks of an incoming snapshot to a temporary file, for one snapshot at a time. Its
 * methods must be called one at a time.
 */
export class SnapshotReceiver {
  readonly #directory: Directory;
  readonly #identity: NodeIdentity;
  #received: { readonly meta: SnapshotMeta; readonly writer: SnapshotWriter } | null = null;
  /** The last snapshot that arrived completely but did not match its digest. */
  #damaged: SnapshotMeta | null = null;

  constructor(directory: Directory, identity: NodeIdentity) {
    this.#directory = directory;
    this.#identity = identity;
  }

  /**
   * Stores a chunk. A chunk at offset 0 restarts the transfer. A chunk that leaves a gap, runs past
   * the end or belongs to another snapshot is ignored. If a chunk overlaps stored bytes, only its
   * new part is stored.
   *
   * @returns The offset of the next byte that is needed.
   * @throws {StorageFullError} if the disk is full; the received part is deleted then
   */
  async receive({ meta, offsetBytes, data }: SnapshotChunk): Promise<number> {
    try {
      if (offsetBytes === 0) await this.#startOver(meta);
      const received = this.#received;
      if (received === null || !isSameSnapshot(received.meta, meta)) return 0;
      const { writer } = received;
      const knownBytes = writer.sizeBytes - offsetBytes;
      const fits = offsetBytes + data.length <= meta.sizeBytes;
      if (fits && knownBytes >= 0 && knownBytes < data.length) {
        writer.write(data.subarray(knownBytes));
        await writer.syncIfDue();
      }
      return writer.sizeBytes;
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      await this.#discard();
      throw new StorageFullError("Cannot receive a snapshot: No space left on the disk");
    }
  }

  /**
   * Ends the transfer. Returns the writer of the received file if the file is complete and matches
   * `meta`; otherwise deletes the file and returns null.
   *
   * @throws {DecodeError} if the same snapshot has arrived with a wrong digest twice in a row,
   *   which means that the sender's file is corrupt
   */
  async complete(meta: SnapshotMeta): Promise<SnapshotWriter | null> {
    const received = this.#received;
    if (received === null) return null;
    const isWhole = isSameSnapshot(received.meta, meta) &&
      received.writer.sizeBytes === meta.sizeBytes;
    if (!isWhole || received.writer.finish().digest !== meta.digest) {
      await this.#discard();
      if (isWhole) this.#onDamaged(meta);
      return null;
    }
    this.#received = null;
    return received.writer;
  }

  close(): void {
    this.#received?.writer.close();
    this.#received = null;
  }

  #onDamaged(meta: SnapshotMeta): void {
    if (this.#damaged !== null && isSameSnapshot(this.#damaged, meta)) {
      throw new DecodeError("Its digest does not match: Check the disk of its sender", 0);
    }
    this.#damaged = meta;
  }

  async #startOver(meta: SnapshotMeta): Promise<void> {
    await this.#discard();
    const options = { name: STAGED_SNAPSHOT_NAME, identity: this.#identity, point: meta };
    this.#received = { meta, writer: await SnapshotWriter.create(this.#directory, options) };
  }

  async #discard(): Promise<void> {
    const received = this.#received;
    this.#received = null;
    await received?.writer.discard();
  }
}

/** Whether two snapshots have the same last index and term, size and digest. */
export function isSameSnapshot(a: SnapshotMeta, b: SnapshotMeta): boolean {
  return a.last.index === b.last.index && a.last.term === b.last.term &&
    a.digest === b.digest && a.sizeBytes === b.sizeBytes;
}
