// The space into which a connection reads when nobody knows how much will come.

import { freeBytes, transientBytes } from "@raftkv/core/internal";

/** Is large only while reads fill it. A connection that has once filled it keeps a medium size. */
export class ReadBuffer {
  readonly #copy: (bytes: Uint8Array) => Uint8Array;
  #kept: Uint8Array = new Uint8Array(SMALL_BYTES);
  /** The space for the next read. */
  space: Uint8Array = this.#kept;

  /** @param copy Allocates the result of a read. */
  constructor(copy: (bytes: Uint8Array) => Uint8Array) {
    this.#copy = copy;
  }

  /** Returns a copy of the bytes of a read. */
  take(sizeBytes: number): Uint8Array {
    const { space } = this;
    const bytes = this.#copy(space.subarray(0, sizeBytes));
    if (sizeBytes < space.length) {
      this.space = this.#kept;
      if (space !== this.#kept) freeBytes(space);
    } else if (sizeBytes === SMALL_BYTES) {
      this.space = this.#kept = new Uint8Array(MEDIUM_BYTES);
    } else if (sizeBytes === MEDIUM_BYTES) {
      this.space = transientBytes(LARGE_BYTES);
    }
    return bytes;
  }
}

const SMALL_BYTES = 4_096;
const MEDIUM_BYTES = 16_384;
const LARGE_BYTES = 65_536;
