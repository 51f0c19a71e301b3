// Compares the responses that clients received with the cluster's log. `check_history.ts` runs this
// check when it has that log.
//
// I20: An acknowledged command is in the log, with exactly that result.
//
// I21: No command takes effect without a request, or after a response that says it failed.
//
// I22: No command takes effect twice.
//
// A violation:
// 1. A command is committed, and its response is lost.
// 2. The client sends it again in the same session.
// 3. The store applies it again, which breaks I22.
//
// Exceptions:
// - A command may appear in the log several times, and even after a response that says it failed.
//   An entry does not count if the store refused it or recognized it as a retry, because such an
//   entry has no effect.

import { describeOperation, describeRequest, describeResult } from "./describe.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { appliedOf, commandOf, isRepeated, isSame, type KvOperation } from "./kv_operation.ts";

/** Checks I20, I21 and I22 by matching each command in the history with its entries in the log. */
export function checkResponsesAgainstLog(
  history: readonly KvOperation[],
  journal: readonly JournalEntry[],
): Finding[] {
  const byIndex = new Map(journal.map((entry) => [entry.index, entry]));
  const byOperation = Map.groupBy(journal, ({ operation }) => operation);
  const ids = new Set(history.map(({ id }) => id));
  const phantoms = journal.filter(({ operation }) => operation !== null && !ids.has(operation));
  return [
    ...phantoms.map(unrequestedEntryFinding),
    ...history.flatMap((operation) => {
      if (commandOf(operation) === null) return [];
      const entries = byOperation.get(operation.id) ?? [];
      return [
        ...checkAcknowledgedIsInLog(operation, byIndex),
        ...checkFailedHadNoEffect(operation, entries),
        ...checkAppliedAtMostOnce(operation, entries),
      ];
    }),
  ];
}

function unrequestedEntryFinding({ index, command, result }: JournalEntry): Finding {
  return {
    rule: HISTORY_RULES.phantom,
    evidence: `Nobody asked for what stands at ${index} of the log: ${describeRequest(command)} ` +
      `-> ${describeResult(result)}`,
    operations: [],
  };
}

function checkAcknowledgedIsInLog(
  operation: KvOperation,
  byIndex: ReadonlyMap<number, JournalEntry>,
): Finding[] {
  const applied = appliedOf(operation);
  if (applied === null) return [];
  const entry = byIndex.get(applied.index);
  const other = entry?.operation ?? null;
  // A retry that arrives while the original's entry is pending gets no entry of its own. It
  // receives the result of the original's entry, marked as `replayed`.
  const result = isRepeated(applied.result) ? { ...entry?.result, replayed: true } : entry?.result;
  const isThere = other === operation.id && isSame(result, applied.result) &&
    isSame(entry?.command, operation.request);
  if (isThere) return [];
  return [{
    rule: HISTORY_RULES.acknowledged,
    evidence: [
      `The log does not hold what was acknowledged at ${applied.index}:`,
      `  acknowledged: ${describeOperation(operation)}`,
      entry === undefined
        ? "  nothing stands there"
        : `  stands there: ${describeRequest(entry.command)} -> ${describeResult(entry.result)}`,
    ].join("\n"),
    operations: [operation.id, ...other === null ? [] : [other]],
  }];
}

function checkFailedHadNoEffect(
  operation: KvOperation,
  entries: readonly JournalEntry[],
): Finding[] {
  const [entry] = entries.filter(hasEntryTakenEffect);
  if (operation.outcome.kind !== "failed" || entry === undefined) return [];
  return [{
    rule: HISTORY_RULES.phantom,
    evidence: `A request was said to have failed, and stands at ${entry.index} of the log: ` +
      describeOperation(operation),
    operations: [operation.id],
  }];
}

/** Checks that a command takes effect once, although its retries may put it in the log again. */
function checkAppliedAtMostOnce(
  operation: KvOperation,
  entries: readonly JournalEntry[],
): Finding[] {
  const effects = entries.filter(hasEntryTakenEffect);
  if (effects.length <= 1) return [];
  return [{
    rule: HISTORY_RULES.exactlyOnce,
    evidence: [
      `A request took effect ${effects.length} times: ${describeOperation(operation)}`,
      ...effects.map(({ index, result }) => `  at ${index}: ${describeResult(result)}`),
    ].join("\n"),
    operations: [operation.id],
  }];
}

function hasEntryTakenEffect({ result }: JournalEntry): boolean {
  return result.kind !== "refused" && !isRepeated(result);
}
