// A list of log entries that takes little more memory than their payloads. A node keeps a hundred
// thousand entries for followers that are behind, and seldom reads them again.

import {
  type Entry,
  type EntryKind,
  entrySizeBytes,
  isCorrupt,
  type StoredEntry,
} from "../entry.ts";
import { indexAfter, type LogIndex, type Term } from "../ids.ts";

/** The number of entries in a block. */
const BLOCK_ENTRIES = 256;

/**
 * The largest payload that is copied into a block. A block is built in one step, which must be
 * short.
 */
const PACKED_PAYLOAD_BYTES_MAX = 4_096;

/**
 * The number of newest entries that are kept as objects, since they are being sent, written or
 * applied.
 */
const UNPACKED_NEWEST_ENTRIES = 1_024;

const NO_PROPOSAL_SENDER = -1;

/** `BLOCK_ENTRIES` older entries, stored compactly as one array for each field. */
interface PackedEntryBlock {
  readonly first: LogIndex;
  readonly terms: readonly Term[];
  readonly kinds: readonly EntryKind[];
  readonly times: readonly number[];
  /** The ids of the proposals. The sender of an entry without one is `NO_PROPOSAL_SENDER`. */
  readonly senders: readonly number[];
  readonly requestIds: readonly number[];
  /** The offset in `packed` at which each payload ends. */
  readonly ends: readonly number[];
  readonly packed: Uint8Array;
  /** The payloads that are too large to pack, by their position in the block. */
  readonly large: ReadonlyMap<number, Uint8Array>;
}

/** Contiguous entries, by their positions from 0 on. All but the last thousand are in blocks. */
export class EntryList {
  readonly #blocks: PackedEntryBlock[] = [];
  /** The number of deleted entries in the first block. */
  #deleted = 0;
  #recent: StoredEntry[] = [];

  /** The number of entries. */
  get length(): number {
    return this.#blockLength + this.#recent.length;
  }

