// I30: Transactions are atomic. Clients move amounts between the keys of a range, as between bank
// accounts, so every read of the whole range must find the same total. `check_history.ts` runs this
// check.
//
// A violation:
// 1. A transaction moves 10 from key A to key B.
// 2. A read sees A after the transaction, and B before it.
// 3. The sum is 10 too low.
//
// Exceptions:
// - A read that reaches its limit is not checked, since it may not cover the whole range.

import { keyFromBytes, type KeyRange, type KvRecord } from "@raftkv/core/kv";
import { describeOperation } from "./describe.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { KvOperation } from "./kv_operation.ts";

/** A range of keys whose values are integers that always have the same sum. */
export interface ConservedTotal extends KeyRange {
  /** The sum that the values of all keys in the range must always have. */
  readonly total: bigint;
}

/** Finds the reads of the whole range whose values do not add up to `total`. */
export function checkReadsSumToTotal(
  history: readonly KvOperation[],
  { start, end, total }: ConservedTotal,
): Finding[] {
  const findings: Finding[] = [];
  for (const operation of history) {
    const { request, outcome } = operation;
    if (request.kind !== "read" || request.start !== start || request.end !== end) continue;
    if (outcome.kind !== "answered" || outcome.answer.kind !== "read") continue;
    const { records } = outcome.answer;
    if (records.length >= request.limit) continue;
    const sum = sumOfBalances(records);
    if (sum === total) continue;
    findings.push({
      rule: HISTORY_RULES.atomic,
      evidence: `A transaction shows by half: the sum of a range is ${sum}, not ${total}: ` +
        describeOperation(operation),
      operations: [operation.id],
    });
  }
  return findings;
}

function sumOfBalances(records: readonly KvRecord[]): bigint {
  return records.reduce((sum, { value }) => sum + BigInt(keyFromBytes(value)), 0n);
}
