// One direction of a link with limited bandwidth. Its connections take turns.

import type { World } from "./world.ts";

/** Most bytes of one turn. It is a record of TLS, of which a node sees nothing before its end. */
export const TURN_BYTES_MAX = 16_384;

/** Carries bytes at a fixed rate, in the order of their arrival. */
export class Bottleneck {
  /** All bytes that it was given. */
  carriedBytes = 0;
  readonly #world: World;
  readonly #bitsPerSecond: number;
  #freeAtMs = 0;

  constructor(world: World, bitsPerSecond: number) {
    this.#world = world;
    this.#bitsPerSecond = bitsPerSecond;
  }

  /** Returns the time that so many bytes take if they have the link to themselves. */
  durationMsOf(sizeBytes: number): number {
    return 8_000 * sizeBytes / this.#bitsPerSecond;
  }

  /** Calls `onPassed` once so many bytes have passed. */
  carry(sizeBytes: number, onPassed: () => void): void {
    const { nowMs, queue } = this.#world;
    this.carriedBytes += sizeBytes;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + this.durationMsOf(sizeBytes);
    queue.after(this.#freeAtMs - nowMs, onPassed);
  }
}
