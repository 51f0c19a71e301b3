// Client sessions, in which a repeated request takes effect once (thesis §6.3). They are replicated
// state: what expires, and when, depends on the log alone.
//
// Requests of an expired session fail as `expired` and are never executed. The first copy may have
// taken effect, and the client relies on there being no second execution.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { LIMITS } from "../../limits.ts";
import type { SessionRef } from "../commands/request_key.ts";
import {
  type CachedReply,
  type EncodedReply,
  encodedReplyMemoryBytes,
  encodeReply,
  matchCachedReply,
  replyKeyAndValueBytesOf,
  type ReplyLookup,
  type RequestToDeduplicate,
  writeReplySlot,
} from "./cached_reply.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { ReplyBudget } from "./reply_budget.ts";

interface SessionReply {
  readonly sequence: number;
  /** Null once the reply is dropped. The request still counts as executed. */
  readonly encoded: EncodedReply | null;
  /**
   * The size of the keys and values in the reply. It still counts after the reply is dropped, until
   * another reply takes the slot.
   */
  readonly contentBytes: number;
}

interface Session {
  /**
   * A copy-on-write token, compared by identity. The table changes the session in place only if
   * this is its current token. Otherwise a snapshot may share the session.
   */
  readonly owner: object;
  readonly id: number;
  lastUsedMs: number;
  /** The highest executed sequence, or 0. */
  highestSequence: number;
  /** The size of the keys and values in the session's results. */
  contentBytes: number;
  /** The memory of the session and its replies. */
  memoryBytes: number;
  /**
   * A ring buffer of replies, indexed by `sequence % 64`. A slot may still belong to an older
   * sequence, so `findReplyBySequence` compares the numbers.
   */
  readonly replies: (SessionReply | undefined)[];
}

/** A session without its replies. */
export type SessionWithoutReplies = Pick<Session, "id" | "lastUsedMs" | "highestSequence">;

/** The sessions and their cached replies. */
export class SessionTable {
  #owner: object = {};
  /** The sessions, least recently used first. A map keeps the order of insertion. */
  readonly #sessions = new Map<number, Session>();
  /** The size of the keys and values in all results. */
  #contentBytes = 0;
  #memoryBytes = 0;
  /** The memory of all replies that were ever recorded. */
  recordedBytes = 0;

  get size(): number {
    return this.#sessions.size;
  }

  /** The memory of all sessions and their replies. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /**
   * Opens a session. Drops sessions that were idle for too long and, if there are too many, the least
   * recently used.
   */
  open(id: number, clockMs: number): void {
    for (const session of this.#sessions.values()) {
      const isOneTooMany = this.#sessions.size >= LIMITS.sessionsMax;
      if (!isOneTooMany && !hasIdleTimeoutExpired(session, clockMs)) break;
      this.#forget(session);
    }
    this.#add(emptySession(id, { owner: this.#owner, lastUsedMs: clockMs }));
  }

  /**
   * Whether a request is new and its session is live, so that it would be executed. Unlike
   * `lookup`, this does not refresh the session's idle time.
   */
  isFresh({ session: id, sequence }: SessionRef, clockMs: number): boolean {
    const session = this.#sessions.get(id);
    return session !== undefined && !hasIdleTimeoutExpired(session, clockMs) &&
      sequence >= oldestUnexpiredSequence(session) &&
      findReplyBySequence(session, sequence) === undefined;
  }

  /** Whether a request of a known session was executed, or is too old ever to be. */
  isSettled({ session: id, sequence }: SessionRef): boolean {
    const session = this.#sessions.get(id);
    return session !== undefined && (sequence < oldestUnexpiredSequence(session) ||
      findReplyBySequence(session, sequence) !== undefined);
  }

  /** Looks up the cached reply to a request, and marks its session as just used. */
  lookup(ref: SessionRef, request: RequestToDeduplicate): ReplyLookup {
    const { clockMs } = request;
    const known = this.#sessions.get(ref.session);
    if (known === undefined || hasIdleTimeoutExpired(known, clockMs)) return EXPIRED_LOOKUP;
    const session = this.#markUsed(known, clockMs);
    if (ref.sequence <= session.highestSequence - LIMITS.sessionAnswersMax) return EXPIRED_LOOKUP;
    const kept = findReplyBySequence(session, ref.sequence);
    if (kept === undefined) return NEW_REQUEST_LOOKUP;
    return kept.encoded === null ? EXPIRED_LOOKUP : matchCachedReply(kept.encoded, request);
  }

