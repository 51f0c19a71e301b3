// Fills a store with keys of one kind, and overwrites them.

import { type Kv, put } from "@raftkv/client";

/** A kind of key. */
export interface KeyKind {
  readonly value: string;
  readonly lifetime: { readonly ttl?: number };
  /** The number of keys in one write at full speed. */
  readonly keysPerWrite: number;
}

/** Documents of 2.5 KB. */
export const DOCUMENTS: KeyKind = { value: "d".repeat(2_500), lifetime: {}, keysPerWrite: 16 };

/** Sessions of 200 bytes with an expiry. */
export const SESSIONS: KeyKind = {
  value: "s".repeat(200),
  lifetime: { ttl: 3_600 },
  keysPerWrite: 64,
};

/** Values of 16 bytes. */
export const SMALL: KeyKind = { value: "v".repeat(14), lifetime: {}, keysPerWrite: 128 };

/** The share of its quota that a nearly full store has in current keys. */
const FULL_PART = 0.9;
const WRITERS = 16;

/** The keys of a nearly full store. */
export class Keys {
  /** The number of keys that the store has taken, including overwrites. */
  written = 0;
  #count = 0;
  readonly #kv: Kv;
  readonly #kind: KeyKind;

  private constructor(kv: Kv, kind: KeyKind) {
    this.#kv = kv;
    this.#kind = kind;
  }

  /** Adds keys until they take 90% of the quota. */
  static async fill(kv: Kv, kind: KeyKind): Promise<Keys> {
    const keys = new Keys(kv, kind);
    const keysPerWrite = Math.max(50, kind.keysPerWrite);
    for (let wanted = 1_000; keys.#count < wanted;) {
      await Promise.all(Array.from({ length: 8 }, async () => {
        while (keys.#count < wanted) {
          await keys.#write(Array.from({ length: keysPerWrite }, () => keys.#count++));
        }
      }));
      const { usedBytes, historyBytes, quotaBytes } = (await kv.status()).memory!;
      wanted = keys.#count * FULL_PART * quotaBytes! / (usedBytes - historyBytes);
    }
    return keys;
  }

  get count(): number {
    return this.#count;
  }

  /** Overwrites random keys as fast as the store takes them. Rejects if a write fails. */
  async overwriteWhile(goesOn: () => boolean): Promise<void> {
    await Promise.all(Array.from({ length: WRITERS }, async () => {
      while (goesOn()) await this.#overwrite(this.#kind.keysPerWrite);
    }));
  }

  #overwrite(length: number): Promise<void> {
    const numbers = Array.from({ length }, () => Math.floor(Math.random() * this.#count));
    return this.#write([...new Set(numbers)]);
  }

  async #write(numbers: readonly number[]): Promise<void> {
    const { value, lifetime } = this.#kind;
    const puts = numbers.map((each) => put(keyOf(each), value, lifetime));
    await this.#kv.txn().then(...puts).commit({ timeoutMs: 60_000 });
    this.written += numbers.length;
  }
}

/** Returns a key of 16 bytes. Consecutive numbers are scattered over the store. */
function keyOf(number: number): string {
  return `k/${[...`${number}`.padStart(14, "0")].reverse().join("")}`;
}
