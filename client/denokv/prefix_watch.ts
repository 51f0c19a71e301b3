// Every change below a prefix, as a stream. Where the store's history lacks the next changes, the stream
// continues with all entries at one revision.

import { KvError } from "@raftkv/client";
import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import { fromHex, toHex } from "@raftkv/core/bytes";
import { type KvEntry as EncodedEntry, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { isRangeTooLarge } from "./connection.ts";
import type { Database } from "./database.ts";
import type { KvChange, KvKey, KvWatchPrefixOptions } from "./deno_kv.ts";
import { decodeEntry, decodeKeyAndVersionstamp } from "./entry.ts";
import { encodeKey } from "./key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "./key_range.ts";
import { isTransient } from "./queue/error_kinds.ts";
import { isHiddenIn, QUEUE_RANGE } from "./queue/layout.ts";
import { checkLimit, invalidRequestError, KV_LIMITS } from "./refusal.ts";
import { streamOf } from "./watch_stream.ts";

const OPTION_NAMES: OptionNames<KvWatchPrefixOptions> = { initial: true, after: true };

/**
 * Returns a stream of the changes below a prefix.
 *
 * @throws {TypeError} if the prefix or an option is invalid
 */
export function prefixWatchStream<T>(
  database: Database,
  prefix: KvKey,
  options: KvWatchPrefixOptions,
): ReadableStream<KvChange<T>> {
  checkOptionNames(options, OPTION_NAMES);
  const watch = new PrefixWatch<T>(
    database,
    checkLimit(encodeKey(prefix), "writeKeyBytes"),
    options,
  );
  return streamOf(watch.changes(), watch.cancelled);
}

class PrefixWatch<T> {
  readonly cancelled = new AbortController();
  readonly #database: Database;
  readonly #prefix: string;
  readonly #range: Bounds;
  /** The versionstamp through which the stream has had all changes; null if it needs a reset. */
  #through: string | Promise<string> | null;
  /** The store to which that versionstamp belongs. */
  #generation: number;
  /** The last change that the program has handled, if others of its write may follow. */
  #handled: Pick<EncodedEntry, "key" | "versionstamp"> = {};
  /** Whether a node has served this watch. Until then, an outage fails it after the timeout. */
  #hasBegun = false;

  constructor(
    database: Database,
    prefix: string,
    { after = null, initial = false }: KvWatchPrefixOptions,
  ) {
    database.checkOpen();
    this.#database = database;
    this.#prefix = prefix;
    this.#range = rangeUnderPrefix(prefix);
    this.#generation = database.connection.storeGeneration;
    if (after === null) {
      this.#through = initial ? null : database.connection.startOfWatch(this.#range);
      // The stream reports a failure.
      this.#through?.catch(() => {});
      return;
    }
    if (!/^[\da-f]{20}$/.test(after.versionstamp)) throw invalidRequestError("after");
    this.#through = fromHex(after.versionstamp);
    if (after.key === undefined) return;
    this.#handled = { key: encodeKey(after.key), versionstamp: this.#through };
    const before = BigInt(`0x${after.versionstamp}`) - 1n;
    this.#through = fromHex((before < 0n ? 0n : before).toString(16).padStart(20, "0"));
  }

  async *changes(): AsyncGenerator<KvChange<T>, void> {
    const { connection, closing } = this.#database;
    const signals = [closing, this.cancelled.signal];
    try {
      this.#through = await this.#through;
    } catch (error) {
      if (signals.some(({ aborted }) => aborted)) return;
      throw error;
    }
    const isBehind = () =>
      this.#through === null || this.#generation !== connection.storeGeneration;
    const reset = (signal: AbortSignal) =>
      this.#reset(signal).catch((error) => {
        if (isOutOfHistory(error) || (this.#hasBegun && isTransient(error))) return null;
        throw error;
      });
    const requestOf = () => ({ prefix: this.#prefix, after: this.#through as string });
    for await (
      const item of connection.watchPrefix(requestOf, { signals, restart: { isBehind, reset } })
    ) {
      if ("type" in item) yield item;
      else if (item.length > 0 && !isBehind()) yield* this.#changesIn(item);
    }
  }

  *#changesIn(frame: Uint8Array): Generator<KvChange<T>, void> {
    // One revision may change any number of keys.
    const { changes = [], through = null } = WATCH_OUTPUT.decode(frame, Infinity);
    this.#hasBegun = true;
    this.#through = through;
    const { key, versionstamp } = this.#handled;
    const handledAt = changes.findIndex((each) =>
      each.key === key && each.versionstamp === versionstamp
    );
    for (const change of changes.slice(handledAt + 1)) {
      if (isHiddenIn(this.#range, change.key ?? "")) continue;
      yield change.encoding === undefined
        ? { type: "delete", ...decodeKeyAndVersionstamp(change) }
        : { type: "set", ...decodeEntry<T>(change) };
    }
  }

  /** Reads all entries at one revision. */
  async #reset(signal: AbortSignal): Promise<KvChange<T>> {
    const { connection } = this.#database;
    const entries: EncodedEntry[] = [];
    let at: { readonly asOf?: string } = {};
    this.#through = null;
    this.#generation = connection.storeGeneration;
    this.#handled = {};
    for (let { start } = this.#range, limit: number = KV_LIMITS.entries;;) {
      signal.throwIfAborted();
      const page = await connection.readWithTime([{ ...this.#range, start, limit }], at)
        .catch((error) => isRangeTooLarge(error) && limit > 1 ? null : Promise.reject(error));
      if (page === null) {
        limit = Math.ceil(limit / 2);
        continue;
      }
      const values = page.ranges?.[0]?.values ?? [];
      at = { asOf: page.asOf };
      entries.push(...values.filter(({ key = "" }) => !isHiddenIn(this.#range, key)));
      if (values.length < limit) break;
      const { key = "" } = values.at(-1)!;
      start = isHiddenIn(this.#range, key) ? QUEUE_RANGE.end : `${key}\0`;
    }
    this.#hasBegun = true;
    this.#through = at.asOf!;
    return {
      type: "reset",
      entries: entries.map(decodeEntry<T>),
      versionstamp: toHex(this.#through),
    };
  }
}

/** Whether the revision of a list was compacted between two pages, or is that of a former store. */
function isOutOfHistory(error: unknown): boolean {
  return error instanceof KvError &&
    (error.code === "compacted" || error.code === "future_revision");
}
