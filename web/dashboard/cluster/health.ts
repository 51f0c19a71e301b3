/**
 * The state of a cluster in sentences.
 *
 * @module
 */

import { describeMemory } from "@raftkv/core/api/memory";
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
  const details = problemsOf(cluster);
  if (leader === undefined) {
    return { level: "warning", headline: "No leader: writes wait for an election.", details };
  }
  if (cluster.memory?.level === "full") {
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
  if (details.length > 0) return { level: "warning", headline: `Degraded: ${state}`, details };
  const advice = spare > 0
    ? "Every node is up to date. There is nothing to do."
    : "Add members: three voters survive the loss of one.";
  return { level: "good", headline: `Healthy: ${state}`, details: [advice] };
}

function problemsOf({ members, leader, nodeId, isShortOfRoom, memory }: Cluster): string[] {
  const problems = members.flatMap((member) => problemOf(member, leader) ?? []);
  if (isShortOfRoom) problems.push(`The disk of ${nodeId} is nearly full: free some space.`);
  if (memory !== undefined && memory.level !== "ok") {
    problems.push(`The ${describeMemory(memory)}.`);
  }
  return problems;
}

function problemOf(
  { id, reachable, isVoter, leaderId, lag }: Member,
  leader: Member | undefined,
): string | null {
  if (!reachable) {
    const advice = isVoter
      ? "or replace it if its disk is lost"
      : "with --join if it is new, or remove it";
    return `${id} does not respond: start it, ${advice}.`;
  }
  if (leader !== undefined && leaderId !== leader.id) {
    return `${id} does not hear the leader: check the network between them.`;
  }
  if (lag === null) return null;
  const behind = `${id} is ${counted(lag.entries, "entry", "entries")} behind`;
  return lag.remainingMs === null
    ? `${behind} and not gaining: if that lasts, check its disk and network.`
    : `${behind} and will catch up in about ${duration(Math.max(1_000, lag.remainingMs))}.`;
}
