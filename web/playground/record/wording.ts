// Display text for roles, messages, log entries and client requests.

import type { Message } from "@raftkv/core/raft";
import type { ClientRequest, NodeView } from "./frame.ts";

const LIST_FORMAT = new Intl.ListFormat("en-GB");

/** Joins names: "n1, n2 and n3". */
export function joinWithAnd(names: readonly string[]): string {
  return LIST_FORMAT.format(names);
}

/** Returns the name of a node's role. */
export function roleName({ role }: Pick<NodeView, "role">): string {
  return role === "outside" ? "not a member" : role.replace("_", "-");
}

/** Returns "entry 4" or "entries 4 to 6". */
export function describeEntryRange(first: number, last: number): string {
  return first >= last ? `entry ${last}` : `entries ${first} to ${last}`;
}

/** Returns "the disks of n1 and n2" for up to three nodes, and a count such as "5 disks" for more. */
export function describeDisks(ids: readonly string[]): string {
  if (ids.length === 0) return "no disk";
  if (ids.length > 3) return `${ids.length} disks`;
  return `the ${ids.length === 1 ? "disk" : "disks"} of ${joinWithAnd(ids)}`;
}

/** Whether a message is one that an idle cluster sends all the time. */
export function isIdleClusterMessage({ type }: Message): boolean {
  return type.startsWith("heartbeat") || type.startsWith("report_") || type === "state_hash";
}

/** Returns the label of a message in the picture, and its name in a sentence. */
export function messageLabelAndName(message: Message): readonly [label: string, name: string] {
  switch (message.type) {
    case "pre_vote_request":
      return ["pre-vote?", `a pre-vote request for term ${message.term}`];
    case "vote_request":
      return ["vote?", `RequestVote for term ${message.term}`];
    case "pre_vote_response":
      return message.granted ? ["yes", "a pre-vote"] : ["no", "a refused pre-vote"];
    case "vote_response":
      return message.granted ? ["vote", "a vote"] : ["no", "a refused vote"];
    case "append_request": {
      const first = message.previous.index + 1;
      const last = message.previous.index + message.entries.length;
      if (last < first) return ["probe", "an empty AppendEntries"];
      const range = first === last ? last : `${first}–${last}`;
      return [`append ${range}`, `AppendEntries with ${describeEntryRange(first, last)}`];
    }
    case "append_accepted":
      return [`ack ${message.matchIndex}`, `the acknowledgement of entry ${message.matchIndex}`];
    case "append_rejected":
      return ["reject", "a rejected AppendEntries"];
    case "heartbeat_request":
      return ["heartbeat", "a heartbeat"];
    case "snapshot_request":
      return ["snapshot", `InstallSnapshot up to entry ${message.chunk.meta.last.index}`];
    case "timeout_now":
      return ["take over", "TimeoutNow"];
    default: {
      const name = message.type.replaceAll("_", " ");
      return [name.endsWith("response") ? "reply" : name.replace(" request", ""), `the ${name}`];
    }
  }
}

/** Returns a title for a client request, such as "Write x=2 at n1". */
export function requestName({ kind, node, value }: ClientRequest): string {
  return `${
    { write: `Write x=${value}`, read: "Read", "stale-read": "Stale read" }[kind]
  } at ${node}`;
}

/** Describes the outcome of a request. */
export function describeRequestOutcome(
  { kind, outcome, value, holders, reason }: ClientRequest,
): string {
  if (outcome === "waiting") return "waiting";
  if (outcome === "unknown") return "outcome unknown, it may still take effect";
  if (outcome === "failed") return `failed without effect (${reason?.replaceAll("_", " ")})`;
  return kind === "write" ? `acknowledged, on ${describeDisks(holders)}` : `returned x=${value}`;
}

/** Returns a node id, shortened to its last characters if it is too long for the diagram. */
export function truncateNodeId(id: string): string {
  return id.length > 8 ? `…${id.slice(-7)}` : id;
}
