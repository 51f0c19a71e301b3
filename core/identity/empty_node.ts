// Decides whether a node with an empty directory may found a store.

import type { Member } from "../raft/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { hasName } from "../raft/member_name.ts";
import { areTwoClusters } from "./relation.ts";
import { type Fence, isRestored, provesLoss, type Roster, type RosterAnswer } from "./roster.ts";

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
function awaits(answer: RosterAnswer, node: EmptyNode): boolean {
  return !areTwoClusters(answer, node) &&
    answer.members.some(({ id, incarnation }) => id === node.id && incarnation === undefined);
}

/** A restored or recovered cluster has another id, and so has one that grew from a shorter list. */
function isClusterOf(node: EmptyNode, answer: RosterAnswer): boolean {
  return !areTwoClusters(answer, node) || isRestored(answer.index) ||
    answer.members.some(({ url }) => url === node.url);
}

/**
 * Returns the objection in the response from the URL of `member` to an empty node, or null. The node may have
 * got data since it asked. If those name the member's directory, the node has founded no store without it.
 */
export function objectionIn(
  answer: RosterAnswer,
  { member, own }: { readonly member: NodeId; readonly own: Roster },
): Fence["kind"] | null {
  if (own.members.some(({ id, incarnation }) => id === member && incarnation !== undefined)) {
    return null;
  }
  const isFromMember = hasName(answer.nodeId, member);
  if (isFromMember && provesLoss({ ...answer, nodeId: member }, own)) return "other_directory";
  if (areTwoClusters(answer, own)) {
    if (isRestored(answer.index)) return "restored";
    // An empty member with another list can still correct it.
    return answer.index > 0 ? "other_cluster" : null;
  }
  if (!isFromMember || answer.members.some(({ id }) => id === own.nodeId)) return null;
  return answer.members.some(({ id }) => hasName(id, own.nodeId)) ? "other_directory" : "removed";
}
