// The record of the last entry that the node has applied. It is a hint: without it a node waits for a
// leader before it serves from its own state. But an outdated one would let it serve an old state, so
// a record that cannot be kept up is removed.
//
// The file holds two copies, which are overwritten in place. One is synced before the other is touched.
// A power cut may leave an older record in the other, so a copy counts only if both are intact.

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
import { type Directory, type File, NoSpaceError, readStart } from "../vfs/vfs.ts";
import { encodeFileHeader, parseFileHeader } from "../wal/file_header.ts";

/**
 * Name of the file. Releases that keep no record take it for an unfinished reserve and remove it when
 * they start. Under any other name it would outlive their writes, and be outdated unnoticed.
 */
export const APPLIED_RECORD_NAME = "reserve.new";

/** Its name until it is complete. */
export const UNFINISHED_APPLIED_RECORD_NAME = "applied.new";

/** Writes the record of one open directory. */
export class AppliedRecord {
  readonly #directory: Directory;
  readonly #identity: NodeIdentity;
  readonly #mutex = new Mutex();
  #file: File | null = null;
  /** The copy to write first: the one that was not synced. */
  #first = 0;
  /** The latest entry that waits for an earlier write. */
  #waiting: LogPosition | null = null;

  constructor(directory: Directory, identity: NodeIdentity) {
    this.#directory = directory;
    this.#identity = identity;
  }

  /** Records an entry durably, or a later one that is given meanwhile. On a full disk it may leave no record. */
  write(applied: LogPosition): Promise<void> {
    this.#waiting = applied;
    return this.#mutex.runExclusive(async () => {
      if (this.#waiting === null) return;
      const copy = encodeCopy(this.#identity, this.#waiting);
      this.#waiting = null;
      // The second attempt has the space of the old record.
      if (!await this.#writeOrRemove(copy)) await this.#writeOrRemove(copy);
    });
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  /** Returns whether the disk had space. */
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

  /** Each process begins a new file: after a failed sync of the old one, a further sync proves nothing. */
  async #create(copy: Uint8Array): Promise<void> {
    this.#file = await this.#directory.create(UNFINISHED_APPLIED_RECORD_NAME);
    this.#file.writeAt(0, concatBytes([copy, copy]));
    await this.#file.syncData();
    await this.#directory.rename(UNFINISHED_APPLIED_RECORD_NAME, APPLIED_RECORD_NAME);
    await this.#directory.sync();
  }

  async #overwrite(file: File, copy: Uint8Array): Promise<void> {
    file.writeAt(this.#first * copy.length, copy);
    await file.syncData();
    this.#first = 1 - this.#first;
    file.writeAt(this.#first * copy.length, copy);
  }
}

/** Returns the recorded entry; null if the directory has no intact record of this node. */
export async function readAppliedRecord(
  directory: Directory,
  identity: NodeIdentity,
): Promise<LogPosition | null> {
  if (!(await directory.list()).includes(APPLIED_RECORD_NAME)) return null;
  const copyBytes = encodeCopy(identity, POSITION_ZERO).length;
  const file = await directory.open(APPLIED_RECORD_NAME, "read");
  try {
    const bytes = await readStart(file, 2 * copyBytes);
    const copies = [bytes.subarray(0, copyBytes), bytes.subarray(copyBytes)]
      .flatMap((copy) => parseCopy(copy, identity) ?? []);
    return copies.length < 2 ? null : copies.sort((a, b) => b.index - a.index)[0]!;
  } finally {
    file.close();
  }
}

/** Removes the record durably, if there is one. */
export async function removeAppliedRecord(directory: Directory): Promise<void> {
  const names = await directory.list();
  const found = [UNFINISHED_APPLIED_RECORD_NAME, APPLIED_RECORD_NAME]
    .filter((name) => names.includes(name));
  for (const name of found) await directory.remove(name);
  if (found.length > 0) await directory.sync();
}

const MAGIC = "RaftKVap";

/** Returns one copy. Its length depends on the identity alone. */
function encodeCopy({ clusterId, nodeId }: NodeIdentity, { index, term }: LogPosition): Uint8Array {
  return encodeFileHeader(MAGIC, (writer) => {
    writer.text(clusterId);
    writer.text(nodeId);
    writer.u64(index);
    writer.u64(term);
  });
}

function parseCopy(bytes: Uint8Array, own: NodeIdentity): LogPosition | null {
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
