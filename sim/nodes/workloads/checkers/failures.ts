// Tells apart the two ways in which a step of a workload can fail. A request may fail, which is
// often expected under faults. Or a response may violate an invariant, which is always a bug.
//
// Workloads and checkers report violations through `check`. The code that runs the workloads uses
// `isExpectedFailure` to decide whether a failed request is acceptable.

import { KvError } from "@raftkv/client";
import { Failure } from "../../clients/store_client.ts";
import { INVARIANT_NAMES, type InvariantKey } from "../../rules.ts";

/** The error for a response that violates an invariant. */
export class BrokenRule extends Error {
  readonly rule: InvariantKey;

  constructor(rule: InvariantKey, evidence: string) {
    super(evidence);
    this.name = INVARIANT_NAMES[rule];
    this.rule = rule;
  }
}

type Assertion = (holds: boolean, evidence: string) => void;

/**
 * One assertion for each rule. `check.watch(holds, evidence)`, for example, throws a
 * {@linkcode BrokenRule} for the rule `watch` unless `holds` is true.
 */
export const check = Object.fromEntries(
  (Object.keys(INVARIANT_NAMES) as InvariantKey[]).map((
    rule,
  ): [InvariantKey, Assertion] => [rule, (holds, evidence) => {
    if (!holds) throw new BrokenRule(rule, evidence);
  }]),
) as Readonly<Record<InvariantKey, Assertion>>;

/**
 * The error codes of an unavailable cluster, which faults and an operator's procedures can cause
 * with any state machine.
 */
export const UNAVAILABLE_ERROR_CODES: ReadonlySet<string> = new Set([
  "no_response",
  "no_leader",
  "timeout",
  "leadership_lost",
  "stopping",
  "overloaded",
]);

const EXPECTED_ERROR_CODES: ReadonlySet<string> = new Set([
  ...UNAVAILABLE_ERROR_CODES,
  "session_expired",
  "lease_not_found",
  "compacted",
  "revision_not_reached",
  "request_timeout",
  "precondition_failed",
]);

/** Whether an error is an ordinary failed request, as opposed to a violated invariant or a bug. */
export function isRequestFailure(error: unknown): error is KvError | Failure {
  return error instanceof KvError || error instanceof Failure;
}

/** Whether a correct program must expect this failure under faults, contention and compaction. */
export function isExpectedFailure(error: unknown): boolean {
  if (!isRequestFailure(error)) return false;
  // This is how the client reports an administrative request whose response was lost.
  const isLost = error.code === "unrecognized" && error.outcome === "unknown";
  return isLost || EXPECTED_ERROR_CODES.has(error.code);
}

/** Whether a failed write certainly had no effect. */
export function isNotApplied(error: unknown): boolean {
  return isRequestFailure(error) && error.outcome === "not_applied";
}

/**
 * Waits for all concurrent parts of a step, so that none outlives the step. If several parts fail,
 * it throws the most serious error: first one that is not a failed request, then an unexpected
 * failure, then an expected one.
 */
export async function awaitAllAndThrowWorst(parts: readonly Promise<unknown>[]): Promise<void> {
  const errors = (await Promise.allSettled(parts))
    .flatMap((part) => part.status === "rejected" ? [part.reason] : []);
  if (errors.length === 0) return;
  throw errors.find((error) => !isRequestFailure(error)) ??
    errors.find((error) => !isExpectedFailure(error)) ??
    errors[0];
}
