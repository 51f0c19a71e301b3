// Chooses the branches of a transaction by etcd's rules: all comparisons, nested ones too, are
// evaluated before the first operation runs.

import { compareBytes, relationHolds } from "../apply/compare.ts";
import type { NestedResult, OperationResult, RangeResult } from "../commands/operation_result.ts";
import type { KvRecord } from "../records/record.ts";
import { etcdLeaseIdOf } from "./lease_id.ts";
import { WORK_UNIT_BYTES } from "./limits.ts";
import { type EtcdReader, pagesOf, type Steps } from "./pages.ts";
import { readEtcdRange, unreadableReason } from "./range.ts";
import type { EtcdCompare, EtcdOperation, EtcdRange, EtcdTxn, NestedEtcdTxn } from "./txn.ts";

/** An operation of an etcd transaction other than a nested transaction. */
export type NonNestedOperation = Exclude<EtcdOperation, NestedEtcdTxn>;

/**
 * The outcome of evaluating an etcd transaction's comparisons, including nested ones: the
 * operations to run.
 */
interface ChosenBranches {
  /** The operations of all chosen branches, flattened in the order of execution. */
  readonly operations: readonly NonNestedOperation[];
  /** Builds the transaction's nested result from the results of `operations`. */
  readonly resultOf: (results: readonly OperationResult[]) => NestedResult;
}

/**
 * A chosen branch of a transaction. Each part is a nested branch, or the index of an operation in
 * the flattened list.
 */
interface ChosenBranchTree {
  readonly succeeded: boolean;
  readonly parts: readonly (ChosenBranchTree | number)[];
}

/** Evaluates the comparisons of a transaction, and of the nested ones that they lead to. */
export function* chooseBranches(reader: EtcdReader, txn: EtcdTxn): Steps<ChosenBranches> {
  const operations: NonNestedOperation[] = [];
  const branch = yield* chooseBranch(reader, txn, operations);
  return { operations, resultOf: (results) => buildBranchResult(branch, results) };
}

/**
 * Executes a read-only etcd transaction, in steps.
 *
 * @param readRange The function that reads each range of the transaction.
 */
export function* readEtcdBranches(
  reader: EtcdReader,
  txn: EtcdTxn,
  readRange: (reader: EtcdReader, range: EtcdRange) => Steps<RangeResult> = readEtcdRange,
): Steps<NestedResult | "compacted" | "future_revision"> {
  const chosen = yield* chooseBranches(reader, txn);
  const results: OperationResult[] = [];
  for (const range of chosen.operations.filter((operation) => operation.kind === "range")) {
    const reason = unreadableReason(reader, range.revision);
    if (reason !== null) return reason;
    results.push(yield* readRange(reader, range));
  }
  return chosen.resultOf(results);
}

function* chooseBranch(
  reader: EtcdReader,
  txn: EtcdTxn,
  chosen: NonNestedOperation[],
): Steps<ChosenBranchTree> {
  let succeeded = true;
  for (const compare of txn.compares) succeeded &&= yield* evaluateEtcdCompare(reader, compare);
  const parts: (ChosenBranchTree | number)[] = [];
  for (const operation of succeeded ? txn.operations : txn.otherwise) {
    if (operation.kind === "commit") parts.push(yield* chooseBranch(reader, operation, chosen));
    else parts.push(chosen.push(operation) - 1);
  }
  return { succeeded, parts };
}

function buildBranchResult(
  { succeeded, parts }: ChosenBranchTree,
  all: readonly OperationResult[],
): NestedResult {
  const results = parts.map((part) =>
    typeof part === "number" ? all[part]! : buildBranchResult(part, all)
  );
  return { kind: "commit", succeeded, results };
}

function* evaluateEtcdCompare(reader: EtcdReader, compare: EtcdCompare): Steps<boolean> {
  const { start, end } = compare;
  const keysOnly = compare.target !== "value";
  let isEmpty = true;
  for (const { records, work } of pagesOf(reader, { start, end, keysOnly, limit: Infinity })) {
    yield work;
    for (const record of records) {
      if (!keysOnly) yield Math.min(record.value.length, compare.operand.length) / WORK_UNIT_BYTES;
      if (!compareHoldsFor(record, compare)) return false;
      isEmpty = false;
    }
  }
  return !isEmpty || (keysOnly && relationHolds(0, compare.relation, compare.operand));
}

function compareHoldsFor(record: KvRecord, compare: EtcdCompare): boolean {
  const { relation } = compare;
  switch (compare.target) {
    case "value":
      return relationHolds(compareBytes(record.value, compare.operand), relation, 0);
    case "version":
      return relationHolds(record.version, relation, compare.operand);
    case "create":
      return relationHolds(record.createRevision, relation, compare.operand);
    case "mod":
      return relationHolds(record.modRevision, relation, compare.operand);
    case "lease":
      return relationHolds(
        etcdLeaseIdOf(record.lease, record.leaseAlias),
        relation,
        compare.operand,
      );
  }
}
