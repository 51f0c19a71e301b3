// The cluster as one node sees it: status and membership, joined.

import type {
  ClusterStatusAnswer,
  MemberJson,
  MembersAnswer,
  NodeStatusJson,
} from "@raftkv/core/api";

/** A cluster member's status, combined with its role in the configuration and its replication lag. */
export interface Member extends NodeStatusJson {
  readonly isVoter: boolean;
  /** The member's role in the Raft configuration; undefined if the member list could not be read. */
  readonly membership: MemberJson["role"] | undefined;
  /** How far the member is behind the leader; null if it keeps up, or if that is not known. */
  readonly lag: ReplicationLag | null;
}

/** How far a member is behind the leader. */
interface ReplicationLag {
  /** The number of committed entries that the member has not applied. */
  readonly entries: number;
  /** Estimated time until the member has caught up; null if its lag is not shrinking. */
  readonly remainingMs: number | null;
}

/** The state of the cluster according to one poll. */
export interface Cluster {
  /** When the poll completed, as a value of `performance.now()`. */
  readonly atMs: number;
  /** The node that serves the page. */
  readonly nodeId: string;
  readonly members: readonly Member[];
  readonly voters: readonly Member[];
  /** The leader of the latest term, if it responds. */
  readonly leader: Member | undefined;
  /** The log index of the Raft configuration; undefined if the member list could not be read. */
  readonly configurationIndex: number | undefined;
  /** Whether a change of voters is under way. */
  readonly isJoint: boolean;
  /** The status as the node sent it. */
  readonly status: ClusterStatusAnswer;
}

/** The responses to the `status` and `members` requests of one poll. */
interface PollResponses {
  readonly status: ClusterStatusAnswer;
  readonly members: MembersAnswer | null;
  readonly atMs: number;
}

/** Returns the size of a majority. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Whether the serving node reaches no majority of voters. It is false if another node reports that
 * it leads the latest term, since that node may reach voters that this one does not.
 */
export function lacksQuorum({ nodeId, leader, voters }: Cluster): boolean {
  const up = voters.filter(({ reachable }) => reachable);
  return up.length < quorumOf(voters.length) && (leader === undefined || leader.id === nodeId);
}

/**
 * Returns a member's term or index minus the leader's, or 0 if either is unknown. The result is
 * never positive for a member that follows this leader.
 */
export function differenceFromLeader(
  member: Member,
  leader: Member | undefined,
  { field }: { readonly field: "term" | "lastIndex" | "commitIndex" | "appliedIndex" },
): number {
  const [own, leaders] = [member[field], leader?.[field]];
  if (own === undefined || leaders === undefined) return 0;
  // A follower only appears to be ahead of its own leader if it was polled slightly later.
  return member.leaderId === leader?.id ? Math.min(0, own - leaders) : own - leaders;
}

/**
 * Combines the responses of a poll. The result of the previous poll is needed to detect lagging
 * members.
 */
export function clusterFromPoll(
  { status, members: configuration, atMs }: PollResponses,
  previous?: Cluster,
): Cluster {
  const term = Math.max(...status.nodes.map(({ term = 0 }) => term));
  const leader = status.nodes.find((node) => node.role === "leader" && node.term === term);

  function lagOf({ id, appliedIndex }: NodeStatusJson): ReplicationLag | null {
    if (appliedIndex === undefined || !leader || !previous?.leader) return null;
    // Under load every follower lacks the latest entries. It counts as lagging only if it has not
    // applied what was already committed at the previous poll.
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
