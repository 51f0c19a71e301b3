// The two ways in which a step fails: a request fails as faults allow, or a promise is broken.

import { KvError } from "@raftkv/client";
import { Failure } from "../../clients/store_client.ts";
import { type Rule, RULES } from "../../rules.ts";

/** A response that breaks a promise. */
export class BrokenRule extends Error {
  readonly rule: Rule;

  constructor(rule: Rule, evidence: string) {
    super(evidence);
    this.name = RULES[rule];
    this.rule = rule;
  }
}

type Assertion = (holds: boolean, evidence: string) => void;

/** An assertion for each rule, which throws a {@linkcode BrokenRule}. */
export const check = Object.fromEntries(
  (Object.keys(RULES) as Rule[]).map((rule): [Rule, Assertion] => [rule, (holds, evidence) => {
    if (!holds) throw new BrokenRule(rule, evidence);
  }]),
) as Readonly<Record<Rule, Assertion>>;

/** The failures that faults and procedures explain for any state machine. */
export const UNAVAILABLE: ReadonlySet<string> = new Set([
  "no_response",
  "no_leader",
  "timeout",
  "leadership_lost",
  "stopping",
  "overloaded",
]);

const EXPECTED: ReadonlySet<string> = new Set([
  ...UNAVAILABLE,
  "members_outdated",
  "session_expired",
  "lease_not_found",
  "compacted",
  "revision_not_reached",
  "request_timeout",
  "precondition_failed",
]);

/** Whether an error is the failure of a request. */
export function isFailure(error: unknown): error is KvError | Failure {
  return error instanceof KvError || error instanceof Failure;
}

/** Whether a correct program must expect this failure under faults, contention and compaction. */
export function isExpected(error: unknown): boolean {
  if (!isFailure(error)) return false;
  // So the client reports an administrative request whose response is lost.
  const isLost = error.code === "unrecognized" && error.outcome === "unknown";
  return isLost || EXPECTED.has(error.code);
}

/** Whether a failed write certainly had no effect. */
export function isNotApplied(error: unknown): boolean {
  return isFailure(error) && error.outcome === "not_applied";
}

/** Waits for all concurrent parts of a step, so that none outlives it. Throws the worst failure. */
export async function allEnded(parts: readonly Promise<unknown>[]): Promise<void> {
  const errors = (await Promise.allSettled(parts))
    .flatMap((part) => part.status === "rejected" ? [part.reason] : []);
  if (errors.length === 0) return;
  throw errors.find((error) => !isFailure(error)) ?? errors.find((error) => !isExpected(error)) ??
    errors[0];
}