  /** Returns the entry at a position, or undefined. */
  at(position: number): StoredEntry | undefined {
    const block = this.#blockOf(position);
    if (block === null) return this.#recent[position - this.#blockLength];
    return unpackEntry(block, this.#positionInBlock(position));
  }

  /** Returns the term of the entry at a position, or undefined. */
  termAt(position: number): Term | undefined {
    const block = this.#blockOf(position);
    if (block === null) return this.#recent[position - this.#blockLength]?.term;
    return block.terms[this.#positionInBlock(position)];
  }

  /** Returns the size of the entry at a position; 0 if it is corrupt. */
  sizeBytesAt(position: number): number {
    const block = this.#blockOf(position);
    if (block !== null) {
      const at = this.#positionInBlock(position);
      return entrySizeBytes({ payload: block.large.get(at) ?? payloadRangeInBlock(block, at) });
    }
    const entry = this.#recent[position - this.#blockLength];
    return entry === undefined || isCorrupt(entry) ? 0 : entrySizeBytes(entry);
  }

  /** Returns the entries from `start` to before `end`. */
  slice(start: number, end: number = this.length): StoredEntry[] {
    const before = this.#blockLength;
    if (start >= before) return this.#recent.slice(start - before, Math.max(0, end - before));
    const count = Math.max(0, Math.min(end, this.length) - start);
    return Array.from({ length: count }, (_, at) => this.at(start + at) as StoredEntry);
  }

  /**
   * @param use The result of {@linkcode countLargePayloadBytesByBuffer} for all entries that are being appended
   *   together.
   */
  push(entry: StoredEntry, use?: LargePayloadBytesByBuffer): void {
    this.#recent.push(isCorrupt(entry) ? entry : withoutOversizedBuffer(entry, use));
    if (this.#recent.length < UNPACKED_NEWEST_ENTRIES + BLOCK_ENTRIES) return;
    const oldest = this.#recent.slice(0, BLOCK_ENTRIES);
    // A corrupt entry must stay an object, so that `restore` can replace it.
    if (oldest.some(isCorrupt)) return;
    this.#blocks.push(packEntries(oldest as Entry[]));
    this.#recent.splice(0, BLOCK_ENTRIES);
  }

  /** Copies the small payloads that are in no block yet, so that none keeps a larger buffer alive. */
  copySmallPayloads(): void {
    this.#recent = this.#recent.map((entry) =>
      isCorrupt(entry) || isTooLargeToPack(entry.payload)
        ? entry
        : { ...entry, payload: new Uint8Array(entry.payload) }
    );
  }

  /** Replaces the corrupt entry at a position by its copy. */
  restore(position: number, entry: Entry): void {
    this.#recent[position - this.#blockLength] = withoutOversizedBuffer(entry);
  }

  /** Deletes the entries from a position on. */
  truncate(position: number): void {
    while (this.#blockLength > position) {
      const entries = unpackEntries(this.#blocks.pop()!);
      const isFirst = this.#blocks.length === 0;
      this.#recent = isFirst ? entries.slice(this.#deleted) : entries;
      if (isFirst) this.#deleted = 0;
    }
    this.#recent.length = Math.min(this.#recent.length, position - this.#blockLength);
  }

  /** Deletes the entries before a position. */
  deleteBefore(position: number): void {
    this.#deleted += position;
    const blocks = Math.min(this.#blocks.length, Math.floor(this.#deleted / BLOCK_ENTRIES));
    this.#blocks.splice(0, blocks);
    this.#deleted -= blocks * BLOCK_ENTRIES;
    if (this.#blocks.length > 0) return;
    this.#recent = this.#recent.slice(this.#deleted);
    this.#deleted = 0;
  }

  /** Returns all entries as plain data. */
  toJSON(): readonly StoredEntry[] {
    return [...this.#blocks.flatMap(unpackEntries).slice(this.#deleted), ...this.#recent];
  }

  get #blockLength(): number {
    return this.#blocks.length * BLOCK_ENTRIES - this.#deleted;
  }

  /** Returns the block of a position, or null if none has it. */
  #blockOf(position: number): PackedEntryBlock | null {
    if (position < 0) return null;
    return this.#blocks[Math.floor((position + this.#deleted) / BLOCK_ENTRIES)] ?? null;
  }

  #positionInBlock(position: number): number {
    return (position + this.#deleted) % BLOCK_ENTRIES;
  }
}

function isTooLargeToPack(payload: Uint8Array): boolean {
  return payload.length > PACKED_PAYLOAD_BYTES_MAX;
}

/** For each buffer, the total bytes of the large payloads that are views of it. */
export type LargePayloadBytesByBuffer = ReadonlyMap<ArrayBufferLike, number>;

/**
 * Returns how many bytes of each underlying buffer, a message or a segment, these entries use for
 * large payloads; undefined if none is large.
 */
export function countLargePayloadBytesByBuffer(
  entries: Iterable<StoredEntry>,
): LargePayloadBytesByBuffer | undefined {
  let use: Map<ArrayBufferLike, number> | undefined;
  for (const entry of entries) {
    if (isCorrupt(entry) || !isTooLargeToPack(entry.payload)) continue;
    const { buffer, length } = entry.payload;
    (use ??= new Map()).set(buffer, (use.get(buffer) ?? 0) + length);
  }
  return use;
}

/**
 * Copies a large payload if its buffer is more than a sixteenth larger than the payloads that use
 * it, so that the buffer can be freed.
 */
function withoutOversizedBuffer(entry: Entry, use?: LargePayloadBytesByBuffer): Entry {
  const { payload } = entry;
  if (!isTooLargeToPack(payload)) return entry;
  const usedBytes = use?.get(payload.buffer) ?? payload.length;
  const isWasteful = payload.buffer.byteLength > usedBytes * 17 / 16;
  return isWasteful ? { ...entry, payload: new Uint8Array(payload) } : entry;
}

function packEntries(entries: readonly Entry[]): PackedEntryBlock {
  let end = 0;
  const ends = entries.map(({ payload }) => end += isTooLargeToPack(payload) ? 0 : payload.length);
  const packed = new Uint8Array(end);
  const large = new Map<number, Uint8Array>();
  entries.forEach(({ payload }, at) => {
    if (isTooLargeToPack(payload)) large.set(at, payload);
    else packed.set(payload, ends[at]! - payload.length);
  });
  return {
    first: entries[0]!.index,
    terms: entries.map(({ term }) => term),
    kinds: entries.map(({ kind }) => kind),
    times: entries.map(({ timeMs }) => timeMs),
    senders: entries.map(({ proposal }) => proposal?.sender ?? NO_PROPOSAL_SENDER),
    requestIds: entries.map(({ proposal }) => proposal?.requestId ?? 0),
    ends,
    packed,
    large,
  };
}

/** Returns the offset and length of an entry's payload in `packed`. */
function payloadRangeInBlock(
  { ends }: PackedEntryBlock,
  at: number,
): { readonly start: number; readonly length: number } {
  const start = at === 0 ? 0 : ends[at - 1]!;
  return { start, length: ends[at]! - start };
}

/** Rebuilds an entry of a block. Its payload shares the block's memory. */
function unpackEntry(block: PackedEntryBlock, at: number): Entry {
  const { start, length } = payloadRangeInBlock(block, at);
  const index = indexAfter(block.first, at);
  const term = block.terms[at]!;
  const kind = block.kinds[at]!;
  const timeMs = block.times[at]!;
  const payload = block.large.get(at) ?? block.packed.subarray(start, start + length);
  const sender = block.senders[at]!;
  if (sender === NO_PROPOSAL_SENDER) return { index, term, kind, timeMs, payload };
  const proposal = { sender, requestId: block.requestIds[at]! };
  return { index, term, kind, timeMs, payload, proposal };
}

function unpackEntries(block: PackedEntryBlock): Entry[] {
  return block.terms.map((_, at) => unpackEntry(block, at));
}
