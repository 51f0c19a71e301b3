// The space into which a connection reads when nobody knows how much will come.

/** Is small while its connection sends little, and large while reads fill it. */
export class ReadBuffer {
  /** The space for the next read. */
  space: Uint8Array = new Uint8Array(SMALL_BYTES);

  /** Returns the bytes of a read, which are valid until the next one. */
  take(sizeBytes: number): Uint8Array {
    const { space } = this;
    if (sizeBytes === SMALL_BYTES && space.length === SMALL_BYTES) {
      this.space = new Uint8Array(LARGE_BYTES);
    } else if (sizeBytes <= SMALL_BYTES && space.length > SMALL_BYTES) {
      this.space = new Uint8Array(SMALL_BYTES);
    }
    return space.subarray(0, sizeBytes);
  }
}

const SMALL_BYTES = 4_096;
const LARGE_BYTES = 65_536;
