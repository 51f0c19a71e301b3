// Tells two stores apart that have the same members. A majority that lost its directories elects a
// leader as at a first start, and Raft cannot notice. The incarnations in the configurations show it.

import type { Member } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { compareIds, compareStores, isOtherDirectory } from "./relation.ts";

/** The members as one node knows them. */
export interface Roster {
  /** The cluster of the node. */
  readonly clusterId: string;
  /** The node. */
  readonly nodeId: NodeId;
  /** The members of its latest configuration. */
  readonly members: readonly Member[];
}

/** The response of a member to an empty node. */
export interface RosterAnswer extends Roster {
  /** The log index of the member's configuration; 0 if it is empty, too. */
  readonly index: number;
}

/** The log of a cluster that was restored or recovered begins at this index or later. */
export const RESTORED_INDEX_MIN = 1_000_000_000;

/** Whether a log with this index belongs to a store that an operator has restored or recovered. */
export function isRestored(index: number): boolean {
  return index >= RESTORED_INDEX_MIN;
}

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
  return compareStores({ members: a }, { members: b }) === "other";
}

/** Whether a response comes from this node itself, or from a process on a copy of its directory. */
export function isFromSelf(response: RosterAnswer, own: Roster): boolean {
  return response.nodeId === own.nodeId && response.index > 0 &&
    compareStores(own, response) !== "other";
}

/**
 * Whether the members that a peer shows may stand in for those in a node's log. They must name both
 * nodes, and a directory that the node knows, if its log knows any. A second store that has replaced
 * its founders contradicts the log in nothing, and would overwrite it.
 */
export function continuesMembership(peer: NodeView, own: NodeView): boolean {
  const isNamed = ({ self }: NodeView) =>
    peer.members.some(({ id, incarnation }) =>
      id === self.id && !isOtherDirectory(incarnation, self.incarnation)
    );
  const isShared = (member: Member) => compareStores({ members: [member] }, peer) === "same";
  const knowsNone = own.members.every(({ incarnation }) => incarnation === undefined);
  return isNamed(peer) && isNamed(own) && !areTwoStores(rosterOf(own), rosterOf(peer)) &&
    (knowsNone || rosterOf(own).members.some(isShared));
}

/** A node, and the members of a configuration in its log. */
export interface NodeView {
  /** The cluster of the node. */
  readonly clusterId: string;
  /** The node, with its present URL and directory. */
  readonly self: Member;
  /** The members, which need not include the node. */
  readonly members: readonly Member[];
}

/** Returns the roster of a node with its present directory, also if it is not a member. */
export function rosterOf({ clusterId, self, members }: NodeView): Roster {
  const others = members.filter(({ id }) => id !== self.id);
  return { clusterId, nodeId: self.id, members: [...others, self] };
}

function hasMet(roster: Roster, peer: Roster): boolean {
  const known = memberIn(roster, peer.nodeId)?.incarnation;
  return compareIds(known, memberIn(peer, peer.nodeId)?.incarnation) === "same";
}

/** Returns the member with an id in a roster, a list or a configuration. */
export function memberIn({ members }: Pick<Roster, "members">, id: string): Member | undefined {
  return members.find((member) => member.id === id);
}
