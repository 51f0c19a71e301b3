// Explains why a leader stepped down, for the node's log output and the dashboard.

import type { StepDownReason } from "../raft/state.ts";

const STEP_DOWN_EXPLANATIONS: Readonly<Record<string, string>> = {
  no_quorum: "no majority has responded to it within an election timeout",
  slow_disk: "its disk, or its processor, is much slower than those of its followers",
  stalled_disk: "its disk has stalled, or its processor is too busy to finish a write",
  corrupt_log: "an entry of its log is damaged",
  transfer: "it has handed its leadership over",
  later_term: "another member has begun a later term",
  not_a_voter: "it is no longer a voter",
} satisfies Record<StepDownReason, string>;

/** Appends an explanation of `reason`, if given, to a message that says that a leader stepped down. */
export function explainStepDown(statement: string, reason: string | undefined): string {
  return reason === undefined
    ? statement
    : `${statement}: ${STEP_DOWN_EXPLANATIONS[reason] ?? reason}`;
}
