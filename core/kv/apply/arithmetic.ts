// Sum, minimum and maximum by the rules of Deno KV. The error messages are those that programs know
// from Deno KV.

import type { ArithmeticMutation } from "../commands/atomic_write.ts";
import { decodeNumeric, type EncodedValue, type Numeric } from "../records/deno_value.ts";

/** Why the store refuses an atomic write of Deno KV, which then changes nothing. */
export interface MutationFault {
  /** The reason code with which the command is refused. */
  readonly reason: "not_an_integer" | "out_of_range" | "range_too_large";
  /** A human-readable explanation in one sentence. */
  readonly message: string;
}

/**
 * Applies a `sum`, `min` or `max` mutation to a key's stored value, and returns the new number or
 * the failure. `stored` is undefined for a missing key.
 */
export function applyArithmetic(
  mutation: ArithmeticMutation,
  stored: EncodedValue | undefined,
): Numeric | MutationFault {
  const { kind, clamps } = mutation;
  const operand = decodeNumeric(mutation.operand);
  const before = stored && decodeNumeric(stored);
  if (operand?.type === "KvU64") {
    if (before === undefined) return operand;
    return before?.type === "KvU64"
      ? { type: "KvU64", value: U64_OPERATIONS[kind](before.value, operand.value) }
      : typeMismatchFault(
        `Failed to perform '${kind}' mutation on a non-U64 value in the database`,
      );
  }
  if (kind !== "sum") {
    return typeMismatchFault(`Failed to perform '${kind}' mutation on a non-U64 operand`);
  }
  const [min, max] = [mutation.min, mutation.max].map((bound) =>
    bound === null ? undefined : decodeNumeric(bound)
  );
  if (operand === null || min === null || max === null) {
    return typeMismatchFault("Some of the parameters are not valid V8 values");
  }
  if ([min, max].some((bound) => bound !== undefined && bound.type !== operand.type)) {
    return typeMismatchFault("Min/max parameters have different types than the operand");
  }
  if (before === undefined) return operand;
  if (before === null) return typeMismatchFault("unsupported value type");
  const isBounded = min !== undefined || max !== undefined || clamps;
  const sum = addIfTypesCompatible(before, operand);
  if (sum === null || (sum.type === "KvU64" && isBounded)) {
    return typeMismatchFault(`Cannot sum ${before.type} with ${operand.type}`);
  }
  const raised = min !== undefined && sum.value < min.value ? min : sum;
  const result = max !== undefined && raised.value > max.value ? max : raised;
  return result === sum || clamps ? result : {
    reason: "out_of_range",
    message: "The result of a Sum operation would exceed its range limit",
  };
}

/**
 * Adds two numbers of the same type, or a bigint in the range of a `KvU64` to a stored `KvU64`.
 * Returns null otherwise. `a` is the stored number, and `b` the operand, which is not a `KvU64`.
 */
function addIfTypesCompatible(a: Numeric, b: Numeric): Numeric | null {
  if (a.type === "Number") {
    return b.type === "Number" ? { type: "Number", value: a.value + b.value } : null;
  }
  if (b.type === "Number") return null;
  if (a.type === "BigInt") return { type: "BigInt", value: a.value + b.value };
  return b.value >> 64n === 0n
    ? { type: "KvU64", value: U64_OPERATIONS.sum(a.value, b.value) }
    : null;
}

function typeMismatchFault(message: string): MutationFault {
  return { reason: "not_an_integer", message };
}

const U64_OPERATIONS: Readonly<
  Record<ArithmeticMutation["kind"], (a: bigint, b: bigint) => bigint>
> = {
  sum: (a, b) => BigInt.asUintN(64, a + b),
  min: (a, b) => a < b ? a : b,
  max: (a, b) => a > b ? a : b,
};
