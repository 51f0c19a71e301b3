// The state of a cluster in sentences.

import { type Finding, findingsOf, processorRemedyOf } from "@raftkv/core/api/findings";
import { countWithNoun, formatDuration } from "../format.ts";
import { type Cluster, lacksQuorum, type Member, quorumOf } from "./cluster.ts";

/** The overall health of the cluster, as the summary at the top of the page shows it. */
export interface Health {
  readonly level: "good" | "warning" | "bad";
  /** One sentence with the status and, if it applies, the leader and how many more nodes may fail. */
  readonly headline: string;
  /**
   * The findings of `raftkv health`, plus those that the dashboard derives itself, such as a
   * lagging member. The most severe is first, except that a missing leader comes before all others.
   */
  readonly findings: readonly Finding[];
  /** A sentence that follows the headline. */
  readonly note?: string;
}

/** Derives the health level, the headline and the findings from the polled state of the cluster. */
export function healthOf(cluster: Cluster): Health {
  const { nodeId, leader, voters, status } = cluster;
  const quorum = quorumOf(voters.length);
  const up = voters.filter(({ reachable }) => reachable);
  if (lacksQuorum(cluster)) {
    return {
      level: "bad",
      headline:
        `No quorum: ${nodeId} reaches ${up.length} of ${voters.length} voters, and a write needs ${quorum}.`,
      // The other nodes may be healthy and only this one cut off, so advise neither a recovery nor a
      // removal.
      findings: findingsOf({ ...status, leaderId: nodeId }).map((finding) =>
        finding.kind === "member"
          ? { ...finding, remedy: "Start it, or repair the network to it." }
          : finding
      ),
      note: "The keys here may be out of date.",
    };
  }
  const { pendingCommitMs, stalledFollowers = [] } = leader?.host ?? {};
  const isAdvancing = (member: Member) => !stalledFollowers.some(({ id }) => id === member.id);
  const lagging = cluster.members.filter(isAdvancing)
    .flatMap((member) => replicationFindingOf(member, leader) ?? []);
  const findings = [...findingsOf(status), ...lagging];
  if (leader === undefined) {
    const since = status.since?.leaderless;
    const election: Finding = {
      kind: "member",
      level: "warning",
      problem: `${nodeId} knows no leader.`,
      remedy:
        "If this continues, check the network between the voters, and their disks and processors.",
      ...since && { since },
    };
    const headline = "No leader: writes wait for an election.";
    return { level: "warning", headline, findings: [election, ...findings] };
  }
  if (pendingCommitMs !== undefined) {
    return {
      level: "bad",
      headline: `Stalled: ${leader.id} leads, but no write commits.`,
      findings,
    };
  }
  if (status.memory?.level === "full") {
    const headline = "Full: the store accepts only reads, deletes and renewals.";
    return { level: "bad", headline, findings };
  }
  if (cluster.isJoint) {
    return { level: "warning", headline: `${leader.id} leads while the voters change.`, findings };
  }
  const following = up.filter(({ leaderId }) => leaderId === leader.id);
  const spare = following.filter(isAdvancing).length - quorum;
  const margin = spare > 0
    ? `the cluster can lose ${countWithNoun(spare, "node")}`
    : "the cluster has no voter to spare";
  const state = `${leader.id} leads, and ${margin}.`;
  if (findings.length > 0) {
    const word = findings.some(({ kind }) => kind === "member") ? "Degraded" : "Needs attention";
    const level = findings[0]?.level === "critical" ? "bad" : "warning";
    return { level, headline: `${word}: ${state}`, findings };
  }
  const note = spare > 0
    ? "Every node is up to date."
    : "Add members: three voters survive the loss of one.";
  return { level: "good", headline: `Healthy: ${state}`, findings, note };
}

/**
 * Returns a finding if a reachable member does not follow the leader or lags behind it; otherwise
 * null.
 */
function replicationFindingOf(
  member: Member,
  leader: Member | undefined,
): Finding | null {
  const { id, reachable, leaderId, lag } = member;
  const ofProcessor = processorRemedyOf(leader === undefined ? [member] : [leader, member]);
  const finding = { kind: "member", level: "warning" } as const;
  if (!reachable) return null;
  if (leader !== undefined && leaderId !== leader.id) {
    const remedy = ofProcessor === null
      ? "Check the network between them."
      : `${ofProcessor} If that does not help, check the network between them.`;
    return { ...finding, problem: `${id} does not hear the leader.`, remedy };
  }
  if (lag === null) return null;
  return {
    ...finding,
    problem: `${id} is ${countWithNoun(lag.entries, "entry", "entries")} behind.`,
    remedy: lag.remainingMs === null
      ? [
        "It is not catching up.",
        ofProcessor ?? [],
        "If this continues, check its disk and network.",
      ].flat().join(" ")
      : `It will catch up in about ${formatDuration(Math.max(1_000, lag.remainingMs))}.`,
  };
}
