// Administrative requests: membership changes and leadership transfers. Any node accepts them, and
// the leader executes them. A request ends when its change is complete. Like a command, it is sent
// to the next leader once the log proves that it had no effect.

import { unreachable } from "../../assert.ts";
import { isJoint, isVoter } from "../../raft/membership/configuration.ts";
import type { Entry, ProposalId } from "../../raft/entry.ts";
import type { LogIndex, LogPosition, NodeId, Term } from "../../raft/ids.ts";
import type {
  AdminRequest,
  AdminResult,
  ForwardAdminRequest,
  ForwardAdminResponse,
} from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { ForwardedRequest } from "./forwarded_requests.ts";
import { type ForwardingOptions, ForwardingQueue } from "./forwarding_queue.ts";
import type { RequestId } from "../inputs_and_outputs.ts";
import { type Origin, proposalIdOf, type RequestWithOrigin } from "./origin.ts";
import type { ReplicaOutput } from "../output.ts";

/** The event that completes a request which the leader has started. */
type CompletionCondition =
  /**
   * Waits for the change's first entry, at `position`, to commit, and then for the final
   * configuration.
   */
  | { readonly kind: "entry"; readonly position: LogPosition }
  /** Waits for the final configuration to commit. */
  | { readonly kind: "configuration" }
  /** Waits for another node to be elected leader. */
  | { readonly kind: "leader" };

interface StartedRequest extends RequestWithOrigin<AdminRequest> {
  completion: CompletionCondition;
}

/**
 * A request that a peer has forwarded times out after this many milliseconds. No client waits longer.
 */
const FORWARDED_REQUEST_TIMEOUT_MS = 60_000;

/**
 * Tracks the membership changes and leadership transfers that a replica has accepted, until they
 * end.
 */
export class AdminRequests {
  readonly #output: ReplicaOutput<unknown>;
  readonly #queue: ForwardingQueue<AdminRequest>;
  #started: StartedRequest[] = [];
  #appliedTerm = 0;

  constructor(options: ForwardingOptions<unknown>) {
    this.#output = options.output;
    this.#queue = new ForwardingQueue({
      ...options,
      sizeOf: () => 0,
      toMessage: (header, { body }) => ({ type: "order_request", ...header, order: body }),
      responseType: "order_response",
    });
  }

  /** The number of requests that have not ended. */
  get pendingCount(): number {
    return this.#queue.count + this.#started.length;
  }

  /** Adds a client's request. */
  add(requestId: RequestId, request: AdminRequest, deadlineMs: number): void {
    this.#queue.add({ kind: "client", requestId, deadlineMs, tracedFromMs: null }, request);
  }

  /** Adds a request that a peer forwards for its client. */
  addForwarded(from: NodeId, request: ForwardAdminRequest, nowMs: number): void {
    const { sender, requestId, term } = request;
    const named = { kind: "peer", from, sender, requestId, term } as const;
    const deadlineMs = nowMs + FORWARDED_REQUEST_TIMEOUT_MS;
    this.#queue.addForwarded({ ...named, deadlineMs, tracedFromMs: null }, request.order);
  }

  /** Starts the waiting requests, or forwards them to the leader. */
  flush(
    node: RaftNode<unknown>,
    host: { readonly nowMs: number; readonly isUp: (peer: NodeId) => boolean },
  ): void {
    if (this.#queue.count > 0) this.#endFulfilledTransfers(node);
    const start = ({ origin, body }: RequestWithOrigin<AdminRequest>): "hold" | void => {
      // A leader refuses changes until it has committed an entry of its term.
      if (body.kind === "change_membership" && this.#appliedTerm < node.term) return "hold";
      const started = startRequest(node, body, proposalIdOf(origin));
      if (started === "hold") return started;
      if ("completion" in started) this.#started.push({ origin, body, ...started });
      else this.#end(origin, started.result);
    };
    this.#queue.flush(node, { nowMs: host.nowMs, isUp: host.isUp, start });
  }

  /** Handles the leader's response to a forwarded request. */
  onResponse(
    response: ForwardAdminResponse,
    timing: { readonly nowMs: number; readonly backoffMs: number },
  ): void {
    const request = this.#queue.onResponse(response, timing);
    if (request !== null) this.#end(request.origin, response.end);
  }

  /**
   * Handles an applied entry. If it is the first entry of a pending membership change, that request
   * now waits for the final configuration.
   */
  onApplied(entry: Entry): void {
    if (entry.kind !== "configuration") return;
    const forwarded = this.#queue.onApplied(entry);
    if (forwarded !== null) {
      const { origin, body } = forwarded;
      this.#started.push({ origin, body, completion: { kind: "configuration" } });
    }
    this.#onCommitted(entry);
  }

  /**
   * Called when the node has applied up to `term`. Retries the changes of earlier terms that were
   * not applied, since they can no longer take effect.
   */
  onTermApplied(term: Term): void {
    this.#appliedTerm = term;
    this.#queue.onTermApplied(term);
    for (const request of this.#takeUncommitted((at) => at.term < term)) this.#queue.retry(request);
  }

  /**
   * Handles an installed snapshot that covers the entries up to `last`. A change that began among
   * those entries may or may not be in the snapshot.
   */
  onSnapshotInstalled(last: LogPosition): void {
    this.#queue.onSnapshotInstalled(last.term);
    this.#onCommitted(last);
    const skipped = this.#takeUncommitted(({ index }) => index <= last.index);
    for (const { origin } of skipped) this.#queue.fail(origin, "unknown");
  }

  /**
   * Handles a closed connection to `peer`. The log must now reveal the outcome of the requests that
   * were forwarded to it.
   */
  onPeerDown(peer: NodeId): void {
    this.#queue.onPeerDown(peer);
  }

  /** Ends the started requests that are complete. */
  advance(node: RaftNode<unknown>, appliedIndex: LogIndex): void {
    if (this.#started.length === 0) return;
    this.#started = this.#started.filter(({ origin, completion }) => {
      const result = resultIfComplete(completion, node, appliedIndex);
      if (result !== null) this.#end(origin, result);
      return result === null;
    });
  }

  /** Ends the requests whose deadline has passed. */
  expire(nowMs: number): void {
    this.#queue.expire(nowMs);
    this.#started = this.#started.filter(({ origin }) => {
      const isPending = origin.deadlineMs > nowMs;
      if (!isPending) this.#queue.fail(origin, "timeout");
      return isPending;
    });
  }

  /** Fails the waiting requests, since the node stops. */
  stop(): void {
    this.#queue.stop();
  }

  #onCommitted({ index, term }: LogPosition): void {
    for (const started of this.#started) {
      const { completion } = started;
      const at = completion.kind === "entry" ? completion.position : null;
      if (at?.index === index && at.term === term) started.completion = { kind: "configuration" };
    }
  }

  /**
   * Removes and returns the started changes whose first entry is not applied yet, and whose
   * position satisfies `matches`.
   */
  #takeUncommitted(matches: (position: LogPosition) => boolean): readonly StartedRequest[] {
    const isMeant = ({ completion }: StartedRequest) =>
      completion.kind === "entry" && matches(completion.position);
    const taken = this.#started.filter(isMeant);
    this.#started = this.#started.filter((started) => !isMeant(started));
    return taken;
  }

  /**
   * Completes the forwarded leadership transfers whose goal an election has achieved. A transfer
   * writes no log entry, so the log cannot reveal its outcome.
   */
  #endFulfilledTransfers({ leaderId, term }: RaftNode<unknown>): void {
    if (leaderId === null) return;
    const isFulfilled = ({ body, to, term: named }: ForwardedRequest<AdminRequest>) =>
      body.kind === "transfer_leadership" && named < term &&
      (body.target === null ? leaderId !== to : leaderId === body.target);
    for (const { origin } of this.#queue.takeForwarded(isFulfilled)) {
      this.#end(origin, { kind: "leadership_transferred", leaderId, term });
    }
  }

  #end(origin: Origin, result: AdminResult): void {
    if (result.kind === "failed") return this.#queue.fail(origin, result.reason);
    if (origin.kind === "client") {
      this.#output.reply({ ...result, requestId: origin.requestId });
    } else if (origin.kind === "peer") {
      const { from, sender, requestId } = origin;
      this.#output.send(from, { type: "order_response", sender, requestId, end: result });
    }
  }
}

