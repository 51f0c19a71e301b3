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
} from "./cached_reply.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import type { ReplyBudget } from "./reply_budget.ts";

/**
 * Maximum number of idempotency keys that are dropped for their age each time a reply is cached. That
 * takes a fraction of a millisecond.
 */
const EXPIRIES_PER_CACHED_REPLY_MAX = 256;

interface IdempotencyEntry {
  readonly key: string;
  readonly encoded: EncodedReply;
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
  #contentBytes = 0;
  #memoryBytes = 0;

  /** The number of cached replies, including expired ones. */
  get size(): number {
    return this.#byKey.size;
  }

  /** The memory of keys and replies. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /**
   * Whether the table has an unexpired reply for this key, so that a request with it would not be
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
    return matchCachedReply(kept.encoded, request);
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
    this.#add(key, reply, clockMs);
    this.trim(budget);
    for (
      let left = EXPIRIES_PER_CACHED_REPLY_MAX;
      left > 0 && isExpired(this.#oldest, clockMs);
      left--
    ) {
      this.#forget(this.#oldest);
    }
  }

  /** Drops the oldest keys until the others are within the limits. The newest one stays. */
  trim(budget: ReplyBudget | null): void {
    while (this.size > 1 && this.#exceeds(budget)) this.#forget(this.#oldest);
  }

  /** Returns a copy of the present table, in linear time. */
  capture(): IdempotencyTableSnapshot {
    return new IdempotencyTableSnapshot(this.#queue.filter((kept) => kept !== undefined));
  }

  /**
   * Appends an entry while a snapshot is restored. `atMs` is the replicated time of its first
   * execution.
   */
  restore(key: string, reply: CachedReply, atMs: number): void {
    this.#add(key, reply, atMs);
  }

  /** The oldest entry of a table that is not empty. */
  get #oldest(): IdempotencyEntry {
    while (this.#queue[this.#first] === undefined) this.#first++;
    return this.#queue[this.#first]!;
  }

  #exceeds(budget: ReplyBudget | null): boolean {
    if (this.size > LIMITS.idempotencyKeysMax) return true;
    return budget === null
      ? this.#contentBytes > LIMITS.idempotencyBytesMax
      : this.#memoryBytes > budget.idempotencyBytes;
  }

  #add(key: string, reply: CachedReply, atMs: number): void {
    // Gaps are closed when they are half of the queue, at a constant cost per addition.
    if (this.#queue.length > 2 * this.size) {
      const queue = this.#queue.filter((kept) => kept !== undefined);
      queue.forEach((kept, place) => kept.place = place);
      this.#queue = queue;
      this.#first = 0;
    }
    const contentBytes = key.length + replyKeyAndValueBytesOf(reply);
    const kept = {
      key,
      encoded: encodeReply(reply),
      contentBytes,
      place: this.#queue.length,
      atMs,
    };
    this.#byKey.set(key, kept);
    this.#queue.push(kept);
    this.#contentBytes += contentBytes;
    this.#memoryBytes += entryMemoryBytesOf(kept);
  }

  #forget(kept: IdempotencyEntry | undefined): void {
    if (kept === undefined) return;
    this.#byKey.delete(kept.key);
    this.#queue[kept.place] = undefined;
    this.#contentBytes -= kept.contentBytes;
    this.#memoryBytes -= entryMemoryBytesOf(kept);
  }
}

/** A copy of the idempotency table at one point in time, from which a snapshot is written. */
class IdempotencyTableSnapshot {
  readonly #kept: readonly IdempotencyEntry[];

  constructor(kept: readonly IdempotencyEntry[]) {
    this.#kept = kept;
  }

  get size(): number {
    return this.#kept.length;
  }

  /** Writes the key, time and reply at index `place` into a snapshot. The oldest is at 0. */
  write(writer: ByteWriter, place: number): void {
    const kept = this.#kept[place]!;
    writer.byteString(kept.key);
    writer.varint(kept.atMs);
    writeCachedReply(writer, kept.encoded);
  }
}

function entryMemoryBytesOf(kept: IdempotencyEntry): number {
  return kept.key.length + HEAP_OVERHEAD_BYTES_BY_ITEM.idempotencyKey +
    encodedReplyMemoryBytes(kept.encoded);
}

function isExpired({ atMs }: IdempotencyEntry, clockMs: number): boolean {
  return clockMs - atMs > LIMITS.idempotencyAgeMsMax;
}
