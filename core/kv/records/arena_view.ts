// Reads the arena as it was when a view was opened, wherever its blocks are now.
//
// A read never waits. If it meets a spilled record, it *misses*: the view notes what is wanted, and the
// reader returns what it has so far. Whoever drives the reader then awaits `loading`, and lets it go on.

import { invariant } from "../../assert.ts";
import { allocateTransientBytes, freeIfTransient } from "../../codec/transient_bytes.ts";
import type { StateView } from "../../replica/state_view.ts";
import { type Address, blockNumberOf, offsetInBlockOf } from "./address.ts";
import { type ArenaReader, SHARED_BLOCK_RECORD_BYTES_MAX } from "./arena.ts";
import type { Block, SpilledBlock } from "./block.ts";
import type { Key } from "./key.ts";
import { partitionPoint } from "./sorted.ts";
import { compareKeyAt, StoredRecord } from "./stored_record.ts";
import type { ViewEntry, ViewRegistry } from "./view_registry.ts";

/** The error that a read throws if it misses. `ArenaView.attempt` catches it. */
export const MISS: Error = new Error("A record of the view is not loaded");

/**
 * Selects how a view gives the values of a page to its reader:
 *
 * - `kept`: their bytes, which the reader may keep.
 * - `transient`: their bytes, which the next such page frees. That saves most of the garbage
 *   collection of a long read.
 * - `lengths`: only their lengths. They then consist of zeros.
 */
export type PageValues = "kept" | "transient" | "lengths";

/** A chunk of a spilled block that a view has read, or is to read. */
interface LoadedChunk {
  readonly source: SpilledBlock;
  readonly index: number;
  /** The offset of the chunk in its block. */
  readonly start: number;
  readonly sizeBytes: number;
  bytes: Uint8Array | null;
  /** The last attempt that has needed it. */
  attempt: number;
}

/** After a miss, the view loads up to this many chunks, or bytes, of what its reader needs next. */
const READ_AHEAD_CHUNKS_MAX = 128;
const READ_AHEAD_BYTES_MAX = 524_288;

/** More misses than this, with nothing loaded in between, show that a reader does not wait. */
const MISSES_WITHOUT_LOAD_MAX = 1_000_000;

/** A view of the arena. Its owner must dispose of it. */
export class ArenaView implements ArenaReader, StateView {
  isVital = false;
  failure: Error | null = null;
  onFailed: () => void = () => {};
  /** The size of the view's chunks. */
  loadedBytes = 0;
  /** The size of all values that `valuesOf` has copied. */
  copiedBytes = 0;
  readonly #views: ViewRegistry;
  #entry: ViewEntry | null;
  /** The chunks by the address of their first record. */
  readonly #chunks = new Map<number, LoadedChunk>();
  #wanted: LoadedChunk[] = [];
  #load: PromiseWithResolvers<void> | null = null;
  #attempt = 0;
  #misses = 0;
  #hasAdvanced = false;
  /** The blocks of the values that the reader got last without a copy. */
  #lent: readonly Block[] = [];
  /** The last copies of values that the reader needs only until the next ones. */
  #transient: Uint8Array | null = null;

  /** @param heapBytes The size of the tables on the heap that the view holds. */
  constructor(views: ViewRegistry, heapBytes = 0) {
    this.#views = views;
    this.#entry = views.open(this, heapBytes);
  }

