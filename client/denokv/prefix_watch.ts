// Every change below a prefix, as a stream. Where the store's history lacks the next changes, the stream
// continues with all entries at one revision.

import { KvError } from "@raftkv/client";
import { checkOptionNames, type OptionNames } from "@raftkv/client/direct";
import { backoffMs, onAbort } from "@raftkv/client/kv-connect";
import { fromHex, toHex } from "@raftkv/core/bytes";
import type { KvEntry as EncodedEntry } from "@raftkv/core/kv-connect";
import { isRangeTooLarge } from "./connection.ts";
import type { Database } from "./database.ts";
import type { KvChange, KvKey, KvWatchPrefixOptions } from "./deno_kv.ts";
import { decodeEntry, decodeKeyAndVersionstamp } from "./entry.ts";
import { encodeKey } from "./key_codec.ts";
import { type Bounds, rangeUnderPrefix } from "./key_range.ts";
import { InterruptibleSleep, isTransient } from "./queue/alarm.ts";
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
    const ended = new AbortController();
    const unlisten = [closing, this.cancelled.signal].map((each) =>
      onAbort(each, () => ended.abort())
    );
    const pause = new InterruptibleSleep(connection.timers, ended.signal);
    try {
      for (let failures = 0; !ended.signal.aborted && !closing.aborted; failures++) {
        try {
          if (this.#through === null) yield await this.#reset(ended.signal);
          for await (const change of this.#follow(ended.signal)) {
            failures = 0;
            yield change;
          }
        } catch (error) {
          if (ended.signal.aborted) return;
          if (!isOutOfHistory(error) && !(this.#hasBegun && isTransient(error))) throw error;
        }
        // Under load, a short history may be compacted again before each watch begins.
        await pause.wait(backoffMs(failures + 1, connection.random()));
      }
    } finally {
      for (const each of unlisten) each();
    }
  }

  /** Yields changes until the watch ends, or needs a reset. */
  async *#follow(signal: AbortSignal): AsyncGenerator<KvChange<T>, void> {
    const { connection } = this.#database;
    const watch = { prefix: this.#prefix, after: await this.#through! };
    for await (const { changes = [], through = null } of connection.watchPrefix(watch, signal)) {
      this.#hasBegun = true;
      this.#through = this.#generation === connection.storeGeneration ? through : null;
      if (this.#through === null) return;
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
  }

  /** Reads all entries at one revision. */
  async #reset(signal: AbortSignal): Promise<KvChange<T>> {
    const { connection } = this.#database;
    const entries: EncodedEntry[] = [];
    let at: { readonly asOf?: string } = {};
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
