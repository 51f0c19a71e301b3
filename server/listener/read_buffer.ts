// The buffer into which a connection reads when the size of the next input is unknown.

import { allocateTransientBytes, freeIfTransient } from "@raftkv/core/codec";

/**
 * A read buffer that adapts its size. It is large only while reads keep filling it. Once a read has
 * filled the small size, it stays at least at the medium size.
 */
export class AdaptiveReadSpace<Result> {
  readonly #consume: (bytes: Uint8Array) => Result;
  #kept: Uint8Array = new Uint8Array(SMALL_BUFFER_BYTES);
  /** The buffer for the next read. */
  space: Uint8Array = this.#kept;

  /** @param consume Takes the bytes of a read, and must copy those that it keeps. */
  constructor(consume: (bytes: Uint8Array) => Result) {
    this.#consume = consume;
  }

  /** Passes the bytes of a read to the consumer, and returns its result. */
  take(sizeBytes: number): Result {
    const { space } = this;
    const result = this.#consume(space.subarray(0, sizeBytes));
    if (sizeBytes < space.length) {
      this.space = this.#kept;
      if (space !== this.#kept) freeIfTransient(space);
    } else if (sizeBytes === SMALL_BUFFER_BYTES) {
      this.space = this.#kept = new Uint8Array(MEDIUM_BUFFER_BYTES);
    } else if (sizeBytes === MEDIUM_BUFFER_BYTES) {
      this.space = allocateTransientBytes(LARGE_BUFFER_BYTES);
    }
    return result;
  }
}

const SMALL_BUFFER_BYTES = 4_096;
const MEDIUM_BUFFER_BYTES = 16_384;
const LARGE_BUFFER_BYTES = 65_536;
