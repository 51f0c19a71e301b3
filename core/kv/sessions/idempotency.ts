// Cached replies to requests with an idempotency key. They are replicated state, like sessions, but
// weaker: the store takes a request with an expired key for a new one and executes it. The time to
// expiry is therefore part of the API.
//
// Keys expire in the order of their first execution. A retry does not renew them.
//
// Sessions do not replace this: they need a round trip and state in the client, while a script or a
// webhook has only a message id. The table is replicated because one in a single node or proxy
// would be lost with it, just when clients retry. Refusals that depend on the state are cached too:
// otherwise one duplicate could be refused, and a later one take effect. A timestamp in each key
// would tell new keys from expired ones, but would rely on the client's clock. From version 3 on,
// the table's memory is limited to 64 MiB, or less under a small quota.
//
// From version 11 on, a full table drops the oldest replies and keeps their keys, so that a retry fails
// instead of being executed again. It forgets a key for lack of memory only when keys alone take seven
// eighths of it. The last eighth stays with the newest replies: otherwise the keys of a day would leave
// no room for any, and even a prompt retry would fail.

import type { ByteWriter } from "../../codec/byte_writer.ts";
import { LIMITS } from "../../limits.ts";
import {
  type CachedReply,
  type EncodedReply,
  encodedReplyMemoryBytes,
  encodeReply,
  matchCachedReply,
  replyKeyAndValueBytesOf,
  type ReplyLookup,
  type RequestToDeduplicate,
  writeCachedReply,
  writeReplySlot,
} from "./cached_reply.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { ReplyBudget } from "./reply_budget.ts";
import { STATE_VERSIONS } from "../state_version.ts";

/**
 * Maximum number of idempotency keys that are dropped for their age each time a reply is cached. That
 * takes a fraction of a millisecond.
 */
const EXPIRIES_PER_CACHED_REPLY_MAX = 256;

/** The fraction of the table's memory in which replies are not dropped to make room for keys. */
const REPLY_RESERVE_FRACTION = 1 / 8;

/** A key that is evicted at a lower age may still be retried, so its eviction is reported. */
const EARLY_EVICTION_AGE_MS = 60_000;

/** The eviction of a key that was less than a minute old. */
interface EarlyEviction {
  /** The replicated time of the eviction. */
  readonly atMs: number;
  /** How long the key was kept. */
  readonly keptMs: number;
}

interface IdempotencyEntry {
  readonly key: string;
  /** Null once the reply is dropped. The request still counts as executed. */
  readonly encoded: EncodedReply | null;
  /** The size of the key, and of the keys and values in the reply. */
  readonly contentBytes: number;
  /** The index of this entry in the table's `#queue`. */
  place: number;
  /** The replicated time of the first execution. */
  readonly atMs: number;
}

/** The cached replies to requests with an idempotency key. */
export class IdempotencyTable {
  readonly #byKey = new Map<string, IdempotencyEntry>();
  /**
   * The entries from index `#first` on, oldest first; dropped ones leave gaps. `#byKey` has the
   * same order, but finding the first entry of a `Map` has to skip all deleted ones.
   */
  #queue: (IdempotencyEntry | undefined)[] = [];
  #first = 0;
  /** No entry before this index of `#queue` has a reply. */
  #firstReply = 0;
  #contentBytes = 0;
  #keyBytes = 0;
  #replyBytes = 0;
  /** The memory of all replies that were ever recorded. */
  recordedBytes = 0;
  #lastEarlyEviction: EarlyEviction | null = null;

  /** The number of keys, including expired ones. */
  get size(): number {
    return this.#byKey.size;
  }

  /** The memory of keys and replies. */
  get memoryBytes(): number {
    return this.#keyBytes + this.#replyBytes;
  }

  /** The last early eviction that this replica has applied. It is not part of the replicated state. */
  get lastEarlyEviction(): EarlyEviction | null {
    return this.#lastEarlyEviction;
  }

  /**
   * Whether the table has this key and it has not expired, so that a request with it would not be
   * executed.
   */
  has(key: string, clockMs: number): boolean {
    const kept = this.#byKey.get(key);
    return kept !== undefined && !isExpired(kept, clockMs);
  }

  /** Looks up the request with the key `key`. */
  lookup(key: string, request: RequestToDeduplicate): ReplyLookup {
    const { clockMs } = request;
    const kept = this.#byKey.get(key);
    if (kept === undefined || isExpired(kept, clockMs)) return { kind: "fresh" };
    return kept.encoded === null ? { kind: "dropped" } : matchCachedReply(kept.encoded, request);
  }

