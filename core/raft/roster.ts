// Tells two stores apart that have the same members. A majority that lost its directories elects a
// leader as at a first start, and Raft cannot notice. The incarnations in the configurations show it.

import type { Member } from "./configuration.ts";
import type { NodeId } from "./ids.ts";

/** The members as one node knows them. */
export interface Roster {
  /** The cluster of the node. */
  readonly clusterId: string;
  /** The node. */
  readonly nodeId: NodeId;
  /** The members of its latest configuration. */
  readonly members: readonly Member[];
}

/** The log of a cluster that was restored or recovered begins at this index or later. */
export const RESTORED_INDEX_MIN = 1_000_000_000;

/**
 * Whether two nodes know some member by different directories, so that their logs must not mix. Two
 * nodes that have met each other belong to one store: one of them has an uncommitted entry.
 */
export function areTwoStores(a: Roster, b: Roster): boolean {
  if (hasMet(a, b) && hasMet(b, a)) return false;
  return namesOtherDirectories(a.members, b.members);
}

/** Whether two lists name different directories for some member. */
export function namesOtherDirectories(a: readonly Member[], b: readonly Member[]): boolean {
  return a.some((member) => differ(member, b.find(({ id }) => id === member.id)));
}

/**
 * Whether `witness` has the data of a store in which the node of `own` had another directory. Only a
 * member that the node's store has never met counts: any other was removed or superseded.
 */
export function provesLoss(witness: Roster, own: Roster): boolean {
  const member = memberIn(own, witness.nodeId);
  if (member === undefined || member.incarnation !== undefined) return false;
  const before = memberIn(witness, own.nodeId);
  const now = memberIn(own, own.nodeId);
  // An empty node derives the cluster's id from its settings, which need not give the id that it had.
  const isSameNode = witness.clusterId === own.clusterId || before?.url === now?.url;
  return isSameNode && differ(before, now);
}

function hasMet(roster: Roster, peer: Roster): boolean {
  const known = memberIn(roster, peer.nodeId)?.incarnation;
  return known !== undefined && known === memberIn(peer, peer.nodeId)?.incarnation;
}

function differ(a: Member | undefined, b: Member | undefined): boolean {
  const one = a?.incarnation;
  const other = b?.incarnation;
  return one !== undefined && other !== undefined && one !== other;
}

function memberIn({ members }: Roster, id: NodeId): Member | undefined {
  return members.find((member) => member.id === id);
}
