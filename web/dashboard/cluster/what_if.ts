// The link that hands the state of the cluster to the playground.

import type { Cluster } from "./cluster.ts";

/**
 * Returns the playground URL that simulates this cluster and stops the node `stop`. It contains no
 * keys.
 */
export function playgroundUrlForNodeStop({ members }: Cluster, stop: string): string {
  const nodes = members.map((member) => {
    const { id, role = "follower", term = 0, lastIndex = 0, commitIndex = 0 } = member;
    return { id, role, term, lastIndex, commitIndex, voter: member.isVoter, up: member.reachable };
  });
  const from = encodeURIComponent(JSON.stringify({ nodes }));
  return `playground#from=${from}&stop=${encodeURIComponent(stop)}`;
}
