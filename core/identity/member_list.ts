// Distinguishes two stores whose members have the same ids. If a majority loses its data
// directories, it elects a leader as on a first start, and Raft cannot notice. The incarnations
// (ids of data directories) in the configurations reveal it.

import type { Member } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { compareIds, compareStores, isIncarnationMismatch } from "./relation.ts";

/** One node's member list, with the incarnations that the node knows. */
export interface Roster {
  /** The id of the node's cluster. */
  readonly clusterId: string;
  /** The id of the node whose member list this is. */
  readonly nodeId: NodeId;
  /** The members of the node's latest configuration. */
  readonly members: readonly Member[];
}

/**
 * The member list that a node returns when another asks for it, as one with an empty directory
 * does.
 */
export interface RosterAnswer extends Roster {
  /** The log index of the responding node's configuration; 0 if that node has no data yet. */
  readonly index: number;
}

/** The log of a cluster that was restored or recovered begins at this index or later. */
export const RESTORED_INDEX_MIN = 1_000_000_000;

/** Whether a log with this index belongs to a store that an operator has restored or recovered. */
export function isIndexOfRestoredStore(index: number): boolean {
  return index >= RESTORED_INDEX_MIN;
}

/**
 * Whether two nodes belong to different stores, so that their logs must not mix. That is the case
 * if they record different incarnations for some member. The exception is two nodes that each
 * record the other's current incarnation: they belong to one store, and the difference comes from
 * an uncommitted entry.
 */
export function belongToDifferentStores(a: Roster, b: Roster): boolean {
  if (knowsCurrentIncarnationOf(a, b) && knowsCurrentIncarnationOf(b, a)) return false;
  return namesOtherDirectories(a.members, b.members);
}

/**
 * Whether two member lists record different incarnations (ids of data directories) for some member.
 */
function namesOtherDirectories(a: readonly Member[], b: readonly Member[]): boolean {
  return compareStores({ members: a }, { members: b }) === "other";
}

/** Whether a response comes from this node itself, or from a process on a copy of its directory. */
export function isFromSelfOrCopy(response: RosterAnswer, own: Roster): boolean {
  return response.nodeId === own.nodeId && response.index > 0 &&
    compareStores(own, response) !== "other";
}

/**
 * Whether a node may rely on the member list of `peer` in place of the one in its own log.
 *
 * The peer's list must include both nodes. If the node's log records any incarnations, the list
 * must also share one that the node knows. Without that condition, a second store that has replaced
 * all its initial members would contradict nothing in the node's log, and would overwrite it.
 */
export function mayAdoptMemberList(peer: NodeMembership, own: NodeMembership): boolean {
  const isNamed = ({ self }: NodeMembership) =>
    peer.members.some(({ id, incarnation }) =>
      id === self.id && !isIncarnationMismatch(incarnation, self.incarnation)
    );
  const isShared = (member: Member) => compareStores({ members: [member] }, peer) === "same";
  const knowsNone = own.members.every(({ incarnation }) => incarnation === undefined);
  return isNamed(peer) && isNamed(own) &&
    !belongToDifferentStores(memberListIncludingSelf(own), memberListIncludingSelf(peer)) &&
    (knowsNone || memberListIncludingSelf(own).members.some(isShared));
}

/** A node, and the members of a configuration in its log. */
export interface NodeMembership {
  /** The id of the node's cluster. */
  readonly clusterId: string;
  /** The node itself, with its current URL and incarnation. */
  readonly self: Member;
  /** The members, which need not include the node. */
  readonly members: readonly Member[];
}

/**
 * Returns a node's member list, including the node itself with its current incarnation, even if it
 * is not a member.
 */
export function memberListIncludingSelf({ clusterId, self, members }: NodeMembership): Roster {
  const others = members.filter(({ id }) => id !== self.id);
  return { clusterId, nodeId: self.id, members: [...others, self] };
}

function knowsCurrentIncarnationOf(roster: Roster, peer: Roster): boolean {
  const known = findMemberById(roster, peer.nodeId)?.incarnation;
  return compareIds(known, findMemberById(peer, peer.nodeId)?.incarnation) === "same";
}

/** Finds the member with this id in a member list or a configuration. */
export function findMemberById(
  { members }: Pick<Roster, "members">,
  id: string,
): Member | undefined {
  return members.find((member) => member.id === id);
}
