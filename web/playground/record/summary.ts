// Summarizes a frame: the state of the cluster in a sentence, and whether acknowledged writes are
// safe.

import { type ClientRequest, type Frame, leaderOf, linkStateOf, type NodeView } from "./frame.ts";
import { describeDisks, joinWithAnd } from "./wording.ts";

/** Returns a sentence that says which node leads, and how many more voters may fail. */
export function headlineOf(frame: Frame): string {
  const leader = leaderOf(frame);
  if (leader === undefined) {
    if (frame.nodes.every((node) => countVotersBeyondQuorum(frame, node) < 0)) {
      return "No leader, and no node reaches a majority. Writes have to wait.";
    }
    const ids = frame.nodes.filter(({ role }) => role.endsWith("candidate")).map(({ id }) => id);
    if (ids.length === 0) return "No leader. The election timers are running.";
    return `No leader. ${joinWithAnd(ids)} ${ids.length === 1 ? "asks" : "ask"} for votes.`;
  }
  const leads = `${leader.id} leads term ${leader.term}`;
  const rival = frame.nodes.find((node) => node.role === "leader" && node !== leader);
  if (rival !== undefined) {
    return `${leads}. ${rival.id} believes that it leads term ${rival.term}.`;
  }
  const spare = countVotersBeyondQuorum(frame, leader);
  if (spare < 0) return `${leads}, but has no working majority.`;
  if (spare === 0) return `${leads}. The cluster cannot lose another node.`;
  return `${leads}. The cluster can lose ${spare} more ${spare === 1 ? "node" : "nodes"}.`;
}

/** Returns how many more working voters `node` reaches than a majority needs; negative if too few. */
function countVotersBeyondQuorum(frame: Frame, node: NodeView): number {
  const works = ({ role, isPaused, disk }: NodeView) =>
    role !== "down" && !isPaused && disk !== "hung";
  if (node.role === "down" || node.isPaused) return -1;
  const reached = frame.nodes.filter(works).map(({ id }) => id)
    .filter((id) =>
      linkStateOf(frame, [node.id, id]) !== "cut" && linkStateOf(frame, [id, node.id]) !== "cut"
    );
  const spare = (voters: readonly string[]) =>
    voters.filter((id) => reached.includes(id)).length - Math.floor(voters.length / 2) - 1;
  return Math.min(...[node.voters, node.votersOutgoing].filter(({ length }) => length).map(spare));
}

/** Returns the acknowledged write that is last in the log. */
export function latestAcknowledgedWrite(
  requests: readonly ClientRequest[],
): ClientRequest | undefined {
  return requests.filter(isAcknowledgedWrite).sort((a, b) => b.index - a.index)[0];
}

function isAcknowledgedWrite({ kind, outcome }: ClientRequest): boolean {
  return kind === "write" && outcome === "ok";
}

/**
 * Describes a safety failure in the latest term of a frame: two leaders, or a leader that lacks an
 * acknowledged write. Returns null if it finds neither.
 */
export function safetyFailureTextOf(frame: Frame): string | null {
  const leader = leaderOf(frame);
  // A deposed leader may lack acknowledged writes, so only the leader of the latest term is checked.
  if (leader === undefined || frame.nodes.some(({ term }) => term > leader.term)) return null;
  const leaders = frame.nodes.filter(({ role, term }) => role === "leader" && term === leader.term);
  if (leaders.length > 1) {
    return `Split brain: ${
      joinWithAnd(leaders.map(({ id }) => id))
    } both lead term ${leader.term}.`;
  }
  const lost = frame.requests.filter(isAcknowledgedWrite).find(({ index, value }) =>
    index > leader.lastIndex ||
    leader.entries.some((entry) => entry.index === index && entry.label !== `x=${value}`)
  );
  if (lost === undefined) return null;
  return `Lost write: x=${lost.value} was acknowledged, and the leader ${leader.id} does not have it.`;
}

/**
 * Explains why the latest acknowledged write cannot be lost. Returns null if no write is
 * acknowledged, or if the run has already gone wrong.
 */
export function explainWriteSafety(frame: Frame): string | null {
  const write = latestAcknowledgedWrite(frame.requests);
  if (write === undefined || frame.harm !== null || frame.violation !== null) return null;
  const durable = `x=${write.value} was on ${
    describeDisks(write.holders)
  }, a majority, before its client was told.`;
  const leader = leaderOf(frame);
  const entry = leader?.entries.find(({ label }) => label === `x=${write.value}`);
  return leader !== undefined && entry !== undefined && entry.term < leader.term
    ? `${durable} ${leader.id} needed a majority of votes, and no node votes for a log that is behind its own. So ${leader.id} has it, as entry ${entry.index}.`
    : `${durable} Two majorities always share a node, so no node can win an election without it.`;
}
