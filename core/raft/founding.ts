// The start of a new cluster. Its founders are the voters of the initial configuration.
//
// A majority of empty nodes proves nothing, since they may have lost their directories while another
// member has the data. So a candidate with an empty log needs the vote of every founder, and a member
// with data refuses. The first leader has thus met all founders, and the first entry of its log is
// the configuration with their incarnations. Whoever has any entry therefore has that one, and
// refuses a member that returns with another directory.

import type { NodeId } from "./ids.ts";
import type { VoteResult } from "./quorum.ts";
import type { NodeState } from "./state.ts";

/** Whether the node knows of no leader that the cluster has ever had. */
export function isFounding({ log, configuration }: NodeState<unknown>): boolean {
  return log.lastIndex === 0 && configuration.index === undefined;
}

/** Counts the votes of a first election, which must be unanimous. */
export function foundingVoteResult(
  founders: readonly NodeId[],
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  if (founders.some((id) => votes.get(id) === false)) return "lost";
  return founders.every((id) => votes.has(id)) ? "won" : "open";
}