  /**
   * Caches the reply to a request for which `lookup` returned `fresh`.
   *
   * @param options `budget` is null before version 3 of the state, where a fixed limit on the size
   *   of keys and values applies instead.
   */
  record(
    key: string,
    reply: CachedReply,
    { clockMs, budget }: { readonly clockMs: number; readonly budget: ReplyBudget | null },
  ): void {
    this.#forget(this.#byKey.get(key));
    const kept = this.#add(key, reply, clockMs);
    // A reply that cannot stay must not displace the others first.
    if (budget?.dropsRepliesFirst && replyMemoryBytesOf(kept) > this.#roomForReplies(budget)) {
      this.#dropReply(kept);
    }
    this.trim(budget, clockMs);
    for (
      let left = EXPIRIES_PER_CACHED_REPLY_MAX;
      left > 0 && isExpired(this.#oldest, clockMs);
      left--
    ) {
      this.#forget(this.#oldest);
    }
  }

  /** Drops the oldest replies and keys until the others are within the limits. The newest key stays. */
  trim(budget: ReplyBudget | null, clockMs: number): void {
    while (budget?.dropsRepliesFirst && this.#replyBytes > this.#roomForReplies(budget)) {
      this.#dropReply(this.#oldestWithReply);
    }
    while (this.size > 1 && this.#exceeds(budget)) {
      const keptMs = clockMs - this.#oldest.atMs;
      if (keptMs < EARLY_EVICTION_AGE_MS) this.#lastEarlyEviction = { atMs: clockMs, keptMs };
      this.#forget(this.#oldest);
    }
  }

  /** Returns a copy of the present table for a snapshot of this state version, in linear time. */
  capture(version: number): IdempotencyTableSnapshot {
    return new IdempotencyTableSnapshot(this.#queue.filter((kept) => kept !== undefined), version);
  }

  /**
   * Appends an entry while a snapshot is restored. `atMs` is the replicated time of its first
   * execution. Null means that the reply was dropped.
   */
  restore(key: string, reply: CachedReply | null, atMs: number): void {
    this.#add(key, reply, atMs);
  }

  /** The oldest entry of a table that is not empty. */
  get #oldest(): IdempotencyEntry {
    while (this.#queue[this.#first] === undefined) this.#first++;
    return this.#queue[this.#first]!;
  }

  /** The oldest entry with a reply, in a table that has one. */
  get #oldestWithReply(): IdempotencyEntry {
    while ((this.#queue[this.#firstReply]?.encoded ?? null) === null) this.#firstReply++;
    return this.#queue[this.#firstReply]!;
  }

  #roomForReplies({ idempotencyBytes }: ReplyBudget): number {
    return Math.max(idempotencyBytes - this.#keyBytes, idempotencyBytes * REPLY_RESERVE_FRACTION);
  }

  #exceeds(budget: ReplyBudget | null): boolean {
    if (this.size > LIMITS.idempotencyKeysMax) return true;
    return budget === null
      ? this.#contentBytes > LIMITS.idempotencyBytesMax
      : this.memoryBytes > budget.idempotencyBytes;
  }

  #add(key: string, reply: CachedReply | null, atMs: number): IdempotencyEntry {
    // Gaps are closed when they are half of the queue, at a constant cost per addition.
    if (this.#queue.length > 2 * this.size) {
      const queue = this.#queue.filter((kept) => kept !== undefined);
      queue.forEach((kept, place) => kept.place = place);
      this.#queue = queue;
      this.#first = this.#firstReply = 0;
    }
    const contentBytes = key.length + (reply === null ? 0 : replyKeyAndValueBytesOf(reply));
    const kept = {
      key,
      encoded: reply === null ? null : encodeReply(reply),
      contentBytes,
      place: this.#queue.length,
      atMs,
    };
    this.#byKey.set(key, kept);
    this.#queue.push(kept);
    this.#contentBytes += contentBytes;
    this.#keyBytes += keyMemoryBytesOf(kept);
    this.#replyBytes += replyMemoryBytesOf(kept);
    this.recordedBytes += replyMemoryBytesOf(kept);
    return kept;
  }

  /** Replaces the entry by one without a reply, since a snapshot may share it. */
  #dropReply(kept: IdempotencyEntry): void {
    const bare = { ...kept, encoded: null };
    this.#byKey.set(kept.key, bare);
    this.#queue[kept.place] = bare;
    this.#replyBytes -= replyMemoryBytesOf(kept);
  }

  #forget(kept: IdempotencyEntry | undefined): void {
    if (kept === undefined) return;
    this.#byKey.delete(kept.key);
    this.#queue[kept.place] = undefined;
    this.#contentBytes -= kept.contentBytes;
    this.#keyBytes -= keyMemoryBytesOf(kept);
    this.#replyBytes -= replyMemoryBytesOf(kept);
  }
}

/** A copy of the idempotency table at one point in time, from which a snapshot is written. */
class IdempotencyTableSnapshot {
  readonly #kept: readonly IdempotencyEntry[];
  readonly #version: number;

  constructor(kept: readonly IdempotencyEntry[], version: number) {
    this.#kept = kept;
    this.#version = version;
  }

  get size(): number {
    return this.#kept.length;
  }

  /** Writes the key, time and reply at index `place` into a snapshot. The oldest is at 0. */
  write(writer: ByteWriter, place: number): void {
    const kept = this.#kept[place]!;
    writer.byteString(kept.key);
    writer.varint(kept.atMs);
    if (this.#version >= STATE_VERSIONS.safeRetries) writeReplySlot(writer, kept.encoded);
    else writeCachedReply(writer, kept.encoded!);
  }
}

function keyMemoryBytesOf({ key }: IdempotencyEntry): number {
  return key.length + HEAP_OVERHEAD_BYTES_BY_ITEM.idempotencyKey;
}

function replyMemoryBytesOf({ encoded }: IdempotencyEntry): number {
  return encoded === null ? 0 : encodedReplyMemoryBytes(encoded);
}

function isExpired({ atMs }: IdempotencyEntry, clockMs: number): boolean {
  return clockMs - atMs > LIMITS.idempotencyAgeMsMax;
}