  get loading(): Promise<void> | null {
    if (this.#load === null && this.#wanted.length > 0) this.#beginLoad();
    return this.#load?.promise ?? null;
  }

  get isOpen(): boolean {
    return this.#entry !== null;
  }

  /**
   * Runs a synchronous read. Returns null if it misses. What it has loaded stays in memory until a
   * read has advanced, so a read that is repeated after each load ends at some point.
   *
   * @throws {Error} the view's `failure`
   */
  attempt<Result>(read: () => Result): Result | null {
    if (this.failure !== null) throw this.failure;
    invariant(this.#entry !== null, "a view is not read after its end");
    this.#attempt++;
    try {
      const result = read();
      this.onAdvanced();
      return result;
    } catch (thrown) {
      if (thrown !== MISS) throw thrown;
      invariant(++this.#misses < MISSES_WITHOUT_LOAD_MAX, "the reader of a view waits for a load");
      return null;
    }
  }

  /** Notes that a read which has missed will go on from a later record. */
  onAdvanced(): void {
    this.#hasAdvanced = true;
  }

  read(address: Address, key: Key | null = null): StoredRecord {
    const block = this.#views.block(blockNumberOf(address));
    if (block.spilled === null) return new StoredRecord(block.bytes, address, key);
    const { bytes, start } = this.#loadedChunkOf(block, address);
    return new StoredRecord(bytes!, address, key, offsetInBlockOf(address) - start);
  }

  compareKey(address: Address, key: Key): number {
    const block = this.#views.block(blockNumberOf(address));
    if (block.spilled === null) return compareKeyAt(block.bytes, offsetInBlockOf(address), key);
    const { bytes, start } = this.#loadedChunkOf(block, address);
    return compareKeyAt(bytes!, offsetInBlockOf(address) - start, key);
  }

  readAhead(addresses: Iterable<Address>): void {
    let count = 0;
    let sizeBytes = 0;
    for (const address of addresses) {
      const block = this.#views.block(blockNumberOf(address));
      if (block.spilled !== null) sizeBytes += this.#chunkOf(block, address).sizeBytes;
      if (++count === READ_AHEAD_CHUNKS_MAX || sizeBytes >= READ_AHEAD_BYTES_MAX) return;
    }
  }

  /**
   * Returns the values of records for a reader. They are copies, since their blocks may be freed at
   * any time. Only a value with a block of its own is lent, which keeps no more memory than a copy would.
   */
  valuesOf(
    records: readonly StoredRecord[],
    { values = "kept", bytesMax = Infinity }: {
      readonly values?: PageValues | undefined;
      readonly bytesMax?: number | undefined;
    } = {},
  ): Uint8Array[] {
    const sizeOf = (record: StoredRecord) => Math.min(record.valueBytes, bytesMax);
    if (values === "lengths" || bytesMax === 0) return records.map((each) => zerosOf(sizeOf(each)));
    const isTransient = values === "transient";
    const isLent = (record: StoredRecord) => sizeOf(record) > SHARED_BLOCK_RECORD_BYTES_MAX;
    const lent = records.filter(isLent);
    if (lent.length > 0) this.#lend(lent);
    const sizeBytes = records.reduce(
      (sum, record) => sum + (isLent(record) ? 0 : sizeOf(record)),
      0,
    );
    if (isTransient && this.#transient !== null) freeIfTransient(this.#transient);
    const copies = isTransient
      ? this.#transient = allocateTransientBytes(sizeBytes)
      : new Uint8Array(sizeBytes);
    this.copiedBytes += copies.length;
    let end = 0;
    return records.map((record) => {
      const { value } = record;
      if (isLent(record)) return value;
      copies.set(value.length > bytesMax ? value.subarray(0, bytesMax) : value, end);
      return copies.subarray(end, end += sizeOf(record));
    });
  }

  /** Ends the view early. Its next read throws `failure`. */
  fail(failure: Error): void {
    if (this.#entry === null) return;
    this.failure = failure;
    this[Symbol.dispose]();
    this.onFailed();
  }

  [Symbol.dispose](): void {
    if (this.#entry === null) return;
    this.#lend([]);
    this.#views.close(this.#entry);
    this.#entry = null;
    this.#addLoadedBytes(-this.loadedBytes);
    this.#chunks.clear();
    this.#wanted = [];
    this.#endLoad();
  }

  #lend(records: readonly StoredRecord[]): void {
    for (const block of this.#lent) block.borrowers--;
    this.#lent = records.map(({ address }) => this.#views.block(blockNumberOf(address)));
    for (const block of this.#lent) {
      block.borrowers++;
      block.wasLent = true;
    }
  }

  #loadedChunkOf(block: Block, address: Address): LoadedChunk {
    const chunk = this.#chunkOf(block, address);
    if (chunk.bytes !== null) return chunk;
    if (this.#hasAdvanced) this.#dropEarlierChunks();
    this.#hasAdvanced = false;
    throw MISS;
  }

  /** Returns the chunk of a record in a spilled block. If it is new, the next load reads it. */
  #chunkOf(block: Block, address: Address): LoadedChunk {
    const source = block.spilled!;
    const offset = offsetInBlockOf(address);
    const index = partitionPoint(source.chunkEnds, (end) => end <= offset);
    const start = source.chunkEnds[index - 1] ?? 0;
    let chunk = this.#chunks.get(block.first + start);
    if (chunk === undefined) {
      const sizeBytes = source.chunkEnds[index]! - start;
      chunk = { source, index, start, sizeBytes, bytes: null, attempt: 0 };
      this.#chunks.set(block.first + start, chunk);
      this.#wanted.push(chunk);
      this.#addLoadedBytes(sizeBytes);
    }
    chunk.attempt = this.#attempt;
    return chunk;
  }

  #dropEarlierChunks(): void {
    for (const [first, { bytes, attempt, sizeBytes }] of this.#chunks) {
      if (bytes === null || attempt === this.#attempt) continue;
      this.#chunks.delete(first);
      this.#addLoadedBytes(-sizeBytes);
    }
  }

  #addLoadedBytes(sizeBytes: number): void {
    this.loadedBytes += sizeBytes;
    this.#views.loadedBytes += sizeBytes;
  }

  #beginLoad(): void {
    this.#load = Promise.withResolvers();
    this.#views.onLoad(this, this.#load.promise);
    const wanted = this.#wanted.splice(0).sort((a, b) => a.index - b.index);
    const reads = Map.groupBy(wanted, ({ source }) => source).entries().map(
      async ([source, chunks]) => {
        const loaded = await source.read(chunks.map(({ index }) => index), this);
        chunks.forEach((chunk, at) => chunk.bytes = loaded[at]!);
      },
    );
    Promise.all(reads).then(() => this.#endLoad(), (error) => this.fail(error));
  }

  #endLoad(): void {
    this.#misses = 0;
    this.#load?.resolve();
    this.#load = null;
  }
}

let zeros = new Uint8Array(0);
/** The last result of `zerosOf`. The values of a range often have one length. */
let lastZeros = zeros;

function zerosOf(length: number): Uint8Array {
  if (lastZeros.length === length) return lastZeros;
  if (zeros.length < length) zeros = new Uint8Array(2 * length);
  return lastZeros = zeros.subarray(0, length);
}
