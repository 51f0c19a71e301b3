// Collects the status of every member for clients. A member gets one request at a time, and its response
// serves all clients that wait.

import type { Member } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import type { NodeStatus } from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { RequestId } from "../inputs_and_outputs.ts";
import type { ReplicaOutput } from "../output.ts";

/** Returns the status of a node. */
export function statusOf(
  node: RaftNode<unknown>,
  state: Pick<NodeStatus, "appliedIndex" | "revision">,
): NodeStatus {
  // A leader that becomes a learner leads until that configuration is committed.
  const isLearner = node.role === "follower" && node.configuration.learners.includes(node.id);
  return {
    id: node.id,
    role: isLearner ? "learner" : node.role,
    term: node.term,
    leaderId: node.leaderId,
    lastIndex: node.lastIndex,
    commitIndex: node.commitIndex,
    appliedIndex: state.appliedIndex,
    snapshotIndex: node.snapshotIndex,
    revision: state.revision,
  };
}

interface PendingClusterStatusQuery {
  readonly members: readonly Member[];
  readonly statuses: Map<NodeId, NodeStatus>;
  readonly awaited: Set<NodeId>;
  readonly deadlineMs: number;
}

/** Maximum number of pending queries. */
const PENDING_QUERIES_MAX = 10_000;

/** Collects the status of all members for the clients that have asked for it. */
export class ClusterStatusCollector {
  readonly #queries = new Map<RequestId, PendingClusterStatusQuery>();
  /** For each member, the request that awaits its response, and when that was last sent. */
  readonly #sent = new Map<NodeId, { readonly requestId: number; readonly atMs: number }>();
  readonly #repeatMs: number;
  readonly #output: ReplicaOutput<unknown>;
  #lastRequestId = 0;

  /** @param repeatMs Milliseconds after which a new query repeats a request without a response. */
  constructor(repeatMs: number, output: ReplicaOutput<unknown>) {
    this.#repeatMs = repeatMs;
    this.#output = output;
  }

  get pendingCount(): number {
    return this.#queries.size;
  }

  /** Adds a client's query. It waits for the members that are connected. */
  add(
    requestId: RequestId,
    options: {
      readonly members: readonly Member[];
      readonly own: NodeStatus;
      readonly isUp: (peer: NodeId) => boolean;
      readonly nowMs: number;
      readonly deadlineMs: number;
    },
  ): void {
    const { members, own, isUp, nowMs, deadlineMs } = options;
    if (this.#queries.size >= PENDING_QUERIES_MAX) {
      this.#output.fail(requestId, "overloaded");
      return;
    }
    const awaited = new Set(members.map((member) => member.id).filter(isUp));
    for (const peer of awaited) this.#maybeRequest(peer, nowMs);
    const statuses = new Map([[own.id, own]]);
    this.#queries.set(requestId, { members, statuses, awaited, deadlineMs });
    this.#maybeEnd(requestId);
  }

  /** Sends this node's status to a member. */
  respond(to: NodeId, requestId: RequestId, status: NodeStatus): void {
    this.#output.send(to, { type: "status_response", requestId, status });
  }

  /** Handles the status of a member. */
  onResponse(from: NodeId, requestId: number, status: NodeStatus): void {
    // Ignore a duplicate of an earlier response, which predates the current queries.
    if (this.#sent.get(from)?.requestId !== requestId) return;
    this.#sent.delete(from);
    for (const [id, query] of this.#queries) {
      if (!query.awaited.delete(from)) continue;
      query.statuses.set(from, status);
      this.#maybeEnd(id);
    }
  }

  /** Stops waiting for `peer`, since the connection to it closed. */
  onPeerDown(peer: NodeId): void {
    this.#sent.delete(peer);
    for (const [requestId, query] of this.#queries) {
      if (query.awaited.delete(peer)) this.#maybeEnd(requestId);
    }
  }

  /** Ends the queries whose deadline has passed, with the statuses that have arrived. */
  expire(nowMs: number): void {
    for (const [requestId, query] of this.#queries) {
      if (query.deadlineMs <= nowMs) this.#end(requestId, query);
    }
  }

  #maybeRequest(peer: NodeId, nowMs: number): void {
    const sent = this.#sent.get(peer);
    if (sent !== undefined && nowMs - sent.atMs < this.#repeatMs) return;
    // A repeated request has the same id, so that a slow response to the first one counts.
    const requestId = sent?.requestId ?? ++this.#lastRequestId;
    this.#sent.set(peer, { requestId, atMs: nowMs });
    this.#output.send(peer, { type: "status_request", requestId });
  }

  #maybeEnd(requestId: RequestId): void {
    const query = this.#queries.get(requestId);
    if (query !== undefined && query.awaited.size === 0) this.#end(requestId, query);
  }

  #end(requestId: RequestId, query: PendingClusterStatusQuery): void {
    this.#queries.delete(requestId);
    this.#output.reply({
      kind: "cluster_status",
      requestId,
      nodes: query.members.map((member) => ({
        member,
        status: query.statuses.get(member.id) ?? null,
      })),
    });
  }
}
