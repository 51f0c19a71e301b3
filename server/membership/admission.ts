// Decides by an introduction whether a node links with a member that its log does not name.
//
// Of a connected majority, the node with the most up-to-date log can win an election if the others
// link with it. So a configuration is newer if its log is more up to date, as in a vote (§5.4.1).
// That also orders a configuration that was overwritten, and one whose entry is compacted.

import { areTwoStores } from "@raftkv/core/internal";
import {
  type Configuration,
  indexBefore,
  isUpToDate,
  type LogIndex,
  type LogPosition,
  type Member,
  type NodeId,
  POSITION_ZERO,
  type Roster,
} from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { Introduction, ProvenIntroduction } from "@raftkv/transport/internal";

/** The node that decides. */
export interface AdmittingNode {
  readonly clusterId: string;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The URL under which others reach the node. */
  readonly url: string;
  readonly replica: Replica<unknown>;
}

/**
 * Returns the latest configuration that names the node, and the last entry at which it applies. A
 * voter whose removal is not committed may be the only one that can win (M-7), so it shows the
 * configuration before. Any other node that is not named shows position zero, which nobody admits.
 */
export function shownConfigurationOf(
  replica: Replica<unknown>,
): Pick<Introduction, "configuration" | "position"> {
  const { id, configuration, configurationIndex, isConfigurationCommitted, damage } = replica;
  if (memberIn(configuration, id) !== undefined) {
    return { configuration, position: knownPositionOf(replica) };
  }
  if (!isConfigurationCommitted && !damage.isStateLost) {
    const index = indexBefore(configurationIndex);
    const before = replica.configurationAt(index);
    if (memberIn(before, id) !== undefined) {
      return { configuration: before, position: positionAt(replica, index) };
    }
  }
  return { configuration, position: POSITION_ZERO };
}

/** Whether the log of a node is less up to date than one that ends at `position`. */
export function isBehind(replica: Replica<unknown>, position: LogPosition): boolean {
  return !isUpToDate(knownPositionOf(replica), position);
}

/** Whether the sender knows a member, itself included, by another directory than the node does. */
export function isOfOtherStore(node: AdmittingNode, sender: ProvenIntroduction): boolean {
  const { from, url, configuration, incarnation } = sender;
  const self = { id: from, url, ...incarnation === null ? {} : { incarnation } };
  return areTwoStores(ownRosterOf(node), rosterOf(node.clusterId, self, configuration));
}

/** Whether the sender shows a newer configuration of the node's store that names both. */
export function mayAdmit(node: AdmittingNode, sender: ProvenIntroduction): boolean {
  const { configuration, position } = sender;
  return isBehind(node.replica, position) &&
    names(configuration, { id: sender.from, incarnation: sender.incarnation ?? undefined }) &&
    names(configuration, { id: node.replica.id, incarnation: node.incarnation }) &&
    !isOfOtherStore(node, sender) && sharesDirectory(node, configuration);
}

/**
 * Returns the last entry at which the node knows that its configuration applies. A lost entry or
 * snapshot may have held a later one.
 */
function knownPositionOf(replica: Replica<unknown>): LogPosition {
  const { configurationIndex, damage } = replica;
  if (damage.isStateLost && replica.termAt(configurationIndex) === null) return POSITION_ZERO;
  const lost = damage.lost.find(({ index }) => index > configurationIndex);
  const index = lost === undefined ? replica.status().lastIndex : indexBefore(lost.index);
  return positionAt(replica, index);
}

function positionAt(replica: Replica<unknown>, index: LogIndex): LogPosition {
  const term = replica.termAt(index);
  return term === null ? POSITION_ZERO : { index, term };
}

/** Whether a configuration has this member, and knows no other directory of it. */
function names(
  configuration: Configuration,
  { id, incarnation }: { readonly id: NodeId; readonly incarnation: string | undefined },
): boolean {
  const member = memberIn(configuration, id);
  return member !== undefined && (member.incarnation ?? incarnation) === incarnation;
}

/**
 * Whether a configuration has a directory that the node knows, if its log knows any. A second store
 * that has replaced its founders contradicts the log in nothing, and would overwrite it.
 */
function sharesDirectory(node: AdmittingNode, configuration: Configuration): boolean {
  if (node.replica.members.every(({ incarnation }) => incarnation === undefined)) return true;
  return ownRosterOf(node).members.some(({ id, incarnation }) =>
    incarnation !== undefined && memberIn(configuration, id)?.incarnation === incarnation
  );
}

function ownRosterOf({ clusterId, incarnation, url, replica }: AdmittingNode): Roster {
  const self = { id: replica.id, url, ...incarnation === undefined ? {} : { incarnation } };
  return rosterOf(clusterId, self, replica.configuration);
}

/** Returns the roster of a node with its present directory, also if it is not a member. */
function rosterOf(clusterId: string, self: Member, { members }: Configuration): Roster {
  const others = members.filter(({ id }) => id !== self.id);
  return { clusterId, nodeId: self.id, members: [...others, self] };
}

function memberIn({ members }: Configuration, id: NodeId): Member | undefined {
  return members.find((member) => member.id === id);
}
