// Stores key-value pairs in concurrent transactions, and tracks how many at the start of the input
// are certainly stored. A transaction takes only one revision, so that a large import does not push
// earlier revisions out of the history.

import { type Kv, KvError, put, type Timers } from "@raftkv/client";
import { hasUnknownOutcome } from "../../failures.ts";
import { PairBatch, type PairWithInputIndex, type PairWriter } from "./batch.ts";
import type { PairWithProgress } from "../../sources/input.ts";
import type { Pair } from "../../sources/pair.ts";
import type { ImportCounts } from "./stop_report.ts";

/**
 * The maximum number of transactions in flight: enough to hide round trips, but few enough to leave
 * capacity for other clients.
 */
export const IMPORT_CONCURRENCY: number = 16;
/**
 * The maximum total size of the transactions in flight, as `PairBatch` estimates it, unless there
 * is only one. With more, the leader's heartbeats would be late.
 */
export const IN_FLIGHT_BYTES_MAX: number = 2_097_152;

/**
 * How long an incomplete batch waits for more pairs before it is sent, as when the input is a slow
 * pipe.
 */
const LINGER_MS = 200;

/** The result of an import. */
interface ImportResult {
  /** The number of stored pairs. */
  readonly stored: number;
  /** The number of pairs that were skipped because they had a lease. */
  readonly leased: number;
  /** Why the import stopped early; null if it is complete. */
  readonly failure: ImportFailure & Pick<ImportCounts, "unknown"> | null;
}

/** Where and why an import stopped early. */
export interface ImportFailure {
  /** The number of pairs in the input before the first one that was not certainly stored. */
  readonly before: number;
  /** The first pair that was not certainly stored; undefined if it could not be read. */
  readonly pair: Pair | undefined;
  readonly error: unknown;
}

export interface ImportOptions {
  readonly pairs: AsyncIterable<PairWithProgress> | Iterable<PairWithProgress>;
  /** Returns the writer of a pair. Only pairs of the same writer share a transaction. */
  readonly writerOf: (pair: Pair) => PairWriter;
  /** Runs a callback after a delay, unless the returned function is called first. */
  readonly after: Timers["after"];
  /** The number of pairs at the start of the input to skip (`--skip`); 0 if not given. */
  readonly skip?: number;
  /** The most transactions in flight; {@linkcode IMPORT_CONCURRENCY} if not given. */
  readonly concurrency?: number;
  /** Ends the import after the current requests. */
  readonly signal?: AbortSignal;
  /** Called after each request that has stored pairs. */
  readonly onStored?: (stored: number, place: number) => void;
}

/**
 * Returns a `PairWriter` that uses RaftKV's own API, as opposed to etcd's.
 *
 * @param onReplaced Called after each write with the number of its keys that had a value.
 */
export function createNativePairWriter(kv: Kv, onReplaced?: (count: number) => void): PairWriter {
  return async (pairs) => {
    // A single pair is sent as a put, whose error names the key or value rather than an operation.
    const { results } = pairs.length === 1
      ? { results: [await kv.put(pairs[0]!.key, pairs[0]!.value)] }
      : await kv.txn().then(...pairs.map(({ key, value }) => put(key, value))).commit();
    onReplaced?.(results.filter(({ version }) => version > 1).length);
  };
}

/**
 * Stores pairs until the input ends or one fails, then waits for the requests in flight. If a key
 * occurs twice, the later pair is sent only after the earlier one is stored, so that the later
 * value wins.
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
  /** The number of pairs in transactions whose outcome is unknown. */
  unknown = 0;
  /** Of all failures so far, the one that comes earliest in the input. */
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
  async add(item: PairWithInputIndex): Promise<void> {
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
    while (!this.#hasCapacityFor(batch)) await Promise.race(this.#inFlight.values());
    // A batch counts as in flight until all earlier ones have finished, so that the import cannot
    // run far past a failed one.
    const done = Promise.all([...this.#inFlight.values(), this.#store(batch.items, writer)]);
    this.#inFlight.set(batch, done.then(() => void this.#inFlight.delete(batch)));
  }

  #hasCapacityFor(batch: PairBatch): boolean {
    const { concurrency = IMPORT_CONCURRENCY } = this.#options;
    const others = [...this.#inFlight.keys()];
    const size = others.reduce((sum, other) => sum + other.size, batch.size);
    return others.length === 0 || (others.length < concurrency && size <= IN_FLIGHT_BYTES_MAX &&
      !others.some((other) => other.sharesKeyWith(batch)));
  }

  /**
   * Stores a batch, unless an earlier pair has failed. A rejected batch is halved until the pair at
   * fault is found.
   */
  async #store(items: readonly PairWithInputIndex[], writer: PairWriter): Promise<void> {
    const { signal, onStored } = this.#options;
    const { before, pair } = items[0]!;
    if (this.failure !== null && this.failure.before < before) return;
    if (signal?.aborted) return this.fail({ before, pair, error: signal.reason });
    try {
      await writer(items.map((item) => item.pair));
    } catch (error) {
      if (hasUnknownOutcome(error)) this.unknown += items.length;
      if (items.length === 1 || !mayBeCausedByOnePair(error)) {
        return this.fail({ before, pair, error });
      }
      // The pairs before the refused one must be stored, and the failure must name it.
      const half = items.length >> 1;
      await this.#store(items.slice(0, half), writer);
      return await this.#store(items.slice(half), writer);
    }
    this.stored += items.length;
    onStored?.(this.stored, items.at(-1)!.place);
  }
}

/**
 * Whether a single pair may have caused the error: the transaction had no effect, and a retry would
 * fail again.
 */
function mayBeCausedByOnePair(error: unknown): boolean {
  return !hasUnknownOutcome(error) && !(error instanceof KvError && error.retryable);
}
