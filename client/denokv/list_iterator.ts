/**
 * Reads a range in batches.
 *
 * @module
 */

import type { KvEntry, ReadRange } from "@raftkv/core/kv-connect";
import { type Database, isRangeTooLarge } from "./database.ts";
import type { KvCursorIterator, KvListOptions } from "./deno_kv.ts";
import { encodeCursor, parseSelector, rangeOf, restOf, type Selector } from "./key_range.ts";
import { MAX, refusal } from "./refusal.ts";

const BATCH_SIZE_DEFAULT = 100;
/** The greatest size of a batch that is derived from the limit. */
const BATCH_SIZE_DERIVED_MAX = 500;

/** A range to read, and the form of its items. */
export interface ListRequest<Item> {
  readonly selector: Selector;
  readonly options: KvListOptions;
  readonly keysOnly: boolean;
  readonly itemOf: (entry: KvEntry) => Item;
}

/** The items of a range. It has no `return`, so that a loop can continue where another broke off. */
export class ListIterator<Item> implements KvCursorIterator<Item> {
  readonly #resume: () => AsyncGenerator<Item, undefined>;
  #items: AsyncGenerator<Item, undefined>;
  #count = 0;
  #cursor: string | undefined;
  #batchSize: number;

  constructor(database: Database, request: ListRequest<Item>) {
    const { options, selector } = request;
    const { limit, batchSize, cursor } = options;
    if (limit !== undefined) checkCount("Limit", limit);
    this.#batchSize = batchSize ?? Math.min(limit ?? BATCH_SIZE_DEFAULT, BATCH_SIZE_DERIVED_MAX);
    checkCount("batchSize", this.#batchSize);
    this.#cursor = cursor || undefined;
    const copy = { ...request, options: { ...options }, selector: parseSelector(selector) };
    this.#resume = () => this.#read(database, copy);
    this.#items = this.#resume();
  }

  get cursor(): string {
    if (this.#cursor === undefined) throw new Error("Cannot get cursor before first iteration");
    return this.#cursor;
  }

  async next(): Promise<IteratorResult<Item, undefined>> {
    try {
      return await this.#items.next();
    } catch (error) {
      // A generator that has thrown is done, which a caller would take for the end of the range.
      this.#items = this.#resume();
      throw error;
    }
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async *#read(
    database: Database,
    { selector, options: { limit = Infinity, reverse = false }, keysOnly, itemOf }: ListRequest<
      Item
    >,
  ): AsyncGenerator<Item, undefined> {
    if (this.#batchSize > MAX.entries) throw refusal("entries");
    const range = rangeOf(selector);
    let batch: readonly KvEntry[];
    do {
      const bounds = restOf(range, { cursor: this.#cursor, reverse });
      batch = await this.#readBatch(database, { ...bounds, reverse, keysOnly });
      for (const entry of batch) {
        this.#cursor = encodeCursor(range, entry.key ?? "");
        yield itemOf(entry);
        if (++this.#count === limit) return;
      }
    } while (batch.length === this.#batchSize);
    this.#cursor = "";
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

function checkCount(name: string, count: number): void {
  if (Number.isInteger(count) && count > 0) return;
  throw new Error(`${name} must be a positive integer: received ${count}`);
}
