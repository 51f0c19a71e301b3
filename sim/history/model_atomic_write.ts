// Computes what the mutations of a Deno KV atomic write do to their keys. `model_store.ts`, the
// simple second implementation that the real store is compared with, calls `computeMutationEffects`
// once the write's checks have passed, and commits the result.
//
// Only the limits and the encoding of numbers are shared with the real store.

import { LIMITS } from "@raftkv/core";
import {
  type ArithmeticMutation,
  decodeNumeric,
  type EncodedValue,
  encodeNumeric,
  type Key,
  type KeyMutation,
  type Numeric,
  type RefusalReason,
} from "@raftkv/core/kv";
import { type StateBeforeTransaction, totalKeyBytes } from "./model_draft.ts";

/** The value that a key has after an atomic write. */
interface WrittenValue extends EncodedValue {
  /** The date at which the key expires, in milliseconds since 1970; 0 if it never expires. */
  readonly expireAtMs: number;
}

/**
 * Returns the final value of each key that the mutations change, with null for a deleted key.
 * Returns the reason instead if the write must be refused. The store itself is not changed.
 */
export function computeMutationEffects(
  mutations: readonly KeyMutation[],
  { records, revision }: StateBeforeTransaction,
): ReadonlyMap<Key, WrittenValue | null> | RefusalReason {
  const effect = new Map<Key, WrittenValue | null>();
  // A versionstamp has ten bytes: the revision of the write in eight, and then two zeros.
  const versionstamp = (BigInt(revision + 1) << 16n).toString(16).padStart(20, "0");
  const swept: Key[] = [];
  for (const mutation of mutations) {
    const { key } = mutation;
    switch (mutation.kind) {
      case "set":
      case "set_versionstamped": {
        // `set_versionstamped` appends the versionstamp to the key, in single quotes.
        const suffix = mutation.kind === "set" ? "" : `'${versionstamp}'`;
        effect.set(key + suffix as Key, { ...mutation.value, expireAtMs: mutation.expireAtMs });
        break;
      }
      case "delete":
        effect.set(key, null);
        break;
      case "delete_prefix": {
        const stored = [...records.keys()].filter((each) => each.startsWith(key)).sort();
        swept.push(...stored);
        if (swept.length > LIMITS.commitRangeKeysMax) return "range_too_large";
        if (totalKeyBytes(swept) > LIMITS.commitRangeKeyBytesMax) return "range_too_large";
        // A key that only this write has set was never stored, so it needs no deletion.
        for (const [each, value] of effect) {
          if (value !== null && each.startsWith(key)) effect.delete(each);
        }
        for (const each of stored) effect.set(each, null);
        break;
      }
      default: {
        const result = computeArithmeticMutation(
          mutation,
          (effect.has(key) ? effect : records).get(key) ?? null,
        );
        if (typeof result === "string") return result;
        effect.set(key, { ...encodeNumeric(result), expireAtMs: 0 });
      }
    }
  }
  return effect;
}

const U64_MODULUS = 1n << 64n;

/**
 * Returns the result of `sum`, `min` or `max` on a stored value, or the reason for refusal.
 *
 * - A missing key takes the operand as it is.
 * - A `KvU64` allows all three. Its sum wraps around, and it has no bounds.
 * - A number or a bigint allows only `sum`, with an operand and bounds of its own type.
 * - A bigint may also be added to a `KvU64`, if it fits one and has neither bounds nor clamping.
 */
function computeArithmeticMutation(
  mutation: ArithmeticMutation,
  stored: EncodedValue | null,
): Numeric | RefusalReason {
  const { kind, clamps } = mutation;
  const operand = decodeNumeric(mutation.operand);
  if (operand === null) return "not_an_integer";
  const bounds = [mutation.min, mutation.max].filter((bound) => bound !== null);
  const isWellTyped = operand.type === "KvU64" ||
    (kind === "sum" && bounds.every((bound) => decodeNumeric(bound)?.type === operand.type));
  if (!isWellTyped) return "not_an_integer";
  if (stored === null) return operand;
  const before = decodeNumeric(stored);
  if (before?.type === "KvU64" && operand.type !== "Number") {
    const [a, b] = [before.value, operand.value];
    const isPlain = bounds.length === 0 && !clamps && b >= 0n && b < U64_MODULUS;
    if (operand.type === "BigInt" && !isPlain) return "not_an_integer";
    const [min, max] = a < b ? [a, b] : [b, a];
    return { type: "KvU64", value: { sum: (a + b) % U64_MODULUS, min, max }[kind] };
  }
  if (before?.type === "Number" && operand.type === "Number") {
    return clampOrRefuseSum({ type: "Number", value: before.value + operand.value }, mutation);
  }
  if (before?.type === "BigInt" && operand.type === "BigInt") {
    return clampOrRefuseSum({ type: "BigInt", value: before.value + operand.value }, mutation);
  }
  return "not_an_integer";
}

/** Applies a mutation's bounds to a sum. A sum outside them is either clamped or refused. */
function clampOrRefuseSum(
  sum: Numeric,
  { min, max, clamps }: ArithmeticMutation,
): Numeric | RefusalReason {
  const [least, most] = [min && decodeNumeric(min), max && decodeNumeric(max)];
  let result = sum;
  if (least !== null && result.value < least.value) result = least;
  if (most !== null && result.value > most.value) result = most;
  return clamps || result === sum ? result : "out_of_range";
}