  /**
   * Caches the reply to a request for which `lookup` returned `fresh`.
   *
   * @param budget Null before version 3 of the state, where a fixed limit on the size of keys and
   *   values applies instead.
   */
  record(
    { session: id, sequence }: SessionRef,
    reply: CachedReply,
    budget: ReplyBudget | null,
  ): void {
    const session = this.#sessions.get(id)!;
    const { contentBytes, memoryBytes } = session;
    const kept = encodeSessionReply(sequence, reply);
    const isTooLarge = budget?.dropsRepliesFirst &&
      HEAP_OVERHEAD_BYTES_BY_ITEM.session + replyMemoryBytes(kept) > budget.sessionBytes;
    storeReply(session, isTooLarge ? { ...kept, encoded: null } : kept);
    this.recordedBytes += replyMemoryBytes(kept);
    advanceSequence(session, sequence);
    if (budget !== null) dropRepliesOverBudget(session, budget.sessionBytes, sequence);
    this.#contentBytes += session.contentBytes - contentBytes;
    this.#memoryBytes += session.memoryBytes - memoryBytes;
    if (budget === null) this.#trimContent(session);
    else this.#trim(budget);
  }

  /** Fits the table to a budget that may be smaller than the last, in linear time. */
  fit(budget: ReplyBudget): void {
    for (const known of budget.dropsRepliesFirst ? this.#sessions.values() : []) {
      const { memoryBytes } = known;
      if (memoryBytes <= budget.sessionBytes) continue;
      const session = this.#writable(known);
      dropRepliesOverBudget(session, budget.sessionBytes, null);
      this.#sessions.set(session.id, session);
      this.#memoryBytes += session.memoryBytes - memoryBytes;
    }
    this.#trim(budget);
  }

  /** Drops the least recently used sessions until the others fit a budget. The last used one stays. */
  #trim({ sessionsBytes }: ReplyBudget): void {
    while (this.#memoryBytes > sessionsBytes && this.size > 1) {
      this.#forget(this.#sessions.values().next().value!);
    }
  }

  #trimContent(inUse: Session): void {
    if (this.#contentBytes <= LIMITS.sessionsBytesMax) return;
    for (const oldest of this.#sessions.values()) {
      // The session in use is the last of all: it stays, whatever it holds.
      if (this.#contentBytes <= LIMITS.sessionsBytesMax || oldest === inUse) break;
      if (oldest.contentBytes > 0) this.#forget(oldest);
    }
  }

  /** Returns a copy of the present table, in linear time. */
  capture(): SessionTableSnapshot {
    this.#owner = {};
    return new SessionTableSnapshot([...this.#sessions.values()]);
  }

  /** Appends a session, still without its replies, while a snapshot is restored. */
  restore({ id, lastUsedMs, highestSequence }: SessionWithoutReplies): void {
    this.#add({ ...emptySession(id, { owner: this.#owner, lastUsedMs }), highestSequence });
  }

  /**
   * Adds a reply to its session while a snapshot is restored. Null means that the request was
   * executed, but its reply was dropped.
   */
  restoreReply({ session: id, sequence }: SessionRef, reply: CachedReply | null): void {
    const kept = reply === null
      ? { sequence, encoded: null, contentBytes: 0 }
      : encodeSessionReply(sequence, reply);
    storeReply(this.#sessions.get(id)!, kept);
    this.#contentBytes += kept.contentBytes;
    this.#memoryBytes += replyMemoryBytes(kept);
  }

  #add(session: Session): void {
    this.#sessions.set(session.id, session);
    this.#contentBytes += session.contentBytes;
    this.#memoryBytes += session.memoryBytes;
  }

  #forget(session: Session): void {
    this.#sessions.delete(session.id);
    this.#contentBytes -= session.contentBytes;
    this.#memoryBytes -= session.memoryBytes;
  }

  /** Returns the session, or a copy if a snapshot may share it. */
  #writable(known: Session): Session {
    return known.owner === this.#owner
      ? known
      : { ...known, owner: this.#owner, replies: known.replies.slice() };
  }

  #markUsed(known: Session, clockMs: number): Session {
    const session = this.#writable(known);
    session.lastUsedMs = clockMs;
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
    return session;
  }
}

