// Reads a range in batches.

import type { KvEntry, ReadRange } from "@raftkv/core/kv-connect";
import { isRangeTooLarge } from "./connection.ts";
import type { Database } from "./database.ts";
import type { KvCursorIterator, KvListOptions } from "./deno_kv.ts";
import {
  encodeCursor,
  type KeyRange,
  parseSelector,
  rangeAfterCursor,
  rangeOf,
  type Selector,
} from "./key_range.ts";
import { isHiddenIn, QUEUE_RANGE } from "./queue/layout.ts";
import { invalidRequestError, KV_LIMITS } from "./refusal.ts";
import { inheritFromDenoClass } from "./runtime.ts";

const BATCH_SIZE_DEFAULT = 100;
/** The cap on the batch size when `batchSize` is not given, and the list's `limit` is used instead. */
const BATCH_SIZE_FROM_LIMIT_MAX = 500;

/** The range and options of a list, and the function that converts each entry into an item. */
interface ListRequest<Item> {
  readonly selector: Selector;
  readonly options: KvListOptions;
  readonly keysOnly: boolean;
  readonly itemOf: (entry: KvEntry) => Item;
}

/**
 * Iterates over a range in batches. It has no `return` method, so that a second loop can continue
 * where an earlier one broke off.
 */
export class ListIterator<Item> implements KvCursorIterator<Item> {
  readonly #resume: () => AsyncGenerator<readonly KvEntry[], undefined>;
  readonly #request: ListRequest<Item>;
  #batches: AsyncGenerator<readonly KvEntry[], undefined>;
  /** The entries of the present batch that the program has not had, last first. */
  #entries: KvEntry[] = [];
  /** The last of the calls of `next` that wait for a batch; null if none does. */
  #lastWaiting: Promise<unknown> | null = null;
  #range: KeyRange | undefined;
  #count = 0;
  /**
   * The list's position: an encoded cursor, or the last entry. Few programs read the cursor after
   * each entry, so it is encoded on demand.
   */
  #position: string | KvEntry | undefined;
  #batchSize: number;

  constructor(database: Database, request: ListRequest<Item>) {
    const { options, selector } = request;
    const { limit, batchSize, cursor } = options;
    if (limit !== undefined) checkPositiveInteger("Limit", limit);
    this.#batchSize = batchSize ?? Math.min(limit ?? BATCH_SIZE_DEFAULT, BATCH_SIZE_FROM_LIMIT_MAX);
    checkPositiveInteger("batchSize", this.#batchSize);
    this.#position = cursor || undefined;
    this.#request = { ...request, options: { ...options }, selector: parseSelector(selector) };
    this.#resume = () => this.#read(database);
    this.#batches = this.#resume();
  }

  get cursor(): string {
    const cursor = this.#cursor;
    if (cursor === undefined) throw new Error("Cannot get cursor before first iteration");
    return cursor;
  }

  get #cursor(): string | undefined {
    const position = this.#position;
    return typeof position === "object" ? encodeCursor(this.#range!, position.key ?? "") : position;
  }

  async next(): Promise<IteratorResult<Item, undefined>> {
    if (this.#lastWaiting === null && this.#entries.length > 0) return this.#take();
    const load = () => this.#loadAndTake();
    const result = this.#lastWaiting = this.#lastWaiting?.then(load, load) ?? load();
    try {
      return await result;
    } finally {
      if (this.#lastWaiting === result) this.#lastWaiting = null;
    }
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #take(): IteratorResult<Item, undefined> {
    const entry = this.#position = this.#entries.pop()!;
    const value = this.#request.itemOf(entry);
    if (++this.#count === this.#request.options.limit) this.#entries = [];
    return { value, done: false };
  }

  async #loadAndTake(): Promise<IteratorResult<Item, undefined>> {
    while (this.#entries.length === 0) {
      const { done, value } = await this.#batches.next().catch((error) => {
        // A generator that has thrown is done, which a caller would take for the end of the range.
        this.#batches = this.#resume();
        throw error;
      });
      if (done) return { value: undefined, done };
      this.#entries = value.toReversed();
    }
    return this.#take();
  }

  /** Yields the batches. It goes on only when the program has had all entries of the last one. */
  async *#read(database: Database): AsyncGenerator<readonly KvEntry[], undefined> {
    if (this.#batchSize > KV_LIMITS.entries) throw invalidRequestError("entries");
    const { selector, options: { limit, reverse = false }, keysOnly } = this.#request;
    const range = this.#range = rangeOf(selector);
    const isHidden = ({ key = "" }: KvEntry) => isHiddenIn(range, key);
    let bounds = rangeAfterCursor(range, { cursor: this.#cursor, reverse });
    for (;;) {
      const batch = await this.#readBatch(database, { ...bounds, reverse: !!reverse, keysOnly });
      const queueAt = batch.findIndex(isHidden);
      yield queueAt < 0 ? batch : batch.slice(0, queueAt);
      if (this.#count === limit) return;
      if (queueAt >= 0) {
        bounds = {
          ...bounds,
          ...reverse ? { end: QUEUE_RANGE.start } : { start: QUEUE_RANGE.end },
        };
      } else if (batch.length < this.#batchSize) break;
      else bounds = rangeAfterCursor(range, { cursor: this.#cursor, reverse });
    }
    this.#position = "";
  }

  /** Reads a batch, and makes batches smaller while their values do not fit into a response. */
  async #readBatch(database: Database, range: ReadRange): Promise<readonly KvEntry[]> {
    for (;;) {
      try {
        const [output] = await database.read([{ ...range, limit: this.#batchSize }]);
        return output?.values ?? [];
      } catch (error) {
        if (!isRangeTooLarge(error) || this.#batchSize === 1) throw error;
        this.#batchSize = Math.ceil(this.#batchSize / 2);
      }
    }
  }
}

inheritFromDenoClass("KvListIterator", ListIterator);

function checkPositiveInteger(name: string, count: number): void {
  if (Number.isInteger(count) && count > 0) return;
  throw new Error(`${name} must be a positive integer: received ${count}`);
}
