/**
 * The state of a cluster in sentences.
 *
 * @module
 */

import { findingsOf } from "@raftkv/core/api/findings";
import { counted, duration, listed } from "../format.ts";
import { type Cluster, type Member, quorumOf } from "./cluster.ts";

/** A judgement of the cluster. */
export interface Health {
  readonly level: "good" | "warning" | "bad";
  /** The state, the leader, and the failures that the cluster can still take. */
  readonly headline: string;
  /** The problems, each with what to do. */
  readonly details: readonly string[];
}

/** Judges a cluster. */
export function healthOf(cluster: Cluster): Health {
  const { nodeId, leader, voters } = cluster;
  const quorum = quorumOf(voters.length);
  const up = voters.filter(({ reachable }) => reachable);
  // Another node that leads may reach voters that this one does not.
  if (up.length < quorum && (leader === undefined || leader.id === nodeId)) {
    const down = voters.filter(({ reachable }) => !reachable).map(({ id }) => id);
    return {
      level: "bad",
      headline:
        `No quorum: ${nodeId} reaches ${up.length} of ${voters.length} voters, and a write needs ${quorum}.`,
      details: [`Start ${listed(down)}, or repair the network. The keys here may be out of date.`],
    };
  }
  const findings = findingsOf(cluster.status);
  const lagging = cluster.members.flatMap((member) => problemOf(member, leader) ?? []);
  const details = [...findings.map(({ problem, remedy }) => `${problem} ${remedy}`), ...lagging];
  if (leader === undefined) {
    return { level: "warning", headline: "No leader: writes wait for an election.", details };
  }
  if (cluster.status.memory?.level === "full") {
    return {
      level: "bad",
      headline: "Full: the store accepts only reads, deletes and renewals.",
      details,
    };
  }
  if (cluster.isJoint) {
    return { level: "warning", headline: `${leader.id} leads while the voters change.`, details };
  }
  const spare = up.filter(({ leaderId }) => leaderId === leader.id).length - quorum;
  const margin = spare > 0
    ? `the cluster can lose ${counted(spare, "node")}`
    : "the cluster has no voter to spare";
  const state = `${leader.id} leads, and ${margin}.`;
  if (details.length > 0) {
    const isDegraded = lagging.length > 0 || findings.some(({ kind }) => kind === "member");
    const level = findings[0]?.level === "critical" ? "bad" : "warning";
    return { level, headline: `${isDegraded ? "Degraded" : "Needs attention"}: ${state}`, details };
  }
  const advice = spare > 0
    ? "Every node is up to date. There is nothing to do."
    : "Add members: three voters survive the loss of one.";
  return { level: "good", headline: `Healthy: ${state}`, details: [advice] };
}

/** Returns what only successive polls, or a comparison with the leader, show of a member. */
function problemOf(
  { id, reachable, leaderId, lag }: Member,
  leader: Member | undefined,
): string | null {
  if (!reachable) return null;
  if (leader !== undefined && leaderId !== leader.id) {
    return `${id} does not hear the leader: check the network between them.`;
  }
  if (lag === null) return null;
  const behind = `${id} is ${counted(lag.entries, "entry", "entries")} behind`;
  return lag.remainingMs === null
    ? `${behind} and not gaining: if that lasts, check its disk and network.`
    : `${behind} and will catch up in about ${duration(Math.max(1_000, lag.remainingMs))}.`;
}
