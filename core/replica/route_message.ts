// Routes the peer messages that are not part of Raft itself to the components of the replica that
// handle them.

import { unreachable } from "../assert.ts";
import type { LogIndex, NodeId } from "../raft/ids.ts";
import type { Instant } from "../raft/instant.ts";
import type { NodeStatus, ReplicaMessage } from "../raft/message.ts";
import type { ReplicaComponents } from "./components.ts";

/** A received message, with the time and the node's state at its arrival. */
interface ReceivedMessage {
  readonly from: NodeId;
  readonly message: ReplicaMessage;
  readonly now: Instant;
  /** The last applied entry, or null while a received snapshot replaces the state. */
  readonly stateIndex: LogIndex | null;
  /** Returns the status of this node. */
  readonly status: () => NodeStatus;
}

/** Passes a message to the component that handles its type. */
export function routeMessage<Result>(
  parts: ReplicaComponents<Result>,
  { from, message, now, stateIndex, status }: ReceivedMessage,
): void {
  const timing = { nowMs: now.monotonicMs, backoffMs: parts.heartbeatMs / 2 };
  switch (message.type) {
    case "forward_request":
      return parts.proposals.addForwarded(from, message, timing.nowMs);
    case "forward_response":
      return parts.proposals.onResponse(message, timing);
    case "order_request":
      return parts.admin.addForwarded(from, message, timing.nowMs);
    case "order_response":
      return parts.admin.onResponse(message, timing);
    case "read_index_request": {
      const { requestId, lease } = message;
      return parts.node.read({ kind: "peer", from, requestId }, { lease, from });
    }
    case "read_index_response":
      return parts.reads.onResponse(message.requestId, message.granted, timing);
    case "status_request":
      return parts.queries.respond(from, message.requestId, status());
    case "report_request":
    case "report_response":
    case "backup_report":
    case "host_report":
    case "machine_report":
      parts.maintenance.wake();
      return parts.reports?.onMessage(from, message, now);
    case "state_hash":
      return parts.checker.onMessage(from, message, stateIndex);
    case "comparison_request":
    case "comparison_start":
    case "comparison_hash":
      return parts.contents.onMessage(from, message, { ...timing, appliedIndex: stateIndex });
    case "entries_request":
    case "entries_response":
    case "snapshot_supply":
      return parts.repairs.onMessage(from, message);
    case "status_response":
      return parts.queries.onResponse(from, message.requestId, message.status);
    default:
      return unreachable(message);
  }
}
