// The text labels in the cluster diagram, limited to the parts that the lesson has explained.

import type { Message } from "@raftkv/core/raft";
import type { VisibleParts } from "../parts.ts";
import type { ClientRequest, Frame, NodeView } from "../record/frame.ts";
import { isIdleClusterMessage, messageLabelAndName, roleName } from "../record/wording.ts";
import { labelOfWrite } from "../run/register.ts";

/** The text labels of a node in the diagram. Each may be empty. */
interface NodeCaptions {
  readonly value: string;
  readonly term: string;
  readonly role: string;
  readonly faults: string;
  readonly activity: string;
}

/** The text labels of the client's latest request in the diagram. */
interface RequestCaptions {
  /** The label of the arrow: the request until it succeeds, and then the response. */
  readonly message: string;
  /**
   * The label above the client: "waits", "refused" or "no answer". Empty once the request has
   * succeeded.
   */
  readonly state: string;
}

/**
 * Returns the role to draw for a node. A role that the lesson has not explained yet is drawn as
 * follower.
 */
export function drawnRoleOf({ role }: NodeView, shown: VisibleParts): NodeView["role"] {
  const isExplained = role === "down" || shown.has("terms") ||
    (role === "leader" && shown.has("roles"));
  return isExplained ? role : "follower";
}

/** Returns the text labels of a node in the diagram. */
export function nodeCaptions(node: NodeView, shown: VisibleParts): NodeCaptions {
  const { copy, term } = node;
  const mark = shown.has("pending") && !copy?.isCommitted ? "?" : "";
  return {
    value: copy === null ? "" : copy.label + mark,
    term: shown.has("terms") ? `${term < 100 ? "term " : "t"}${term}` : "",
    role: roleCaption(node, shown),
    faults: faultsCaption(node),
    activity: shown.has("terms") ? activityCaption(node) : "",
  };
}

/** Returns the label of a message in the diagram: empty for an unlabelled arrow, or null to hide it. */
export function messageCaption(message: Message, shown: VisibleParts): string | null {
  if (isIdleClusterMessage(message)) return shown.has("heartbeats") ? "" : null;
  const isExplained = shown.has("entries") ||
    (shown.has("terms") && message.type.startsWith("pre_vote_")) ||
    (shown.has("votes") && message.type.startsWith("vote_"));
  if (isExplained) return messageLabelAndName(message)[0];
  if (message.type !== "append_request") return "";
  const write = message.entries.findLast(({ kind }) => kind === "command");
  return write === undefined ? "" : labelOfWrite(write.payload);
}

/** Returns the latest request, unless it had ended by the frame `start`. */
export function activeRequest(frame: Frame, start: Frame): ClientRequest | undefined {
  const request = frame.requests.at(-1);
  const isOld = request === start.requests.at(-1) && request?.outcome !== "waiting";
  return isOld ? undefined : request;
}

/** Returns the text labels of a client request in the diagram. */
export function requestCaptions({ kind, outcome, value }: ClientRequest): RequestCaptions {
  if (outcome === "ok") {
    return { message: kind === "write" ? `x=${value} done` : `x is ${value}`, state: "" };
  }
  const isRefused = kind === "write" && outcome === "failed";
  return {
    message: kind === "write" ? `set x=${value}` : "get x",
    state: outcome === "waiting" ? "waits" : isRefused ? "refused" : "no answer",
  };
}

function roleCaption(node: NodeView, shown: VisibleParts): string {
  if (node.role === "down" || shown.has("terms")) return roleName(node);
  if (shown.has("votes") && node.role.endsWith("candidate")) return "asks for votes";
  return shown.has("roles") ? drawnRoleOf(node, shown) : "";
}

function faultsCaption({ disk, clockRate, isPaused }: NodeView): string {
  return [
    isPaused && "frozen",
    disk === "hung" && "disk hung",
    disk === "full" && "low on space",
    clockRate !== 1 && `clock ${+clockRate.toFixed(2)}×`,
  ].filter(Boolean).join(", ");
}

function activityCaption({ role, disk, votes, voters, votedFor, leaderId }: NodeView): string {
  if (disk === "syncing") return "writing to disk";
  if (role.endsWith("candidate")) {
    return `${votes.length} of ${voters.length} ${role === "candidate" ? "votes" : "pre-votes"}`;
  }
  return role === "follower" && leaderId === null && votedFor !== null
    ? `voted for ${votedFor}`
    : "";
}
