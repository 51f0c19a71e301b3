// Writes a snapshot file, whether the state is this node's or received from a leader.

import { createHash } from "node:crypto";
import type { SnapshotMeta, SnapshotPoint } from "@raftkv/core/raft";
import type { NodeIdentity } from "../identity.ts";
import { encodeSnapshotHeader, snapshotName } from "./snapshot_header.ts";
import type { Directory, File } from "../vfs/vfs.ts";

/** Writes one snapshot to a temporary file, and renames the file when it is complete. */
export class SnapshotWriter {
  readonly #directory: Directory;
  readonly #name: string;
  readonly #identity: NodeIdentity;
  readonly #point: SnapshotPoint;
  readonly #file: File;
  readonly #hash = createHash("sha256");
  /** Offset of the state in the file. */
  readonly headerBytes: number;
  #sizeBytes = 0;
  #syncedBytes = 0;
  #isOpen = true;

  private constructor(directory: Directory, file: File, options: SnapshotWriterOptions) {
    this.#directory = directory;
    this.#file = file;
    this.#name = options.name;
    this.#identity = options.identity;
    this.#point = options.point;
    this.headerBytes = this.#header(DIGEST_PLACEHOLDER, false).length;
  }

  /** Creates the temporary file, replacing any file of the same name. */
  static async create(
    directory: Directory,
    options: SnapshotWriterOptions,
  ): Promise<SnapshotWriter> {
    const file = await directory.create(options.name);
    return new SnapshotWriter(directory, file, options);
  }

  /** Bytes of state written so far. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Bytes of state written since the last sync. */
  get unsyncedBytes(): number {
    return this.#sizeBytes - this.#syncedBytes;
  }

  /**
   * Writes the next bytes of the state.
   *
   * @throws {NoSpaceError} if the disk is full
   */
  write(bytes: Uint8Array): void {
    this.#file.writeAt(this.headerBytes + this.#sizeBytes, bytes);
    this.#hash.update(bytes);
    this.#sizeBytes += bytes.length;
  }

  /**
   * Syncs if at least `BYTES_BETWEEN_SYNCS` are unsynced. A single sync of the whole snapshot at
   * its end would delay the syncs of the log.
   */
  async syncIfDue(): Promise<void> {
    if (this.unsyncedBytes >= BYTES_BETWEEN_SYNCS) await this.sync();
  }

  /** Syncs the bytes written so far. */
  async sync(): Promise<void> {
    await this.#file.syncData();
    this.#syncedBytes = this.#sizeBytes;
  }

  /** Returns position, size and digest of the complete state. */
  finish(): SnapshotMeta {
    return { ...this.#point, sizeBytes: this.#sizeBytes, digest: this.#hash.digest("hex") };
  }

  /**
   * Makes the file durable under its final name.
   *
   * @throws {NoSpaceError} if the disk is full; the file keeps its temporary name then
   */
  async publish(digest: string, logReaches: boolean): Promise<void> {
    this.#file.writeAt(0, this.#header(digest, logReaches));
    await this.#file.syncData();
    await this.#directory.rename(this.#name, snapshotName(this.#point.last.index));
    this.close();
    await this.#directory.sync();
  }

  /** Deletes the file. */
  async discard(): Promise<void> {
    this.close();
    await this.#directory.remove(this.#name);
  }

  /** Closes the file. If it was not published, the next start removes it. */
  close(): void {
    if (this.#isOpen) this.#file.close();
    this.#isOpen = false;
  }

  #header(digest: string, logReaches: boolean): Uint8Array {
    const meta = { ...this.#point, sizeBytes: this.#sizeBytes, digest };
    return encodeSnapshotHeader({ identity: this.#identity, logReaches, meta });
  }
}

interface SnapshotWriterOptions {
  /** The temporary name of the snapshot file. */
  readonly name: string;
  /** The node that writes it. */
  readonly identity: NodeIdentity;
  /** Position and members of the state. */
  readonly point: SnapshotPoint;
}

/** Takes the place of the digest until that is known, so that the header has its final length. */
const DIGEST_PLACEHOLDER = "0".repeat(64);

/**
 * How many bytes of a snapshot or a backup are normally written between two syncs. The amount is
 * small, because a sync of the log has to wait for a running sync.
 */
export const BYTES_BETWEEN_SYNCS = 524_288;
