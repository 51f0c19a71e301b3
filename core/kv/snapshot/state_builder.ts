// Builds a state from the items of a snapshot. It validates nothing: the reader makes all checks,
// so a snapshot that the reader accepts without a builder also loads.

import type { AuthChange } from "../auth/auth_change.ts";
import type { Author } from "../auth/author_table.ts";
import type { Lease } from "../leases/lease.ts";
import type { DeletedRange } from "../mvcc/compacted_deletions.ts";
import type { PastRecord } from "../mvcc/history.ts";
import { RevisionTimes } from "../mvcc/revision_times.ts";
import type { Key } from "../records/key.ts";
import type { KeyMetadata } from "../records/record.ts";
import type { CachedReply } from "../sessions/cached_reply.ts";
import type { SessionRef } from "../commands/request_key.ts";
import type { SessionWithoutReplies } from "../sessions/session.ts";
import type { KvState, RevisionTimeMark } from "../state.ts";
import type { SnapshotHead } from "./snapshot_head.ts";

/**
 * Builds a `KvState` from the decoded items of a snapshot, which must be added in the snapshot's
 * order.
 */
export class StateBuilder {
  readonly #state: KvState;
  readonly #marks: RevisionTimeMark[] = [];
  readonly #timesMs: number[] = [];
  #lastOldVersion: PastRecord | null = null;

  /** @param state An empty state, which the builder fills. */
  constructor(state: KvState) {
    this.#state = state;
  }

  setHead(head: SnapshotHead): void {
    Object.assign(this.#state, head);
  }

  addSession(session: SessionWithoutReplies): void {
    this.#state.sessions.restore(session);
  }

  addSessionReply(request: SessionRef, reply: CachedReply | null): void {
    this.#state.sessions.restoreReply(request, reply);
  }

  addIdempotencyKey(
    key: string,
    { atMs, reply }: { atMs: number; reply: CachedReply | null },
  ): void {
    this.#state.idempotency.restore(key, reply, atMs);
  }

  addLease(lease: Lease): void {
    this.#state.leases.set(lease);
  }

  /**
   * Adds a current record. Its bytes are copied to the arena unchanged, since equal records have
   * equal encodings.
   */
  addRecord({ key, lease, modRevision }: KeyMetadata, bytes: Uint8Array): void {
    const { arena, records, leases } = this.#state;
    records.place(key, arena.add(bytes));
    if (lease !== undefined) leases.attach(lease, key);
    this.#noteChange(key, modRevision);
  }

  addOldVersion({ key, endRevision }: { key: Key; endRevision: number }, bytes: Uint8Array): void {
    const { arena, history } = this.#state;
    const address = arena.add(bytes);
    const past = { record: arena.read(address, key), endRevision };
    this.#noteDeletion(past);
    this.#lastOldVersion = past;
    history.add(past);
    this.#noteChange(key, past.record.modRevision);
  }

  addAuth(change: AuthChange): void {
    this.#state.auth.apply(change);
  }

  addAuthor(key: Key, author: Author): void {
    this.#state.auth.authors.set(key, author);
  }

  addMark(mark: RevisionTimeMark): void {
    this.#marks.push(mark);
  }

  addTime(timeMs: number): void {
    this.#timesMs.push(timeMs);
  }

  addDeletedRange(range: DeletedRange): void {
    this.#state.deletions.restore(range);
  }

  /** Completes the state after the last item. */
  finish(): void {
    this.#noteDeletion(null);
    this.#state.marks = this.#state.marks.concat(this.#marks);
    this.#state.times = RevisionTimes.upTo(this.#state.revision, this.#timesMs);
  }

  /**
   * Adds a deletion to the change log if the last old version that was read ended without a newer
   * version replacing it. `next` is the following old version in the snapshot.
   */
  #noteDeletion(next: PastRecord | null): void {
    if (this.#lastOldVersion === null) return;
    const { record: { key }, endRevision } = this.#lastOldVersion;
    const after = next?.record.key === key ? next.record : this.#state.records.get(key);
    if (after?.modRevision !== endRevision) this.#noteChange(key, endRevision);
  }

  /** Adds a change to the change log, unless the sweep has already processed it. */
  #noteChange(key: Key, revision: number): void {
    if (!isChangeAlreadySwept(this.#state, { key, revision })) {
      this.#state.changes.add(revision, key);
    }
  }
}

/**
 * Whether the sweep, which frees compacted versions, has already processed the change of `key` at
 * `revision`.
 */
export function isChangeAlreadySwept(
  { sweptRevision, sweptKey }: SnapshotHead,
  { key, revision }: { readonly key: Key; readonly revision: number },
): boolean {
  return revision <= sweptRevision + (key <= sweptKey ? 1 : 0);
}
