// The members of the cluster and their roles (§6).

import type { LogIndex, NodeId } from "../ids.ts";

/** A node of the cluster. */
export interface Member {
  /** Its id, unique in the cluster and never reused. */
  readonly id: NodeId;
  /** Its base URL for peers and clients, without a trailing slash. */
  readonly url: string;
  /**
   * The id of its data directory, recorded after its first connection. A node with the same member
   * id but another directory is refused, because it does not know this member's votes and
   * acknowledgements.
   */
  readonly incarnation?: string;
}

/** Members and roles. The last configuration in the log applies, committed or not (thesis §4.1). */
export interface Configuration {
  /** All voters and learners, in order of their ids. */
  readonly members: readonly Member[];
  /** Members whose votes and acknowledgements count. */
  readonly voters: readonly NodeId[];
  /** The old voters in a joint configuration (thesis §4.3), else empty. */
  readonly votersOutgoing: readonly NodeId[];
  /** Members that receive the log but have no vote. */
  readonly learners: readonly NodeId[];
  /** Learners that become voters once caught up, in order of their ids. */
  readonly candidates: readonly PendingVoter[];
  /**
   * The index of the log entry that holds this configuration, stored here so that a snapshot keeps
   * it. It is absent until every member can read the field, and in the initial configuration.
   */
  readonly index?: LogIndex;
}

/** A learner that becomes a voter once it has caught up. */
export interface PendingVoter {
  /** The id of the learner. */
  readonly id: NodeId;
  /** The voter that is removed in the same change, or null. */
  readonly replaces: NodeId | null;
}

/** Returns the configuration in which each of `members` is a voter. */
export function configurationOf(members: readonly Member[]): Configuration {
  const sorted = [...members].sort((a, b) => a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
  return {
    members: sorted,
    voters: sorted.map((member) => member.id),
    votersOutgoing: [],
    learners: [],
    candidates: [],
  };
}

/** Whether the configuration is joint: it needs a majority of the old and of the new voters. */
export function isJoint(configuration: Configuration): boolean {
  return configuration.votersOutgoing.length > 0;
}

/**
 * Whether `id` is among the new voters of a joint configuration, but not the old ones. The cluster
 * still needs a majority of the old voters, so this node does not make up for a stopped member yet.
 */
export function isVoterOnlyInNewConfiguration(configuration: Configuration, id: NodeId): boolean {
  const { voters, votersOutgoing } = configuration;
  return isJoint(configuration) && voters.includes(id) && !votersOutgoing.includes(id);
}

/** Whether `id` is a voter, in a joint configuration an old or a new one. */
export function isVoter(configuration: Configuration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}
