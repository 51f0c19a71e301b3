// The cluster as one node sees it: status and membership, joined.

import type {
  ClusterStatusAnswer,
  MemberJson,
  MembersAnswer,
  NodeStatusJson,
} from "@raftkv/core/api";

/** A member. */
export interface Member extends NodeStatusJson {
  readonly isVoter: boolean;
  /** Its role in the configuration, if the node could read that. */
  readonly membership: MemberJson["role"] | undefined;
  /** Null if it keeps up with the leader. */
  readonly lag: Lag | null;
}

/** The distance of a member from the leader. */
export interface Lag {
  /** The committed entries that it has not applied. */
  readonly entries: number;
  /** The time until it has caught up at its present pace; null if it does not gain. */
  readonly remainingMs: number | null;
}

/** The cluster at one moment. */
export interface Cluster {
  /** The time of the page's monotonic clock. */
  readonly atMs: number;
  /** The node that serves the page. */
  readonly nodeId: string;
  readonly members: readonly Member[];
  readonly voters: readonly Member[];
  /** The leader of the latest term, if it responds. */
  readonly leader: Member | undefined;
  /** The log index of the configuration, if the node could read that. */
  readonly configurationIndex: number | undefined;
  /** Whether a change of voters is under way. */
  readonly isJoint: boolean;
  /** The status as the node sent it. */
  readonly status: ClusterStatusAnswer;
}

/** The answers of one poll. */
export interface Poll {
  readonly status: ClusterStatusAnswer;
  readonly members: MembersAnswer | null;
  readonly atMs: number;
}

/** Returns the size of a majority. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Whether the node reaches no majority. Another node that leads may reach voters that it does not. */
export function lacksQuorum({ nodeId, leader, voters }: Cluster): boolean {
  const up = voters.filter(({ reachable }) => reachable);
  return up.length < quorumOf(voters.length) && (leader === undefined || leader.id === nodeId);
}

/** Returns by how much a figure of a member exceeds the leader's; 0 if one of them is unknown. */
export function differenceOf(
  member: Member,
  leader: Member | undefined,
  { field }: { readonly field: "term" | "lastIndex" | "commitIndex" | "appliedIndex" },
): number {
  const [own, leaders] = [member[field], leader?.[field]];
  if (own === undefined || leaders === undefined) return 0;
  // A follower seems ahead if it was asked a moment after its leader.
  return member.leaderId === leader?.id ? Math.min(0, own - leaders) : own - leaders;
}

/** Joins the answers of a poll. The previous result shows who is behind. */
export function clusterOf(
  { status, members: configuration, atMs }: Poll,
  previous?: Cluster,
): Cluster {
  const term = Math.max(...status.nodes.map(({ term = 0 }) => term));
  const leader = status.nodes.find((node) => node.role === "leader" && node.term === term);

  function lagOf({ id, appliedIndex }: NodeStatusJson): Lag | null {
    if (appliedIndex === undefined || !leader || !previous?.leader) return null;
    // Under load every follower lacks the last entries. One that lacks those of the last poll lags.
    const committedBefore = previous.leader.commitIndex!;
    const entries = leader.commitIndex! - appliedIndex;
    if (appliedIndex >= committedBefore || entries <= 0) return null;
    const appliedBefore = previous.members.find((member) => member.id === id)?.appliedIndex;
    const gained = committedBefore - (appliedBefore ?? appliedIndex) - entries;
    return { entries, remainingMs: gained > 0 ? entries / gained * (atMs - previous.atMs) : null };
  }

  const members = status.nodes.map((node): Member => {
    const membership = configuration?.members.find(({ id }) => id === node.id)?.role;
    const isVoter = membership === undefined
      ? node.role !== "learner"
      : membership === "voter" || membership === "leaving";
    return { ...node, membership, isVoter, lag: lagOf(node) };
  });
  return {
    atMs,
    nodeId: status.nodeId,
    members,
    voters: members.filter(({ isVoter }) => isVoter),
    leader: members.find(({ id }) => id === leader?.id),
    configurationIndex: configuration?.index,
    isJoint: configuration?.joint === true,
    status,
  };
}