/**
 * Starts a request on the leader. Returns the event to wait for, or the result if the request has
 * already ended.
 */
function startRequest(
  node: RaftNode<unknown>,
  request: AdminRequest,
  id: ProposalId,
): Pick<StartedRequest, "completion"> | { readonly result: AdminResult } | "hold" {
  switch (request.kind) {
    case "change_membership": {
      const result = node.changeMembership(request.change, request.expectedIndex, id);
      if (result.kind === "appended") {
        return { completion: { kind: "entry", position: result.position } };
      }
      const { reason } = result;
      if (reason === "awaiting_voters") return "hold";
      return reason === "not_leader" || reason === "handing_over"
        ? { result: { kind: "failed", reason: "not_leader" } }
        : { result: { kind: "membership_refused", reason } };
    }
    case "transfer_leadership":
      return startTransfer(node, request.target);
    default:
      return unreachable(request);
  }
}

function startTransfer(
  node: RaftNode<unknown>,
  target: NodeId | null,
): Pick<StartedRequest, "completion"> | { readonly result: AdminResult } {
  const { configuration, term } = node;
  if (target === node.id) {
    return { result: { kind: "leadership_transferred", leaderId: target, term } };
  }
  if (target !== null && !configuration.members.some(({ id }) => id === target)) {
    return { result: { kind: "transfer_refused", reason: "unknown_member" } };
  }
  if (target !== null && !isVoter(configuration, target)) {
    return { result: { kind: "transfer_refused", reason: "not_a_voter" } };
  }
  return node.transferLeadership(target)
    ? { completion: { kind: "leader" } }
    : { result: { kind: "transfer_refused", reason: "no_heir" } };
}

/** Returns the result of a started request, or null if it is not complete. */
function resultIfComplete(
  completion: CompletionCondition,
  node: RaftNode<unknown>,
  appliedIndex: LogIndex,
): AdminResult | null {
  if (completion.kind === "leader") {
    if (node.isHandingOver) return null;
    if (node.role === "leader") return { kind: "transfer_refused", reason: "not_taken_over" };
    const { leaderId, term } = node;
    return leaderId === null ? null : { kind: "leadership_transferred", leaderId, term };
  }
  if (completion.kind === "entry") return null;
  const { configuration, configurationIndex } = node;
  if (isJoint(configuration) || configurationIndex > appliedIndex) return null;
  return { kind: "membership_changed", index: configurationIndex, configuration };
}
