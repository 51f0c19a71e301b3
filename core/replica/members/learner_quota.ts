// Decides whether a learner has enough memory for the state. If not, its quota would block all
// writes, so it stays a learner and its quota is ignored.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import type { MemberReport } from "../../raft/report_message.ts";
import type { StateMachine } from "../state_machine.ts";

/** What a node knows about the size of the state and the memory quotas of the members. */
export interface KnownQuotas {
  readonly machine: Pick<StateMachine<unknown>, "quotaBytes" | "isFullAt">;
  readonly configuration: Configuration;
  readonly reports: ReadonlyMap<NodeId, Pick<MemberReport, "quotaBytes">>;
}

/**
 * Whether a member is a learner whose memory quota is too small for the state. A quota that is not
 * below the current limit is never too small. Thus a member can still be replaced while the store
 * is full, and a quota that is already enforced stays enforced.
 */
export function isLearnerQuotaTooSmall(
  id: NodeId,
  { machine, configuration, reports }: KnownQuotas,
): boolean {
  if (!configuration.learners.includes(id)) return false;
  const quotaOf = (member: NodeId) => reports.get(member)?.quotaBytes || Infinity;
  const limitBytes = Math.min(machine.quotaBytes ?? Infinity, ...configuration.voters.map(quotaOf));
  return quotaOf(id) < limitBytes && machine.isFullAt?.(quotaOf(id)) === true;
}
