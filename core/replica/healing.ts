// The decisions by which a node with an empty directory finds its place in a cluster. It founds a
// store only if no listed member can have one. Otherwise it becomes a new member by an ordinary change
// of the membership, which the existing quorum commits.

import type { Configuration, Member } from "../raft/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { hasName, nameOf } from "../raft/member_name.ts";
import type { MembershipChange } from "../raft/membership.ts";
import { RESTORED_INDEX_MIN } from "../raft/roster.ts";
import type { RosterAnswer } from "./second_store_guard.ts";

/** An empty node, by its settings. */
export interface EmptyNode extends Member {
  /** The id of the cluster that its list of members would found. */
  readonly clusterId: string;
}

/** The response of another listed member to an empty node. */
export interface Survey {
  /** The member in the list. */
  readonly member: Member;
  /** Its roster; `empty` if it has no directory yet, and null if it did not answer. */
  readonly answer: RosterAnswer | "empty" | null;
}

/** The next step of an empty node. */
export type HealingStep =
  /** The cluster has never met the node, which starts under the id in its settings. */
  | { readonly kind: "first_start" }
  /** These members have the cluster's data. The node asks them for a new id. */
  | { readonly kind: "rejoin"; readonly witnesses: readonly Member[] }
  /** This member is silent or in another cluster, and may have the data. The node asks again. */
  | { readonly kind: "wait"; readonly member: Member };

/** Returns the next step of an empty node, by the responses of all other listed members. */
export function nextHealingStep(node: EmptyNode, surveys: readonly Survey[]): HealingStep {
  const witnesses: Member[] = [];
  let unknown: Member | undefined;
  for (const { member, answer } of surveys) {
    if (answer === null) unknown ??= member;
    else if (answer === "empty" || answer.index === 0 || awaits(answer, node)) continue;
    else if (isClusterOf(node, answer)) witnesses.push(member);
    else unknown ??= member;
  }
  if (witnesses.length > 0) return { kind: "rejoin", witnesses };
  return unknown === undefined ? { kind: "first_start" } : { kind: "wait", member: unknown };
}

/** Whether the node is a founder that the member has not met. */
function awaits({ clusterId, members }: RosterAnswer, node: EmptyNode): boolean {
  return clusterId === node.clusterId &&
    members.some(({ id, incarnation }) => id === node.id && incarnation === undefined);
}

/** A restored or recovered cluster has another id, and so has one that grew from a shorter list. */
function isClusterOf(node: EmptyNode, { clusterId, index, members }: RosterAnswer): boolean {
  return clusterId === node.clusterId || index >= RESTORED_INDEX_MIN ||
    members.some(({ url }) => url === node.url);
}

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
