// Stores the index and term of the last entry that the node has applied. The record is optional:
// without it, a restarted node waits for a leader before it serves reads from its own state. An
// outdated record, however, would let the node serve an old state, so the file is removed if it
// cannot be updated.
//
// The file holds two copies of the record, which are overwritten in place. One copy is synced
// before the other is touched. A power cut may leave an older record in the second copy, so the
// file is used only if both copies are intact.

import { concatBytes } from "@raftkv/core/bytes";
import {
  type LogIndex,
  type LogPosition,
  type NodeId,
  POSITION_ZERO,
  type Term,
} from "@raftkv/core/raft";
import { isSameNode, type NodeIdentity } from "../identity.ts";
import { Mutex } from "../mutex.ts";
import { NoSpaceError } from "../errors.ts";
import { type Directory, type File, readFirstBytes } from "../vfs/vfs.ts";
import { encodeFileHeader, parseFileHeader } from "../wal/file_header.ts";

/**
 * File name of the record of the last applied entry. The odd name is deliberate: older releases,
 * which do not update the record, take this file for an unfinished disk space reserve and delete it
 * when they start. Under any other name the record would survive a downgrade, and become outdated
 * without anybody noticing.
 */
export const APPLIED_RECORD_FILE_NAME = "reserve.new";

/** Temporary file name of the record of the last applied entry, until it is completely written. */
export const UNFINISHED_APPLIED_RECORD_NAME = "applied.new";

/** Writes the file that records the last applied log entry of one open data directory. */
export class AppliedRecordWriter {
  readonly #directory: Directory;
  readonly #identity: NodeIdentity;
  readonly #mutex = new Mutex();
  #file: File | null = null;
  /**
   * Which of the two copies in the file (0 or 1) to overwrite next: the copy that is not synced
   * yet.
   */
  #first = 0;
  /** The newest position passed to `write` that is not being written yet; null if there is none. */
  #waiting: LogPosition | null = null;

  constructor(directory: Directory, identity: NodeIdentity) {
    this.#directory = directory;
    this.#identity = identity;
  }

  /**
   * Durably records `applied` as the last applied entry. If further calls arrive while this one
   * waits for an earlier write, only the newest position is written. On a full disk, the file may
   * be removed instead.
   */
  write(applied: LogPosition): Promise<void> {
    this.#waiting = applied;
    return this.#mutex.runExclusive(async () => {
      if (this.#waiting === null) return;
      const copy = encodeAppliedRecordCopy(this.#identity, this.#waiting);
      this.#waiting = null;
      // A failed first attempt removes the old file, so the second attempt can use its space.
      if (!await this.#writeOrRemove(copy)) await this.#writeOrRemove(copy);
    });
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  /** Writes the record and returns true. If the disk is full, removes the file and returns false. */
  async #writeOrRemove(copy: Uint8Array): Promise<boolean> {
    try {
      await (this.#file === null ? this.#create(copy) : this.#overwrite(this.#file, copy));
      return true;
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      this.close();
      await removeAppliedRecord(this.#directory);
      return false;
    }
  }

  /**
   * Creates the file. Each process starts a new file, because an earlier process may have had a
   * failed sync on the old one, after which a successful sync does not guarantee durability.
   */
  async #create(copy: Uint8Array): Promise<void> {
    this.#file = await this.#directory.create(UNFINISHED_APPLIED_RECORD_NAME);
    this.#file.writeAt(0, concatBytes([copy, copy]));
    await this.#file.syncData();
    await this.#directory.rename(UNFINISHED_APPLIED_RECORD_NAME, APPLIED_RECORD_FILE_NAME);
    await this.#directory.sync();
  }

  async #overwrite(file: File, copy: Uint8Array): Promise<void> {
    file.writeAt(this.#first * copy.length, copy);
    await file.syncData();
    this.#first = 1 - this.#first;
    file.writeAt(this.#first * copy.length, copy);
  }
}

/**
 * Returns the recorded last applied entry; null if the directory has no intact record of this node.
 */
export async function readAppliedRecord(
  directory: Directory,
  identity: NodeIdentity,
): Promise<LogPosition | null> {
  if (!(await directory.list()).includes(APPLIED_RECORD_FILE_NAME)) return null;
  const copyBytes = encodeAppliedRecordCopy(identity, POSITION_ZERO).length;
  const file = await directory.open(APPLIED_RECORD_FILE_NAME, "read");
  try {
    const bytes = await readFirstBytes(file, 2 * copyBytes);
    const copies = [bytes.subarray(0, copyBytes), bytes.subarray(copyBytes)]
      .flatMap((copy) => parseAppliedRecordCopy(copy, identity) ?? []);
    return copies.length < 2 ? null : copies.sort((a, b) => b.index - a.index)[0]!;
  } finally {
    file.close();
  }
}

/** Durably removes the record of the last applied entry and its temporary file, if they exist. */
export async function removeAppliedRecord(directory: Directory): Promise<void> {
  const names = await directory.list();
  const found = [UNFINISHED_APPLIED_RECORD_NAME, APPLIED_RECORD_FILE_NAME]
    .filter((name) => names.includes(name));
  for (const name of found) await directory.remove(name);
  if (found.length > 0) await directory.sync();
}

const MAGIC = "RaftKVap";

/** Encodes one copy of the record. Its length depends only on the identity, not on index and term. */
function encodeAppliedRecordCopy(
  { clusterId, nodeId }: NodeIdentity,
  { index, term }: LogPosition,
): Uint8Array {
  return encodeFileHeader(MAGIC, (writer) => {
    writer.text(clusterId);
    writer.text(nodeId);
    writer.u64(index);
    writer.u64(term);
  });
}

function parseAppliedRecordCopy(bytes: Uint8Array, own: NodeIdentity): LogPosition | null {
  const parsed = parseFileHeader(bytes, {
    magic: MAGIC,
    readFields: (reader) => ({
      identity: { clusterId: reader.text(), nodeId: reader.text() as NodeId },
      applied: { index: reader.u64() as LogIndex, term: reader.u64() as Term },
    }),
  });
  const isOwn = parsed.kind === "header" && isSameNode(parsed.fields.identity, own);
  return isOwn ? parsed.fields.applied : null;
}
