// One direction of a link with limited bandwidth. `Network.throttle` creates it for a machine. The
// sockets that share the link send one chunk at a time, so they alternate.

import type { World } from "./world.ts";

/**
 * The most bytes that a socket sends in one chunk. It is the size of a full TLS record, which a
 * receiver can read only once all of it has arrived.
 */
export const CHUNK_BYTES_MAX = 16_384;

/**
 * A link with limited bandwidth. It carries chunks of bytes at a fixed rate, first come, first
 * served.
 */
export class BandwidthLimitedLink {
  /** The total number of bytes passed to `carry`. */
  carriedBytes = 0;
  readonly #world: World;
  readonly #bitsPerSecond: number;
  #freeAtMs = 0;

  constructor(world: World, bitsPerSecond: number) {
    this.#world = world;
    this.#bitsPerSecond = bitsPerSecond;
  }

  /** Returns the time that `sizeBytes` bytes take on an otherwise idle link. */
  durationMsOf(sizeBytes: number): number {
    return 8_000 * sizeBytes / this.#bitsPerSecond;
  }

  /** Queues `sizeBytes` bytes, and calls `onPassed` once they have crossed the link. */
  carry(sizeBytes: number, onPassed: () => void): void {
    const { nowMs, queue } = this.#world;
    this.carriedBytes += sizeBytes;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + this.durationMsOf(sizeBytes);
    queue.after(this.#freeAtMs - nowMs, onPassed);
  }
}
