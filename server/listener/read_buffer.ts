// The space into which a connection reads when nobody knows how much will come.

import { ByteSlab } from "@raftkv/core/codec";
import { freeBytes, transientBytes } from "@raftkv/core/internal";

/** Is small while its connection sends little, and large after a read has filled it. */
export class ReadBuffer {
  readonly #small: Uint8Array = new Uint8Array(SMALL_BYTES);
  #wasFilled = false;
  /** The space for the next read. */
  space: Uint8Array = this.#small;

  /** Returns the bytes of a read, which belong to the caller. */
  take(sizeBytes: number): Uint8Array {
    const { space } = this;
    const bytes = received.copy(space.subarray(0, sizeBytes));
    // The rest of a long message says nothing about the size of the next.
    const isLittle = sizeBytes < SMALL_BYTES && !this.#wasFilled;
    this.#wasFilled = sizeBytes === space.length;
    if (space === this.#small) {
      if (this.#wasFilled) this.space = transientBytes(LARGE_BYTES);
    } else if (isLittle) {
      this.space = this.#small;
      freeBytes(space);
    }
    return bytes;
  }
}

const SMALL_BYTES = 4_096;
const LARGE_BYTES = 65_536;

const received = new ByteSlab();
