// I23: The order of the log and of revisions follows real time. An operation that ended before
// another began comes first, whichever keys the two concern.
//
// I24, I25: A linearizable read returns a revision at least as high as any that a client had seen
// before the read began. I25 is this rule for a read that a leader serves under its lease.
//
// `check_history.ts` runs this check. It needs only the responses and watch events, not the log.
//
// A violation:
// 1. A is deposed without knowing it, and its successor acknowledges a write at revision 8.
// 2. A client then reads at A.
// 3. A responds with revision 7.
//
// Exceptions:
// - A read that is not linearizable may return any revision.
// - An atomic write whose check fails creates no revision, and an etcd transaction need not create
//   one. Both may return a revision equal to the highest one that was seen.

import { describeOperation } from "./describe.ts";
import { type Finding, HISTORY_RULES } from "./finding.ts";
import { type KvOperation, revisionOf } from "./kv_operation.ts";
import type { Moment } from "./operation.ts";

/** A revision that a client saw outside of a response, such as in a watch event. */
interface RevisionSeenOutsideResponse {
  /** The moment at which the client saw the revision. */
  readonly at: Moment;
  readonly revision: number;
}

/** The highest log index or revision that any client has seen so far. */
interface HighestSeenIndexOrRevision {
  readonly value: number;
  /** The operation whose response contained the value, or null if the value came from elsewhere. */
  readonly by: KvOperation | null;
}

/**
 * Finds operations whose log index or revision contradicts real time: it is too low, given what any
 * client had already seen when the operation began.
 */
export function checkRealTime(
  history: readonly KvOperation[],
  observations: readonly RevisionSeenOutsideResponse[] = [],
): Finding[] {
  const findings: Finding[] = [];
  let index: HighestSeenIndexOrRevision = { value: 0, by: null };
  let revision: HighestSeenIndexOrRevision = { value: 0, by: null };
  const floors = new Map<
    number,
    { readonly index: HighestSeenIndexOrRevision; readonly revision: HighestSeenIndexOrRevision }
  >();
  for (
    const { operation, observation, isEnd } of buildSortedRealTimeEvents(history, observations)
  ) {
    if (operation === null) {
      if (observation > revision.value) revision = { value: observation, by: null };
    } else if (!isEnd) {
      floors.set(operation.id, { index, revision });
    } else if (operation.outcome.kind === "answered") {
      const floor = floors.get(operation.id)!;
      findings.push(
        ...checkIndexFollowsRealTime(operation, floor.index),
        ...checkRevisionFollowsRealTime(operation, floor.revision),
      );
      const { answer } = operation.outcome;
      if (answer.kind === "applied" && answer.index > index.value) {
        index = { value: answer.index, by: operation };
      }
      const seen = revisionOf(answer) ?? 0;
      if (seen > revision.value) revision = { value: seen, by: operation };
    }
  }
  return findings;
}

function checkIndexFollowsRealTime(
  operation: KvOperation,
  floor: HighestSeenIndexOrRevision,
): Finding[] {
  const { outcome } = operation;
  if (outcome.kind !== "answered" || outcome.answer.kind !== "applied") return [];
  if (outcome.answer.index > floor.value) return [];
  return [realTimeOrderFinding(HISTORY_RULES.serializable, operation, {
    floor,
    what: `stands at ${outcome.answer.index} in the log, not behind ${floor.value}`,
  })];
}

function checkRevisionFollowsRealTime(
  operation: KvOperation,
  floor: HighestSeenIndexOrRevision,
): Finding[] {
  const { outcome, request } = operation;
  if (outcome.kind !== "answered") return [];
  const { answer } = outcome;
  const revision = revisionOf(answer);
  if (revision === null) return [];
  if (answer.kind === "read") {
    const isFree = request.kind === "read" && !request.isLinearizable;
    if (isFree || revision >= floor.value) return [];
    const what = `reads at revision ${revision}, though ${floor.value} had been seen before`;
    const rule = answer.proof === "lease" ? HISTORY_RULES.freshByLease : HISTORY_RULES.fresh;
    return [realTimeOrderFinding(rule, operation, { floor, what })];
  }
  // A failed atomic write creates no revision, and an etcd transaction need not create one.
  const isNew = answer.result.kind === "committed" && request.kind !== "etcd_txn" &&
    (answer.result.succeeded || request.kind !== "atomic_write");
  if (isNew ? revision > floor.value : revision >= floor.value) return [];
  const what = `took revision ${revision}, though ${floor.value} had been seen before`;
  return [realTimeOrderFinding(HISTORY_RULES.serializable, operation, { floor, what })];
}

function realTimeOrderFinding(
  rule: string,
  operation: KvOperation,
  { floor, what }: { readonly floor: HighestSeenIndexOrRevision; readonly what: string },
): Finding {
  const by = floor.by === null ? [] : [floor.by];
  return {
    rule,
    evidence: [
      `An operation ${what}:`,
      ...by.map((each) => `  ended before: ${describeOperation(each)}`),
      `  began after:  ${describeOperation(operation)}`,
    ].join("\n"),
    operations: [...by.map(({ id }) => id), operation.id],
  };
}

interface RealTimeEvent {
  readonly order: number;
  readonly operation: KvOperation | null;
  readonly observation: number;
  readonly isEnd: boolean;
}

function buildSortedRealTimeEvents(
  history: readonly KvOperation[],
  observations: readonly RevisionSeenOutsideResponse[],
): RealTimeEvent[] {
  const moments: RealTimeEvent[] = observations.map(({ at, revision }) => {
    return { order: at.order, operation: null, observation: revision, isEnd: false };
  });
  for (const operation of history) {
    const { invoked, ended } = operation;
    moments.push({ order: invoked.order, operation, observation: 0, isEnd: false });
    if (ended !== null) {
      moments.push({ order: ended.order, operation, observation: 0, isEnd: true });
    }
  }
  return moments.sort((a, b) => a.order - b.order);
}
