// Seeded random numbers for the simulator. Each part of a run, such as the network or one disk, has
// its own `Prng`.

import { pcg32, type Random } from "@raftkv/core";
import { randomExponentialMs, randomLogUniform } from "@raftkv/sim";

/**
 * The random generator of one part of a run, such as the network or one disk. The parts do not
 * share a generator, so leaving one part out changes the random numbers of the others as little as
 * possible.
 */
export class Prng {
  /** Returns a number in [0, 1). */
  readonly random: Random;

  /** Seeds the generator with the seed of the run and the name of the part. */
  constructor(seed: number, part: string) {
    let mixed = BigInt(seed);
    for (const letter of part) {
      mixed = BigInt.asUintN(64, (mixed ^ BigInt(letter.charCodeAt(0))) * FNV_PRIME);
    }
    this.random = pcg32(mixed);
  }

  /** Returns true with this probability. */
  chance(probability: number): boolean {
    return this.random() < probability;
  }

  /** Returns a number from `least` up to `most`. */
  between(least: number, most: number): number {
    return least + this.random() * (most - least);
  }

  /** Returns a number from `least` up to `most`, with each order of magnitude equally likely. */
  logUniform(least: number, most: number): number {
    return randomLogUniform(this.random, { least, most });
  }

  /** Returns an exponentially distributed delay with the mean `meanMs`. */
  waitMs(meanMs: number): number {
    return randomExponentialMs(this.random, meanMs);
  }

  /** Returns one of the items; undefined if there is none. */
  pick<T>(items: readonly T[]): T | undefined {
    return items[Math.floor(this.random() * items.length)];
  }

  /** Returns the items in a random order. */
  shuffled<T>(items: Iterable<T>): T[] {
    return Array.from(items, (item) => ({ item, place: this.random() }))
      .sort((a, b) => a.place - b.place).map(({ item }) => item);
  }

  /** Returns random bytes. */
  bytes(count: number): Uint8Array<ArrayBuffer> {
    const bytes = new Uint8Array(count);
    for (let at = 0; at < count; at++) bytes[at] = this.random() * 256;
    return bytes;
  }
}

const FNV_PRIME = 0x100000001b3n;
