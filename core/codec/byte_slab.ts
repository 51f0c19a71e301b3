// An allocator for small byte arrays with similar lifetimes. A buffer for each would often be
// larger than its content, and the garbage collector would visit every one.

import { transientBytes } from "./transient_bytes.ts";

const SLAB_BYTES = 65_536;

/** Largest array in a slab. A larger one has a buffer of its own, which its last user may free. */
const PIECE_BYTES_MAX = 8_192;

/** Allocates byte arrays from slabs. A slab stays in memory as long as any of its arrays. */
export class ByteSlab {
  #slab: Uint8Array = new Uint8Array(0);
  #used = 0;

  /** Returns `sizeBytesMax` bytes, valid until the next call unless `keep` allocates them. */
  reserve(sizeBytesMax: number): Uint8Array {
    if (sizeBytesMax > PIECE_BYTES_MAX) return transientBytes(sizeBytesMax);
    if (this.#used + sizeBytesMax > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    return this.#slab.subarray(this.#used, this.#used + sizeBytesMax);
  }

  /** Allocates `piece`, the beginning of the reserved bytes. Any other array is returned as is. */
  keep(piece: Uint8Array): Uint8Array {
    const isOurs = piece.buffer === this.#slab.buffer && piece.byteOffset === this.#used;
    if (isOurs) this.#used += piece.length;
    return piece;
  }

  /** Returns a copy of some bytes. */
  copy(bytes: Uint8Array): Uint8Array {
    const piece = this.keep(this.reserve(bytes.length));
    piece.set(bytes);
    return piece;
  }
}
