// Healing: a node that has lost its data directory rejoins as a new member. It does so through an
// ordinary membership change, which the existing quorum commits.

import type { Configuration, Member } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import { hasName, nameOf } from "../../raft/membership/member_name.ts";
import { type MembershipChange, movesToSwapUrls } from "../../raft/membership/membership.ts";

/**
 * Returns the membership change that adds `successor` in place of the members with the same name or
 * URL. A voter among those is removed once the successor has caught up. Learners are removed at
 * once: they are left over from earlier attempts, or the member never had a vote.
 */
export function healingChange(
  configuration: Configuration,
  successor: Member,
): MembershipChange {
  const move = movesForUnrecordedUrlChange(configuration, successor);
  const members = configuration.members.map((member) =>
    move.find(({ id }) => id === member.id) ?? member
  );
  const name = nameOf(successor.id);
  const former = [
    ...members.filter(({ url }) => url === successor.url),
    ...members.filter(({ id, url }) => url !== successor.url && hasName(id, name)),
  ].map(({ id }) => id);
  return { ...memberReplacementChange(configuration, { former, successor }), promote: [], move };
}

/**
 * Returns the additions and removals by which `successor` takes over the role, voter or learner, of
 * the `former` members.
 */
export function memberReplacementChange(
  { voters, learners, candidates }: Configuration,
  { former, successor }: { readonly former: readonly NodeId[]; readonly successor: Member },
): Pick<MembershipChange, "add" | "remove"> {
  const remove = former.filter((id) => learners.includes(id));
  const pending = candidates.find(({ id }) => remove.includes(id));
  const replaces: NodeId | null = former.find((id) => voters.includes(id)) ?? pending?.replaces ??
    null;
  const votes = remove.length === 0 || pending !== undefined || replaces !== null;
  return { add: [{ ...successor, votes, replaces }], remove };
}

/**
 * Returns the URL changes that a healing member failed to announce. It may have moved to another
 * member's URL, and lost its directory before the log recorded that. The other member may still
 * have its data and must not be replaced, so the two exchange URLs.
 */
function movesForUnrecordedUrlChange(
  { members, candidates }: Configuration,
  successor: Member,
): readonly Member[] {
  const settled = members.filter(({ id }) => !candidates.some((each) => each.id === id));
  const isNamesake = ({ id }: Member) => hasName(id, nameOf(successor.id));
  const namesake = settled.find(isNamesake);
  const holder = settled.find(({ url }) => url === successor.url);
  if (namesake === undefined || holder === undefined || isNamesake(holder)) return [];
  return movesToSwapUrls(members, [namesake.url, holder.url]);
}
