// A node that has lost its directory becomes a new member by an ordinary change of the membership, which
// the existing quorum commits.

import type { Configuration, Member } from "../raft/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { hasName, nameOf } from "../raft/member_name.ts";
import type { MembershipChange } from "../raft/membership.ts";

/**
 * Returns the change that puts a successor in the place of the members with its name or URL. A voter
 * among them leaves once the successor has caught up. Learners leave at once: they are left from
 * earlier attempts, or the member never had a vote.
 */
export function healingChange(
  { members, voters, learners, candidates }: Configuration,
  successor: Member,
): MembershipChange {
  const name = nameOf(successor.id);
  const former = [
    ...members.filter(({ url }) => url === successor.url),
    ...members.filter(({ id, url }) => url !== successor.url && hasName(id, name)),
  ].map(({ id }) => id);
  const remove = former.filter((id) => learners.includes(id));
  const pending = candidates.find(({ id }) => remove.includes(id));
  const replaces: NodeId | null = former.find((id) => voters.includes(id)) ?? pending?.replaces ??
    null;
  const votes = remove.length === 0 || pending !== undefined || replaces !== null;
  return { add: [{ ...successor, votes, replaces }], remove, promote: [], move: [] };
}
