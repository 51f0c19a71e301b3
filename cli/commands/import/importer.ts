// Stores pairs in concurrent transactions, and reports up to which one all are stored. A transaction
// takes one revision, so that a large import leaves room in the history for what came before it.

import { type Kv, KvError, put, type Timers } from "@raftkv/client";
import { isInDoubt } from "../../failures.ts";
import { type NumberedPair, PairBatch, type PairWriter } from "./batch.ts";
import type { PlacedPair } from "../../sources/input.ts";
import type { Pair } from "../../sources/pair.ts";
import type { ImportCounts } from "./stop_report.ts";

/** The transactions in flight: enough to hide round trips, few enough to leave room for others. */
export const IMPORT_CONCURRENCY: number = 16;
/** The total size of their pairs: with more, the leader's heartbeats would be late. */
export const IMPORT_BYTES: number = 2_097_152;

/** The time for which a pair waits for further ones, as from a slow pipe. */
const LINGER_MS = 200;

/** The result of an import. */
export interface ImportResult {
  /** The number of stored pairs. */
  readonly stored: number;
  /** The number of pairs that were skipped because they had a lease. */
  readonly leased: number;
  /** The reason why it ended early; null if it is complete. */
  readonly failure: ImportFailure & Pick<ImportCounts, "unknown"> | null;
}

/** The early end of an import. */
export interface ImportFailure {
  /** The number of pairs before the first one that may not be stored. */
  readonly before: number;
  /** That one; undefined if it could not be read. */
  readonly pair: Pair | undefined;
  readonly error: unknown;
}

/** The options of an import. */
export interface ImportOptions {
  readonly pairs: AsyncIterable<PlacedPair> | Iterable<PlacedPair>;
  /** Returns the writer of a pair. Only pairs of the same writer share a transaction. */
  readonly writerOf: (pair: Pair) => PairWriter;
  /** Runs a callback after a delay, unless the returned function is called first. */
  readonly after: Timers["after"];
  /** The number of pairs to skip because they are stored; 0 if not given. */
  readonly skip?: number;
  /** The most transactions in flight; {@linkcode IMPORT_CONCURRENCY} if not given. */
  readonly concurrency?: number;
  /** Ends the import after the current requests. */
  readonly signal?: AbortSignal;
  /** Called after each request that has stored pairs. */
  readonly onStored?: (stored: number, place: number) => void;
}

/**
 * Returns the writer for the native API.
 *
 * @param onReplaced Called after each write with the number of its keys that had a value.
 */
export function writerFor(kv: Kv, onReplaced?: (count: number) => void): PairWriter {
  return async (pairs) => {
    // The refusal of a put speaks of its key and value, not of an operation.
    const { results } = pairs.length === 1
      ? { results: [await kv.put(pairs[0]!.key, pairs[0]!.value)] }
      : await kv.txn().then(...pairs.map(({ key, value }) => put(key, value))).commit();
    onReplaced?.(results.filter(({ version }) => version > 1).length);
  };
}

/**
 * Imports until the end or the first failure, then waits for the current requests. Of two pairs
 * with the same key, the later is sent after the earlier is stored, so that its value remains.
 */
export async function importPairs(options: ImportOptions): Promise<ImportResult> {
  const { skip = 0 } = options;
  const sender = new BatchSender(options);
  let read = 0;
  let leased = 0;
  try {
    for await (const { pair, place } of options.pairs) {
      if (read >= skip && pair.isLeased === true) leased += 1;
      else if (read >= skip) await sender.add({ pair, place, before: read });
      if (sender.failure !== null) break;
      read += 1;
    }
  } catch (error) {
    sender.fail({ before: read, pair: undefined, error });
  }
  await sender.finish();
  const { stored, unknown, failure } = sender;
  return { stored, leased, failure: failure && { ...failure, unknown } };
}

/** Collects pairs into batches, and sends those in order. */
class BatchSender {
  stored = 0;
  /** The pairs of transactions whose outcome is unknown. */
  unknown = 0;
  /** The failure that is first in the input. */
  failure: ImportFailure | null = null;
  readonly #options: ImportOptions;
  readonly #inFlight = new Map<PairBatch, Promise<void>>();
  #open: { readonly batch: PairBatch; readonly writer: PairWriter } | null = null;
  #endLinger = () => {};
  /** Resolves once the last closed batch is in flight, or is given up. */
  #sent = Promise.resolve();

  constructor(options: ImportOptions) {
    this.#options = options;
  }

  /** Adds a pair. Waits while an earlier batch waits, so that the input is read no faster than stored. */
  async add(item: NumberedPair): Promise<void> {
    const writer = this.#options.writerOf(item.pair);
    if (this.#open?.writer === writer && this.#open.batch.maybeAdd(item)) return;
    this.#close();
    await this.#sent;
    this.#open = { batch: new PairBatch(item), writer };
    this.#endLinger = this.#options.after(LINGER_MS, () => this.#close());
  }

  /** Sends the rest, and waits for all responses. */
  async finish(): Promise<void> {
    this.#close();
    await this.#sent;
    await Promise.all(this.#inFlight.values());
  }

  fail(failure: ImportFailure): void {
    if (this.failure === null || failure.before < this.failure.before) this.failure = failure;
  }

  #close(): void {
    const open = this.#open;
    if (open === null) return;
    this.#open = null;
    this.#endLinger();
    this.#sent = this.#send(open.batch, open.writer);
  }

  async #send(batch: PairBatch, writer: PairWriter): Promise<void> {
    while (!this.#hasRoomFor(batch)) await Promise.race(this.#inFlight.values());
    // A batch keeps its place until all before it are stored, so the import cannot run far past a refusal.
    const done = Promise.all([...this.#inFlight.values(), this.#store(batch.items, writer)]);
    this.#inFlight.set(batch, done.then(() => void this.#inFlight.delete(batch)));
  }

  #hasRoomFor(batch: PairBatch): boolean {
    const { concurrency = IMPORT_CONCURRENCY } = this.#options;
    const others = [...this.#inFlight.keys()];
    const size = others.reduce((sum, other) => sum + other.size, batch.size);
    return others.length === 0 || (others.length < concurrency && size <= IMPORT_BYTES &&
      !others.some((other) => other.sharesKeyWith(batch)));
  }

  /** Stores pairs, unless one before them has failed. */
  async #store(items: readonly NumberedPair[], writer: PairWriter): Promise<void> {
    const { signal, onStored } = this.#options;
    const { before, pair } = items[0]!;
    if (this.failure !== null && this.failure.before < before) return;
    if (signal?.aborted) return this.fail({ before, pair, error: signal.reason });
    try {
      await writer(items.map((item) => item.pair));
    } catch (error) {
      if (isInDoubt(error)) this.unknown += items.length;
      if (items.length === 1 || !mayBeCausedByOne(error)) return this.fail({ before, pair, error });
      // The pairs before the refused one must be stored, and the failure must name it.
      const half = items.length >> 1;
      await this.#store(items.slice(0, half), writer);
      return await this.#store(items.slice(half), writer);
    }
    this.stored += items.length;
    onStored?.(this.stored, items.at(-1)!.place);
  }
}

/** Whether a transaction had no effect, and would fail again as it is. */
function mayBeCausedByOne(error: unknown): boolean {
  return !isInDoubt(error) && !(error instanceof KvError && error.retryable);
}
