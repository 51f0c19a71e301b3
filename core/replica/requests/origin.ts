// The senders of the requests that a leader executes.

import type { ProposalId } from "../../raft/entry.ts";
import type { NodeId, Term } from "../../raft/ids.ts";
import type { RequestId } from "../inputs_and_outputs.ts";

/** The sender of a request, who gets its result. */
export type Origin = ClientOrigin | PeerOrigin | MaintenanceCommandOrigin;

/** A client of this node. */
export interface ClientOrigin {
  readonly kind: "client";
  readonly requestId: RequestId;
  readonly deadlineMs: number;
  /** The time of arrival if the client asked for timings, else null. */
  readonly tracedFromMs: number | null;
  /** The first of the earlier requests that this one must not overtake. */
  readonly followsId?: RequestId | undefined;
}

/** A peer that forwards a request of its client. */
export interface PeerOrigin {
  readonly kind: "peer";
  readonly from: NodeId;
  readonly sender: number;
  readonly requestId: number;
  /** The term in which the peer believes this node to be the leader. */
  readonly term: Term;
  readonly deadlineMs: number;
  /** The time of arrival if the client asked for timings, else null. */
  readonly tracedFromMs: number | null;
}

/** This node itself, which proposes a maintenance command of its state machine. */
interface MaintenanceCommandOrigin {
  readonly kind: "own";
  readonly deadlineMs: number;
  readonly onEnd: () => void;
}

/** A command or an administrative request, with its sender. */
export interface RequestWithOrigin<Body> {
  readonly origin: Origin;
  readonly body: Body;
}

/**
 * The proposal id of every request that was not forwarded. The leader recognizes those entries by
 * their index and term.
 */
const LOCAL_PROPOSAL_ID: ProposalId = { sender: 0, requestId: 0 };

/** Returns the id for the log entry of a request. */
export function proposalIdOf(origin: Origin): ProposalId {
  if (origin.kind !== "peer") return LOCAL_PROPOSAL_ID;
  return { sender: origin.sender, requestId: origin.requestId };
}
