// Decides whether a learner has memory for the state. One that has not would stop all writes with its
// quota, so it stays a learner and its quota does not count.

import type { Configuration } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import type { MemberReport } from "../raft/report_message.ts";
import type { StateMachine } from "./state_machine.ts";

/** A node's knowledge of the state and of the members' memory. */
export interface KnownQuotas {
  readonly machine: Pick<StateMachine<unknown>, "quotaBytes" | "isFullAt">;
  readonly configuration: Configuration;
  readonly reports: ReadonlyMap<NodeId, Pick<MemberReport, "quotaBytes">>;
}

/**
 * Whether a member is a learner whose quota would leave the state no room. A quota that lowers no
 * limit is never too small: a full store still heals, and a quota that counts keeps counting.
 */
export function lacksMemory(id: NodeId, { machine, configuration, reports }: KnownQuotas): boolean {
  if (!configuration.learners.includes(id)) return false;
  const quotaOf = (member: NodeId) => reports.get(member)?.quotaBytes || Infinity;
  const limitBytes = Math.min(machine.quotaBytes ?? Infinity, ...configuration.voters.map(quotaOf));
  return quotaOf(id) < limitBytes && machine.isFullAt?.(quotaOf(id)) === true;
}
