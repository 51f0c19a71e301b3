// The blocks of the arena, in memory or spilled to a file.

import { type Address, BLOCK_ADDRESS_SPAN } from "./address.ts";
import { StoredRecord } from "./stored_record.ts";

/** An open view, as the registry and its host see it. */
export interface RegisteredView {
  /** Whether it is that of the node's own snapshot. */
  readonly isVital: boolean;
  /** Whether it has neither failed nor been disposed of. */
  readonly isOpen: boolean;
  /** Why it has ended early; null if it has not. */
  readonly failure: Error | null;
  /** The size of the chunks that it has read from the file. */
  readonly loadedBytes: number;
  /** Ends it early. */
  fail(failure: Error): void;
}

/**
 * Memory for encoded records. A block is *retired* once the state has no record in it. Only views may
 * still need it then, and it may be *spilled*: copied to a file, so that its memory is freed.
 */
export class Block {
  readonly number: number;
  readonly sizeBytes: number;
  /** Empty once the block is spilled or freed. */
  bytes: Uint8Array<ArrayBuffer>;
  /** The number of bytes allocated so far, including those of freed records. */
  usedBytes = 0;
  /** The total size of the block's records that are not freed. */
  liveBytes = 0;
  /** The id of the first view that was opened after the block was retired. */
  retiredBeforeView = Infinity;
  /** The copy in the file; null unless the block is spilled. */
  spilled: SpilledBlock | null = null;
  /** The number of views whose reader holds the block's only value. It is not spilled meanwhile. */
  borrowers = 0;
  /** Whether a reader has had the block's only value, and may still have it. */
  wasLent = false;

  constructor(number: number, sizeBytes: number) {
    this.number = number;
    this.sizeBytes = sizeBytes;
    this.bytes = new Uint8Array(sizeBytes);
  }

  /** The address of the first record. */
  get first(): Address {
    return this.number * BLOCK_ADDRESS_SPAN as Address;
  }

  /**
   * Divides the records into chunks, which are the units in which a spilled block is checksummed and
   * read. Returns the offset after each chunk.
   */
  chunkEnds(): number[] {
    const ends: number[] = [];
    for (let start = 0, end = 0; end < this.usedBytes;) {
      // A corrupt length must not lead past the records.
      end = Math.min(
        end + new StoredRecord(this.bytes, this.first + end as Address).sizeBytes,
        this.usedBytes,
      );
      if (end - start >= CHUNK_BYTES_MIN || end === this.usedBytes) ends.push(start = end);
    }
    return ends;
  }

  /**
   * Frees the memory at once. It is detached, so a stale reference never shows other bytes. A lent
   * block is left to the garbage collector.
   */
  freeMemory(): void {
    if (this.bytes === NO_BYTES) return;
    if (!this.wasLent) this.bytes.buffer.transfer(0);
    this.bytes = NO_BYTES;
  }
}

/** The copy of a block in a file. */
export interface SpilledBlock {
  /** The result of {@linkcode Block.chunkEnds}. */
  readonly chunkEnds: ArrayLike<number>;
  /**
   * Reads chunks, whose numbers must ascend, for a view. It rejects unless the bytes are those that were
   * written, and may never settle if the view ends.
   */
  read(chunks: readonly number[], view: RegisteredView): Promise<Uint8Array[]>;
  /** Gives its space in the file back. */
  free(): void;
}

/** Views read records in the order of their keys, and so mostly a single one from each chunk. */
const CHUNK_BYTES_MIN = 2_048;
const NO_BYTES = new Uint8Array(0);
