/**
 * Bounds the memory of the large requests and responses that a node works on. The listener bounds those
 * that clients are still sending or reading.
 *
 * @module
 */

import { ApiError } from "@raftkv/core/api";

/** A request up to this size takes no budget, and is parsed at once. A head may be as large. */
export const SMALL_REQUEST_BYTES = 16_384;

/** The bytes in work on all interfaces of a node. */
export class ByteBudget {
  #leftBytes: number;

  constructor(sizeBytes = 268_435_456) {
    this.#leftBytes = sizeBytes;
  }

  /** Takes bytes if so many are left, and returns whether it did. */
  maybeTake(sizeBytes: number): boolean {
    if (sizeBytes > this.#leftBytes) return false;
    this.#leftBytes -= sizeBytes;
    return true;
  }

  /** Gives bytes back. */
  release(sizeBytes: number): void {
    this.#leftBytes += sizeBytes;
  }

  /**
   * Holds bytes while `work` runs.
   *
   * @throws {ApiError} `overloaded`, without running it
   */
  async hold<T>(sizeBytes: number, work: () => Promise<T>): Promise<T> {
    if (!this.maybeTake(sizeBytes)) {
      throw new ApiError("overloaded", "The node works on too many large requests.");
    }
    try {
      return await work();
    } finally {
      this.release(sizeBytes);
    }
  }
}
