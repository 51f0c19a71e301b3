// Decodes and checks the items between head and tail of a snapshot. It keeps no value and no reply: only
// the ids and names by which items refer to each other.

import { unreachable } from "../../assert.ts";
import type { ByteReader } from "../../codec/byte_reader.ts";
import { readAuthor } from "../auth/audit.ts";
import { readAuthChange } from "../auth/auth_change.ts";
import { AuthTable } from "../auth/auth_table.ts";
import { readIdempotencyKey } from "../commands/request_key.ts";
import { readSnapshotLease } from "../leases/lease.ts";
import { readDeletedRange } from "../mvcc/compacted_deletions.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import { readRecord, STORED_KEY_BYTES_MAX } from "../records/record.ts";
import { partitionPoint } from "../records/sorted.ts";
import { readCachedReply, readReplySlot } from "../sessions/cached_reply.ts";
import { oldestUnexpiredSequence, readSessionHead } from "../sessions/session.ts";
import { STATE_VERSIONS } from "../state_version.ts";
import {
  readRevisionTimeMark,
  type SectionName,
  sectionNamesOfVersion,
  type SnapshotHead,
} from "./snapshot_head.ts";
import { isChangeAlreadySwept, type StateBuilder } from "./state_builder.ts";

/** Reads the sections of one snapshot, frame by frame. */
export class SectionReader {
  readonly #head: SnapshotHead;
  readonly #builder: StateBuilder | null;
  /** The sections that have items left. */
  readonly #sections: { readonly name: SectionName; left: number }[];
  readonly #sessionIds = new Set<number>();
  readonly #idempotencyKeys = new Set<string>();
  /** The ids of the leases read so far, in ascending order. */
  readonly #leaseIds: number[] = [];
  readonly #auth = new AuthTable();
  /**
   * The session that is being read, and the range of sequence numbers whose reply slots are still
   * to come.
   */
  #replies = { session: 0, sequence: 1, highestSequence: 0 };
  #lastKey = KEY_FIRST;
  #lastOldVersion = { key: KEY_FIRST, endRevision: 0 };
  #deletedEnd: Key | null = KEY_FIRST;