/** A copy of the session table at one point in time, from which a snapshot is written. */
export class SessionTableSnapshot {
  readonly #sessions: readonly Session[];

  constructor(sessions: readonly Session[]) {
    this.#sessions = sessions;
  }

  get size(): number {
    return this.#sessions.length;
  }

  /**
   * Yields functions that write one session into a snapshot: first its header, then each reply
   * slot. `place` 0 is the least recently used session.
   */
  *itemsOf(place: number): Generator<(writer: ByteWriter) => void> {
    const session = this.#sessions[place]!;
    yield (writer) => {
      writer.varint(session.id);
      writer.varint(session.lastUsedMs);
      writer.varint(session.highestSequence);
    };
    for (
      let sequence = oldestUnexpiredSequence(session);
      sequence <= session.highestSequence;
      sequence++
    ) {
      yield (writer) => writeReplySlot(writer, findReplyBySequence(session, sequence)?.encoded);
    }
  }
}

/**
 * Reads the header of a session from a snapshot. A reply slot follows for each sequence number that
 * has not expired.
 */
export function readSessionHead(reader: ByteReader): SessionWithoutReplies {
  return { id: reader.varint(), lastUsedMs: reader.varint(), highestSequence: reader.varint() };
}

function emptySession(
  id: number,
  { owner, lastUsedMs }: Pick<Session, "owner" | "lastUsedMs">,
): Session {
  const memoryBytes = HEAP_OVERHEAD_BYTES_BY_ITEM.session;
  return { owner, id, lastUsedMs, highestSequence: 0, contentBytes: 0, memoryBytes, replies: [] };
}

function encodeSessionReply(sequence: number, reply: CachedReply): SessionReply {
  return { sequence, encoded: encodeReply(reply), contentBytes: replyKeyAndValueBytesOf(reply) };
}

/** Returns the lowest sequence number that has not expired. A session remembers only the last 64. */
export function oldestUnexpiredSequence({ highestSequence }: SessionWithoutReplies): number {
  return Math.max(1, highestSequence - LIMITS.sessionAnswersMax + 1);
}

function findReplyBySequence({ replies }: Session, sequence: number): SessionReply | undefined {
  const kept = replies[sequence % LIMITS.sessionAnswersMax];
  return kept?.sequence === sequence ? kept : undefined;
}

function storeReply(session: Session, reply: SessionReply): void {
  const at = reply.sequence % LIMITS.sessionAnswersMax;
  const before = session.replies[at];
  session.replies[at] = reply;
  session.contentBytes += reply.contentBytes - (before?.contentBytes ?? 0);
  session.memoryBytes += replyMemoryBytes(reply) - replyMemoryBytes(before);
}

function dropReply(session: Session, sequence: number): void {
  const kept = findReplyBySequence(session, sequence);
  if (kept !== undefined) storeReply(session, { ...kept, encoded: null });
}

/**
 * Raises the session's highest sequence number, and drops the replies that thereby expire, since a
 * snapshot would not contain them either.
 */
function advanceSequence(session: Session, sequence: number): void {
  const last = Math.min(session.highestSequence, sequence - LIMITS.sessionAnswersMax);
  for (let expired = oldestUnexpiredSequence(session); expired <= last; expired++) {
    dropReply(session, expired);
  }
  session.highestSequence = Math.max(session.highestSequence, sequence);
}

/** Drops the oldest replies, except that of `newest`, until a session has at most `bytesMax`. */
function dropRepliesOverBudget(session: Session, bytesMax: number, newest: number | null): void {
  for (
    let sequence = oldestUnexpiredSequence(session);
    sequence <= session.highestSequence;
    sequence++
  ) {
    if (session.memoryBytes <= bytesMax) return;
    if (sequence !== newest) dropReply(session, sequence);
  }
}

function replyMemoryBytes(kept: SessionReply | undefined): number {
  return kept === undefined || kept.encoded === null ? 0 : encodedReplyMemoryBytes(kept.encoded);
}

function hasIdleTimeoutExpired(session: Session, clockMs: number): boolean {
  return clockMs - session.lastUsedMs > LIMITS.sessionIdleMsMax;
}

const NEW_REQUEST_LOOKUP: ReplyLookup = { kind: "fresh" };
const EXPIRED_LOOKUP: ReplyLookup = { kind: "expired" };
