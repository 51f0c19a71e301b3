// An allocator for small byte arrays with similar lifetimes. A separate `ArrayBuffer` for each
// array would often cost more memory than its content, and the garbage collector would have to
// visit every one.

import { allocateTransientBytes } from "./transient_bytes.ts";

const SLAB_BYTES = 65_536;

/**
 * Size of the largest array that is put in a slab. A larger array gets its own buffer, which its
 * last user may free with `freeIfTransient`.
 */
const SLAB_ARRAY_BYTES_MAX = 8_192;

/**
 * Allocates small byte arrays as views of shared 64 KiB buffers (slabs). A slab stays in memory as
 * long as any of its arrays is referenced.
 */
export class ByteSlab {
  #slab: Uint8Array = new Uint8Array(0);
  #used = 0;

  /**
   * Returns scratch space of `sizeBytesMax` bytes. The next call may return the same memory, except
   * for the part that was passed to `keep`.
   */
  reserve(sizeBytesMax: number): Uint8Array {
    if (sizeBytesMax > SLAB_ARRAY_BYTES_MAX) return allocateTransientBytes(sizeBytesMax);
    if (this.#used + sizeBytesMax > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    return this.#slab.subarray(this.#used, this.#used + sizeBytesMax);
  }

  /**
   * Marks `array`, the start of the space from `reserve`, as allocated, so that it is not handed
   * out again. Returns `array`. Has no effect on any other array.
   */
  keep(array: Uint8Array): Uint8Array {
    const isOurs = array.buffer === this.#slab.buffer && array.byteOffset === this.#used;
    if (isOurs) this.#used += array.length;
    return array;
  }

  /** Returns a copy of `bytes`, allocated from a slab if it is small. */
  copy(bytes: Uint8Array): Uint8Array {
    const array = this.keep(this.reserve(bytes.length));
    array.set(bytes);
    return array;
  }
}
