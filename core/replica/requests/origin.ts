// The senders of the requests that a leader executes.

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
