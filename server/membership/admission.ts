// Decides by an introduction whether a node links with a member that its log does not name.
//
// Of a connected majority, the node with the most up-to-date log can win an election if the others
// link with it. So a configuration is newer if its log is more up to date, as in a vote (§5.4.1).
// That also orders a configuration that was overwritten, and one whose entry is compacted.

import {
  areTwoStores,
  continuesMembership,
  type NodeView,
  rosterOf,
} from "@raftkv/core/identity/internal";
import {
  type Configuration,
  indexBefore,
  isUpToDate,
  type LogIndex,
  type LogPosition,
  type Member,
  type NodeId,
  POSITION_ZERO,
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
  return areTwoStores(rosterOf(ownView(node)), rosterOf(senderView(node, sender)));
}

/** Whether the sender shows a newer configuration of the node's store that names both. */
export function mayAdmit(node: AdmittingNode, sender: ProvenIntroduction): boolean {
  return isBehind(node.replica, sender.position) &&
    continuesMembership(senderView(node, sender), ownView(node));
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

function ownView({ clusterId, incarnation, url, replica }: AdmittingNode): NodeView {
  const self = { id: replica.id, url, ...incarnation === undefined ? {} : { incarnation } };
  return { clusterId, self, members: replica.members };
}

function senderView({ clusterId }: AdmittingNode, sender: ProvenIntroduction): NodeView {
  const { from, url, configuration, incarnation } = sender;
  const self = { id: from, url, ...incarnation === null ? {} : { incarnation } };
  return { clusterId, self, members: configuration.members };
}

function memberIn({ members }: Configuration, id: NodeId): Member | undefined {
  return members.find((member) => member.id === id);
}