  /**
   * Reads the item count of each section from the end of the head frame. With a null `builder`, the
   * snapshot is only validated.
   */
  constructor(
    reader: ByteReader,
    { head, builder }: { readonly head: SnapshotHead; readonly builder: StateBuilder | null },
  ) {
    this.#head = head;
    this.#builder = builder;
    this.#sections = sectionNamesOfVersion(head.version).map((name) => ({
      name,
      left: reader.varint(),
    }))
      .filter(({ left }) => left > 0);
  }

  /** Whether all items are read. */
  get isDone(): boolean {
    return this.#sections.length === 0;
  }

  /**
   * Reads the items of a frame, up to the end of their section. `content` is the frame that
   * `reader` reads from.
   */
  readFrame(reader: ByteReader, content: Uint8Array): void {
    const section = this.#sections[0]!;
    while (reader.remainingBytes > 0 && section.left > 0) {
      this.#readItem(section.name, reader, content);
      if (!this.#isInSession) section.left--;
    }
    if (section.left === 0) this.#sections.shift();
  }

  get #isInSession(): boolean {
    return this.#replies.sequence <= this.#replies.highestSequence;
  }

  #readItem(section: SectionName, reader: ByteReader, content: Uint8Array): void {
    switch (section) {
      case "sessions":
        return this.#isInSession ? this.#readReply(reader) : this.#readSession(reader);
      case "idempotencyKeys":
        return this.#readIdempotencyKey(reader);
      case "leases":
        return this.#readLease(reader);
      case "records":
        return this.#readRecord(reader, content);
      case "past":
        return this.#readOldVersion(reader, content);
      case "auth":
        return this.#readAuth(reader);
      case "authors": {
        const key = reader.byteString(STORED_KEY_BYTES_MAX) as Key;
        const author = readAuthor(reader);
        return this.#builder?.addAuthor(key, author);
      }
      case "marks": {
        const mark = readRevisionTimeMark(reader);
        return this.#builder?.addMark(mark);
      }
      case "times": {
        const { revision, compactRevision } = this.#head;
        const first = revision + 1 - this.#sections[0]!.left;
        if (first < Math.max(1, compactRevision)) {
          reader.fail("More revision dates than readable revisions");
        }
        const timeMs = reader.varint();
        return this.#builder?.addTime(timeMs);
      }
      case "deletions":
        return this.#readDeletedRange(reader);
      default:
        return unreachable(section);
    }
  }

  #readSession(reader: ByteReader): void {
    const session = readSessionHead(reader);
    const { id, lastUsedMs, highestSequence } = session;
    if (lastUsedMs > this.#head.clock.nowMs) {
      reader.fail("Session was last used after the snapshot's time");
    }
    if (this.#sessionIds.has(id)) reader.fail("Duplicate session");
    this.#sessionIds.add(id);
    this.#replies = { session: id, sequence: oldestUnexpiredSequence(session), highestSequence };
    this.#builder?.addSession(session);
  }

  #readReply(reader: ByteReader): void {
    const reply = readReplySlot(reader);
    if (reply !== undefined) this.#builder?.addSessionReply(this.#replies, reply);
    this.#replies.sequence++;
  }

  #readIdempotencyKey(reader: ByteReader): void {
    const key = readIdempotencyKey(reader);
    const atMs = reader.varint();
    const reply = this.#head.version >= STATE_VERSIONS.safeRetries
      ? readReplySlot(reader)
      : readCachedReply(reader);
    if (reply === undefined) return reader.fail("Idempotency key has no executed request");
    if (atMs > this.#head.clock.nowMs) {
      reader.fail("Idempotency key was used after the snapshot's time");
    }
    if (this.#idempotencyKeys.has(key)) reader.fail("Duplicate idempotency key");
    this.#idempotencyKeys.add(key);
    this.#builder?.addIdempotencyKey(key, { atMs, reply });
  }

  #readLease(reader: ByteReader): void {
    const lease = readSnapshotLease(reader);
    if (lease.id <= (this.#leaseIds.at(-1) ?? 0)) reader.fail("Leases are not in order");
    this.#leaseIds.push(lease.id);
    this.#builder?.addLease(lease);
  }

  #hasLease(id: number): boolean {
    return this.#leaseIds[partitionPoint(this.#leaseIds, (each) => each < id)] === id;
  }

  #readRecord(reader: ByteReader, content: Uint8Array): void {
    const from = reader.offsetBytes;
    const record = readRecord(reader);
    if (record.key <= this.#lastKey) reader.fail("Records are not in order of their keys");
    if (record.modRevision > this.#head.revision) reader.fail("Record is newer than its snapshot");
    if (record.lease !== undefined && !this.#hasLease(record.lease)) {
      reader.fail("Record is attached to a lease that the snapshot lacks");
    }
    this.#lastKey = record.key;
    this.#builder?.addRecord(record, content.subarray(from, reader.offsetBytes));
  }

  #readOldVersion(reader: ByteReader, content: Uint8Array): void {
    const from = reader.offsetBytes;
    const { key, modRevision } = readRecord(reader);
    const to = reader.offsetBytes;
    const endRevision = reader.varint();
    const last = this.#lastOldVersion;
    const isInOrder = last.key < key || (last.key === key && last.endRevision <= modRevision);
    if (endRevision <= modRevision) {
      reader.fail("Old version was replaced or deleted before it was written");
    }
    if (!isInOrder) reader.fail("Old versions are not ordered by key and revision");
    if (endRevision > this.#head.revision) {
      reader.fail("Old version was replaced or deleted after the snapshot's revision");
    }
    if (isChangeAlreadySwept(this.#head, { key, revision: endRevision })) {
      reader.fail("Old version is one that compaction has already freed");
    }
    this.#lastOldVersion = { key, endRevision };
    this.#builder?.addOldVersion(this.#lastOldVersion, content.subarray(from, to));
  }

  #readDeletedRange(reader: ByteReader): void {
    const range = readDeletedRange(reader);
    if (this.#deletedEnd === null || range.start < this.#deletedEnd) {
      reader.fail("Key ranges of compacted deletions are not in order");
    }
    if (range.deleteRevision > this.#head.compactRevision) {
      reader.fail("Compacted deletion is newer than the compact revision");
    }
    this.#deletedEnd = range.end;
    this.#builder?.addDeletedRange(range);
  }

  #readAuth(reader: ByteReader): void {
    const change = readAuthChange(reader);
    // The copy for validation omits a role's prefixes: they are most of its size, and no check
    // depends on them.
    const bare = change.kind === "put_role"
      ? { ...change, role: { ...change.role, read: [], write: [] } }
      : change;
    if (this.#auth.apply(bare) !== null) {
      reader.fail("Roles and tokens are inconsistent, or exceed their limits");
    }
    this.#builder?.addAuth(change);
  }
}
