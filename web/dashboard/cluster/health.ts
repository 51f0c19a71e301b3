// The state of a cluster in sentences.

import { type Finding, findingsOf } from "@raftkv/core/api/findings";
import { counted, duration } from "../format.ts";
import { type Cluster, lacksQuorum, type Member, quorumOf } from "./cluster.ts";

/** A judgement of the cluster. */
export interface Health {
  readonly level: "good" | "warning" | "bad";
  /** The state, the leader, and the failures that the cluster can still take. */
  readonly headline: string;
  /** The findings of `raftkv health`, and those that only the page can make. The gravest is first. */
  readonly findings: readonly Finding[];
  /** A sentence that follows the headline. */
  readonly note?: string;
}

/** Judges a cluster. */
export function healthOf(cluster: Cluster): Health {
  const { nodeId, leader, voters, status } = cluster;
  const quorum = quorumOf(voters.length);
  const up = voters.filter(({ reachable }) => reachable);
  if (lacksQuorum(cluster)) {
    return {
      level: "bad",
      headline:
        `No quorum: ${nodeId} reaches ${up.length} of ${voters.length} voters, and a write needs ${quorum}.`,
      // The others may be well. So this one node advises neither a recovery nor a removal.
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
    .flatMap((member) => lagFindingOf(member, leader) ?? []);
  const findings = [...findingsOf(status), ...lagging];
  if (leader === undefined) {
    const since = status.since?.leaderless;
    const election: Finding = {
      kind: "member",
      level: "warning",
      problem: `${nodeId} knows no leader.`,
      remedy: "If this continues, check the network between the voters, and their disks.",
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
    ? `the cluster can lose ${counted(spare, "node")}`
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

/** Returns what only successive polls, or a comparison with the leader, show of a member. */
function lagFindingOf(
  { id, reachable, leaderId, lag }: Member,
  leader: Member | undefined,
): Finding | null {
  const finding = { kind: "member", level: "warning" } as const;
  if (!reachable) return null;
  if (leader !== undefined && leaderId !== leader.id) {
    const remedy = "Check the network between them.";
    return { ...finding, problem: `${id} does not hear the leader.`, remedy };
  }
  if (lag === null) return null;
  return {
    ...finding,
    problem: `${id} is ${counted(lag.entries, "entry", "entries")} behind.`,
    remedy: lag.remainingMs === null
      ? "It is not catching up. If this continues, check its disk and network."
      : `It will catch up in about ${duration(Math.max(1_000, lag.remainingMs))}.`,
  };
}
