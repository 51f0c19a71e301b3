// The unsigned 64-bit integers of counters.

/** An unsigned 64-bit integer: the value that `sum`, `min` and `max` change. */
export interface KvU64 {
  /** The integer, from 0 to 2^64 - 1. */
  readonly value: bigint;
}

const TO_STRING_TAG = "Deno.KvU64";

const KvU64Polyfill = class KvU64 {
  readonly value: bigint;

  static [Symbol.hasInstance](value: unknown): boolean {
    return this === KvU64
      ? isKvU64(value)
      : Function.prototype[Symbol.hasInstance].call(this, value);
  }

  constructor(value: bigint) {
    if (typeof value !== "bigint") {
      throw new TypeError(`Value must be a bigint: received ${typeof value}`);
    }
    if (value < 0n) throw new RangeError(`Value must be a positive bigint: received ${value}`);
    if (value >= 2n ** 64n) throw new RangeError("Value must fit in a 64-bit unsigned integer");
    this.value = value;
    Object.freeze(this);
  }

  get [Symbol.toStringTag](): string {
    return TO_STRING_TAG;
  }

  valueOf(): bigint {
    return this.value;
  }

  toString(): string {
    return `${this.value}`;
  }

  [Symbol.for("Deno.customInspect")](): string {
    return `[${TO_STRING_TAG}: ${this.value}n]`;
  }
};

/** Creates a {@linkcode KvU64}. It is `Deno.KvU64` itself where the runtime has that class. */
export const KvU64: new (value: bigint) => KvU64 =
  (globalThis as { Deno?: { KvU64?: new (value: bigint) => KvU64 } }).Deno?.KvU64 ?? KvU64Polyfill;

/** Whether a value is a {@linkcode KvU64}, also one of another copy of this module. */
export function isKvU64(value: unknown): value is KvU64 {
  return Object(value)[Symbol.toStringTag] === TO_STRING_TAG;
}
