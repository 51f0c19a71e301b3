// The real store must behave like the model store, a simple second implementation in
// `model_store.ts`. `check_history.ts` replays the log on the model store, entry by entry:
//
// - Each entry must give the same result in both stores. The kind of difference decides which
//   invariant is reported: I22, I23, I26, I28, I30, I43 or I52.
// - Each entry must give the same audit record (I51).
// - Each read must have returned the records that the model store has at its revision (I24).
//
// A violation:
// 1. A transaction compares a key's version with 2, and the key has version 3.
// 2. The real store runs the transaction's writes anyway.
// 3. The model store reports that the comparison fails.
//
// Exceptions:
// - The replay stops at the first difference, since the two stores may differ from then on.

import type { CommandResult } from "@raftkv/core/kv";
import type { EntryRevisions } from "./causality.ts";
import { describeOperation, describeRequest, describeResult } from "./describe.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import type { JournalEntry } from "./journal.ts";
import { isRepeated, isSame, type KvOperation } from "./kv_operation.ts";
import { ModelStore } from "./model_store.ts";

/**
 * The result of applying the cluster's log to the model store, and comparing each entry's result.
 */
interface ReplayResult {
  /** The model store after the replay, which stops at the first difference. */
  readonly store: ModelStore;
  /** The model store's revisions after each entry before the first difference. */
  readonly places: readonly EntryRevisions[];
  /** The first difference, if there is one. Later entries are not compared. */
  readonly findings: readonly Finding[];
}

/** Applies the journal to a new model store, until a result or an audit record differs. */
export function replayAndCompareWithModel(journal: readonly JournalEntry[]): ReplayResult {
  const store = new ModelStore();
  const places: EntryRevisions[] = [];
  let index = 0;
  for (const entry of journal) {
    if (entry.index <= index) {
      return { store, places, findings: [outOfOrderFinding(entry, index)] };
    }
    index = entry.index;
    const expected = store.apply(entry);
    if (!isSame(expected, entry.result)) {
      const expired = store.expiries.some((expiry) => expiry.index === entry.index);
      return { store, places, findings: [resultMismatchFinding(entry, { expected, expired })] };
    }
    if (entry.audit !== undefined && !isSame(store.audit, entry.audit)) {
      return { store, places, findings: [wrongAuditFinding(entry, store)] };
    }
    const { revision, compactRevision } = store;
    places.push({ entry, revision, compactRevision });
  }
  return { store, places, findings: [] };
}

/** Finds reads whose records differ from those of the model store at the same revision. */
export function checkReads(history: readonly KvOperation[], store: ModelStore): Finding[] {
  const findings: Finding[] = [];
  for (const operation of history) {
    const { request, outcome } = operation;
    if (request.kind !== "read" || outcome.kind !== "answered") continue;
    if (outcome.answer.kind !== "read") continue;
    const { revision, records } = outcome.answer;
    const asked = request.revision ?? revision;
    const isKnown = revision <= store.revision && asked <= revision;
    const expected = isKnown ? store.range(request, asked).slice(0, request.limit) : null;
    if (expected !== null && isSame(expected, records)) continue;
    const answer = { kind: "read", revision, records: expected ?? [] } as const;
    const right = { ...operation, outcome: { kind: "answered", answer } as const };
    findings.push({
      rule: isKnown ? HISTORY_RULES.fresh : HISTORY_RULES.phantom,
      evidence: [
        `A read differs from what stood at revision ${asked}:`,
        `  answered: ${describeOperation(operation)}`,
        isKnown
          ? `  expected: ${describeOperation(right)}`
          : `  the store has only come to revision ${store.revision}`,
      ].join("\n"),
      operations: [operation.id],
    });
  }
  return findings;
}

/** The result that the model gives for an entry. */
interface ExpectedEntryResult {
  readonly expected: CommandResult;
  /** Whether a lease expired in the model store at this entry, before the command ran. */
  readonly expired: boolean;
}

function resultMismatchFinding(entry: JournalEntry, expectation: ExpectedEntryResult): Finding {
  const { expected } = expectation;
  const { index, command, result, operation } = entry;
  return {
    rule: ruleBrokenByMismatch(entry, expectation),
    evidence: [
      `The log, carried out in its order, gives another answer at ${index}:`,
      `  request:  ${describeRequest(command)}`,
      `  answered: ${describeResult(result)}`,
      `  expected: ${describeResult(expected)}`,
    ].join("\n"),
    operations: operation === null ? [] : [operation],
  };
}

function ruleBrokenByMismatch(
  { command, result }: JournalEntry,
  { expected, expired }: ExpectedEntryResult,
): string {
  if (command.kind === "auth" && result.kind !== expected.kind) return HISTORY_RULES.access;
  if ([result, expected].some(isDenied)) return HISTORY_RULES.access;
  if (isRepeated(result) !== isRepeated(expected)) return HISTORY_RULES.exactlyOnce;
  const isForgotten = expected.kind === "refused" && expected.reason === "session_expired";
  if (isForgotten) return HISTORY_RULES.exactlyOnce;
  const isOfLease = expired || command.kind.startsWith("lease_") ||
    [result, expected].some((each) => each.kind === "refused" && each.reason.startsWith("lease_"));
  if (command.kind === "set_time" && !expired) return HISTORY_RULES.deadline;
  if (isOfLease) return HISTORY_RULES.lease;
  if (result.kind === "committed" && expected.kind === "committed") {
    if (result.revision !== expected.revision) return HISTORY_RULES.revision;
    const isLarge = command.kind === "commit" &&
      command.operations.length + (command.compares?.length ?? 0) > 1;
    if (isLarge) return HISTORY_RULES.atomic;
  }
  return HISTORY_RULES.serializable;
}

function isDenied(result: CommandResult): boolean {
  return result.kind === "refused" &&
    (result.reason === "unauthenticated" || result.reason === "permission_denied");
}

function wrongAuditFinding(
  { index, command, audit, operation }: JournalEntry,
  store: ModelStore,
): Finding {
  // If the keys differ, the audit may have correctly recorded a wrong change. That is reported as
  // I23 instead of I51.
  const keysOf = (record: typeof audit) => Object.values(record?.changed ?? {}).flat().sort();
  const isOtherChange = audit && store.audit && !isSame(keysOf(audit), keysOf(store.audit));
  return {
    rule: isOtherChange ? HISTORY_RULES.serializable : HISTORY_RULES.audit,
    evidence: [
      `The audit has another record of ${index}: ${describeRequest(command)}`,
      `  recorded: ${JSON.stringify(audit)}`,
      `  expected: ${JSON.stringify(store.audit)}`,
    ].join("\n"),
    operations: operation === null ? [] : [operation],
  };
}

function outOfOrderFinding({ index, operation, command }: JournalEntry, before: number): Finding {
  return {
    rule: HISTORY_RULES.serializable,
    evidence: `Two commands stand at the same place of the log, or in disorder: ${index} after ` +
      `${before}: ${describeRequest(command)}`,
    operations: operation === null ? [] : [operation],
  };
}
