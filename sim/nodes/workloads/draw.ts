// The source of randomness for the workloads in this folder. It draws numbers, names and values
// from a seed, so that a run can be repeated. Sizes range from one byte to a given limit.

import type { Value } from "@raftkv/client";
import { pcg32, type Random } from "@raftkv/core";

/**
 * Characters that JSON escapes or that take several bytes, for generated texts. Together they take
 * 12 bytes in UTF-8.
 */
const SPECIAL_CHARACTERS = '"\\\né€🦕';

/** A seeded source of random numbers, names and values for the workloads. */
export class RandomDataSource {
  readonly random: Random;
  readonly #isSmall: boolean;

  /** @param options `isSmall`: whether sizes reach only the square root of their limits. */
  constructor(seed: number, { isSmall = false } = {}) {
    this.#isSmall = isSmall;
    this.random = pcg32(seed);
  }

  /**
   * Returns a separate sequence for a concurrent task, so that the task's timing does not change
   * the choices of other tasks.
   */
  fork(): RandomDataSource {
    return new RandomDataSource(this.between(0, 2 ** 32 - 1), { isSmall: this.#isSmall });
  }

  /** Returns an integer from `min` to `max`, both included. */
  between(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1));
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.between(0, items.length - 1)] as T;
  }

  /** Returns one of the items, with a probability proportional to its weight, an integer. */
  weighted<T>(items: readonly (readonly [weight: number, item: T])[]): T {
    return this.pick(items.flatMap(([weight, item]) => Array<T>(weight).fill(item)));
  }

  shuffle<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.flatMap(() => rest.splice(this.between(0, rest.length - 1), 1));
  }

  /** Returns the largest value that `size(max)` can return. */
  limit(max: number): number {
    return this.#isSmall ? Math.floor(Math.sqrt(max)) : max;
  }

  /**
   * Returns a size from 1 to `limit(max)`. Each order of magnitude is equally likely, and 4% of the
   * calls return the limit itself.
   */
  size(max: number): number {
    const limit = this.limit(max);
    return this.chance(0.04) ? limit : Math.floor(limit ** this.random());
  }

  /** Returns twelve random letters. */
  word(): string {
    return String.fromCharCode(...Array.from({ length: 12 }, () => this.between(97, 122)));
  }

  /** Returns a text of exactly this size in UTF-8. */
  text(sizeBytes: number): string {
    const word = this.word();
    const unit = word + word + (this.chance(0.3) ? SPECIAL_CHARACTERS : word);
    const unitBytes = 3 * word.length;
    return unit.repeat(sizeBytes / unitBytes) + "".padEnd(sizeBytes % unitBytes, word);
  }

  /** Returns a text or bytes of at most this size. */
  scalar(bytesMax: number): string | Uint8Array {
    const text = this.text(this.size(bytesMax));
    return this.chance(0.7) ? text : new TextEncoder().encode(text).fill(0xfe, 0, 1);
  }

  /** Returns a text, bytes or a JSON array that takes at most `bytesMax` bytes in the store. */
  value(bytesMax: number): Value {
    const item = { name: this.word(), tags: [this.between(0, 999), true, null] };
    const itemsMax = Math.floor((bytesMax - 1) / (JSON.stringify(item).length + 1));
    if (itemsMax === 0 || this.chance(0.8)) return this.scalar(bytesMax);
    return Array.from({ length: this.size(itemsMax) }, () => ({ ...item, tags: [...item.tags] }));
  }
}
