// Forwarding: how a request reaches the leader from any node, and takes effect at most once.
//
// Only the leader appends to the log, but a client should need one URL and no redirects. So a
// follower sends its clients' requests to the leader. If the leader fails or the link breaks, the
// follower does not know whether they were appended. Sending them again could apply them twice, and
// failing them would show every election to the clients. Sessions do not help, since plain HTTP and
// etcd's API have none. Equal content proves nothing either: two clients may send the same write.
//
// The follower therefore learns the outcome from its own log. A request has an id: a random number
// of the forwarding process, and a counter. It also names the term of the intended leader, which
// copies the id into the entry. Then one of these happens:
//
// 1. The leader responds, or the follower applies an entry with that id. The client gets the
//    result.
// 2. The receiver responds that it does not lead. The request waits for a leader again.
// 3. The follower applies an entry of a later term without having seen the id. Terms never decrease
//    along a log, so the request can never take effect. The follower proposes it again.
// 4. No response comes, and the request may have been applied unnoticed, in a snapshot. Or its
//    deadline passes. The client is told that the outcome is unknown.
//
// Invariants (rules P-1 to P-5 and P-9 to P-11 in ../../raft/RULES.md):
//
// - A leader accepts each id once, and only in the term that the request names. So a follower may
//   send its requests again when a link returns within the term.
// - A request travels one hop. A node never forwards what a peer has sent it.
// - New requests wait while those of an earlier term are undecided, so that writes keep their
//   order.
// - A request that follows others is not started or sent once one of those may have failed. The client
//   would retry that one, which would then take effect last.
// - The id is stored beside the payload, and changes no state, hash or limit. Entries from before
//   cluster version 5 have none. It takes about 11 bytes, or 2 for a write that was not forwarded.
//
// This file has the queue of the requests that wait for a leader or were sent to one. Commands
// (proposals.ts) and administrative requests (admin_requests.ts) each have such a queue.

import { invariant, unreachable } from "../../assert.ts";
import type { Entry } from "../../raft/entry.ts";
import type { NodeId, Term } from "../../raft/ids.ts";
import type {
  ForwardAdminResponse,
  ForwardResponse,
  Message,
  ProposalFailure,
} from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";
import { type ForwardedRequest, ForwardedRequests } from "./forwarded_requests.ts";
import { NotLeaderBackoff } from "./not_leader_backoff.ts";
import type { Origin, PeerOrigin, RequestWithOrigin } from "./origin.ts";
import type { ReplicaOutput } from "../output.ts";
import { RequestDeduplicator } from "./request_deduplicator.ts";

/** Options shared by `Proposals` and `AdminRequests`, which both forward requests to the leader. */
export interface ForwardingOptions<Result> {
  readonly output: ReplicaOutput<Result>;
  /**
   * A random id of this process, which differs from that of every earlier run. It is part of the
   * proposal id of each request that this node forwards.
   */
  readonly sender: number;
  /** The term that storage recovered. An earlier run of this node may have led in it. */
  readonly termAtStart: Term;
}

/** The options in which the queue of commands and the queue of administrative requests differ. */
interface QueueOptions<Body> extends ForwardingOptions<unknown> {
  readonly sizeOf: (body: Body) => number;
  readonly toMessage: (
    header: { readonly sender: number; readonly requestId: number; readonly term: Term },
    request: ForwardedRequest<Body>,
  ) => Message;
  readonly responseType: (ForwardResponse | ForwardAdminResponse)["type"];
}

/** Maximum number of requests in a queue. */
export const FORWARDING_QUEUE_REQUESTS_MAX = 10_000;

/**
 * Maximum total size of the requests in a queue, which retries and the state machine's own commands
 * may exceed. It equals a leader's default limit on uncommitted bytes.
 */
const QUEUED_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Maximum total size of the requests in flight to one leader. A larger request is sent only when no
 * other is in flight.
 */
const IN_FLIGHT_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Holds requests until a leader is known, then starts them on this node or forwards them, and
 * retries those that provably had no effect.
 */
export class ForwardingQueue<Body> {
  readonly #options: QueueOptions<Body>;
  readonly #received = new RequestDeduplicator();
  readonly #backoff = new NotLeaderBackoff();
  #waiting: RequestWithOrigin<Body>[] = [];
  /**
   * Whether retried requests were added to `#waiting`, which must then be sorted back into arrival
   * order.
   */
  #isUnsorted = false;
  readonly #forwarded: ForwardedRequests<Body>;
  /** Whether a link broke while forwarded requests were open, so that they must be sent again. */
  #needsResend = false;
  #bytes = 0;
  /**
   * Whether there is a leader, and the waiting requests are held up only by its earlier work. A
   * request that times out then fails as `overloaded` instead of `no_leader`.
   */
  #isLeaderBusy = false;
  /** Whether `#waiting` may contain a request from a peer or from this node's state machine. */
  #mayHaveNonClientRequests = false;
  #isHolding = false;
  #isStopping = false;
  /** The highest id among the failed requests that their clients may retry. */
  #lastFailedId = -Infinity;

  constructor(options: QueueOptions<Body>) {
    this.#options = options;
    this.#forwarded = new ForwardedRequests(options.sizeOf);
  }

  /** The number of waiting and forwarded requests. */
  get count(): number {
    return this.#waiting.length + this.#forwarded.count;
  }

  /**
   * Whether this node, as the leader, has held back a request and those behind it, because `start`
   * returned "hold".
   */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Adds a request, or fails it if the queue is full. */
  add(origin: Origin, body: Body): void {
    const sizeBytes = this.#options.sizeOf(body);
    const isFull = this.count >= FORWARDING_QUEUE_REQUESTS_MAX ||
      this.#bytes + sizeBytes > QUEUED_BYTES_MAX;
    // The state machine's own commands are always accepted, since other requests may be waiting for
    // the memory that they free.
    if (isFull && origin.kind !== "own") return this.fail(origin, "overloaded");
    this.#bytes += sizeBytes;
    this.#mayHaveNonClientRequests ||= origin.kind !== "client";
    this.#waiting.push({ origin, body });
  }

  /** Adds a request that a peer forwards. */
  addForwarded(origin: PeerOrigin, body: Body): void {
    const { from, sender, requestId, term } = origin;
    // Only the first copy gets a response. A second response could contradict it.
    if (!this.#received.isFirst(`${from}/${sender}`, requestId)) return;
    // An earlier run may have led in that term and accepted a copy of this request. The peer would
    // send it again after `not_leader`, and it would take effect twice.
    if (term <= this.#options.termAtStart) this.fail(origin, "unknown");
    else if (this.#isStopping) this.fail(origin, "not_leader");
    else this.add(origin, body);
  }

  /**
   * Starts the waiting requests if this node leads, else forwards them to the leader. They keep
   * waiting during a leadership transfer. If `start` returns "hold" for a request, that one and those
   * behind it keep waiting too, except for the state machine's own. If it returns "skip", only that
   * one does.
   *
   * They also wait while requests of an earlier term are undecided: either forwarded ones, or
   * entries in this node's own log (`isUndecided`). Those requests may be proposed again, and must
   * then come first.
   */
  flush(
    node: Pick<RaftNode<unknown>, "role" | "term" | "leaderId" | "isHandingOver">,
    { nowMs, isUp, start, isUndecided = false }: {
      readonly nowMs: number;
      readonly isUp: (peer: NodeId) => boolean;
      readonly start: (request: RequestWithOrigin<Body>) => "hold" | "skip" | void;
      readonly isUndecided?: boolean;
    },
  ): void {
    const { role, leaderId, term } = node;
    const mustWait = isUndecided || this.#forwarded.isUndecidedBefore(term);
    this.#isLeaderBusy = role === "leader" && !node.isHandingOver && !mustWait;
    this.#isHolding = false;
    if (this.#isUnsorted) this.#waiting.sort((a, b) => arrivalOrderOf(a) - arrivalOrderOf(b));
    this.#isUnsorted = false;
    if (role === "leader") {
      if (this.#isLeaderBusy && this.#waiting.length > 0) this.#start(node, start);
      return;
    }
    // A request is forwarded once. The peer that sent it looks for the leader itself.
    if (this.#mayHaveNonClientRequests) {
      this.#failWaiting("not_leader", ({ kind }) => kind !== "client");
    }
    this.#mayHaveNonClientRequests = false;
    if (mustWait || leaderId === null || !isUp(leaderId)) return;
    if (this.#needsResend) this.#resend(term);
    if (this.#waiting.length === 0 || this.#backoff.isDelayed(leaderId, nowMs)) return;
    this.#forward({ to: leaderId, term, atMs: nowMs });
  }

  /**
   * Keeps the requests waiting until the next `flush`, since this node is the leader and its disk
   * is busy.
   */
  postpone(): void {
    this.#isLeaderBusy = true;
  }

  /**
   * Queues a request again that provably had no effect. This applies only to this node's clients, and
   * not while the node stops. A request of a peer or of the state machine fails as `lost`, and its
   * sender decides whether to retry.
   */
  retry({ origin, body }: RequestWithOrigin<Body>): void {
    if (origin.kind !== "client") return this.fail(origin, "lost");
    if (this.#isStopping) return this.fail(origin, "stopping");
    this.#bytes += this.#options.sizeOf(body);
    this.#waiting.push({ origin, body });
    this.#isUnsorted = true;
  }

  /**
   * Handles the response to a forwarded request. If the receiver was not the leader, or stops, the
   * request waits for another one.
   *
   * @returns The request if it has a result, else null.
   */
  onResponse(
    { sender, requestId, end }: ForwardResponse | ForwardAdminResponse,
    { nowMs, backoffMs }: { readonly nowMs: number; readonly backoffMs: number },
  ): ForwardedRequest<Body> | null {
    const request = this.#forwarded.get(requestId);
    if (sender !== this.#options.sender || request === undefined) return null;
    if (end.kind !== "failed") return this.#take(request);
    const { reason } = end;
    if (reason === "unknown" || reason === "lost") {
      request.fallbackFailure = reason;
      if (this.#isOutcomeLost(request)) this.#giveUp(request);
      return null;
    }
    // A request that was sent again may be refused by another process than the one that got the
    // first copy, so that refusal proves nothing. The exceptions are these two reasons, which only
    // the leader of the term gives.
    const isOfLeader = reason === "quota_exceeded" || reason === "storage_full";
    if (request.fallbackFailure !== null && !isOfLeader) return null;
    this.#take(request);
    if (reason === "not_leader" || reason === "stopping") {
      this.#backoff.note(request.to, nowMs + backoffMs);
      this.retry(request);
    } else this.fail(request.origin, reason);
    return null;
  }

  /**
   * Handles an applied entry of the kind that this queue forwards. Returns the forwarded request
   * that the entry carries, or null.
   */
  onApplied({ term, proposal }: Entry): ForwardedRequest<Body> | null {
    if (proposal?.sender !== this.#options.sender) return null;
    const request = this.#forwarded.requestOf(proposal.requestId, term);
    return request === undefined ? null : this.#take(request);
  }

  /**
   * Handles an installed snapshot whose last entry is of `term`. It may contain forwarded requests.
   */
  onSnapshotInstalled(term: Term): void {
    this.#forwarded.onSnapshotInstalled(term);
  }

  /**
   * Called when the node has applied up to `term`. Retries the forwarded requests of earlier terms
   * that provably had no effect.
   */
  onTermApplied(term: Term): void {
    for (const request of this.#forwarded.onTermApplied(term)) this.retry(this.#take(request));
  }

  /** Removes the forwarded requests that match, and returns them. */
  takeForwarded(matches: (request: ForwardedRequest<Body>) => boolean): ForwardedRequest<Body>[] {
    return this.#forwarded.filter(matches).map((request) => this.#take(request));
  }

  /**
   * Handles a closed connection to `peer`. Responses may be lost, so the log must now reveal the
   * outcome of the requests that were forwarded to it.
   */
  onPeerDown(peer: NodeId): void {
    for (const request of this.#forwarded.filter(({ to }) => to === peer)) {
      request.fallbackFailure ??= "unknown";
      this.#needsResend = true;
    }
    this.#giveUpLostOutcomes();
  }

  /**
   * Stops expecting responses to the requests that were sent to a former leader before `sinceMs`.
   * That leader's machine may be dead, and this lets their clients retry long before the broken
   * link is detected.
   */
  abandonFormerLeaders(leaderId: NodeId, sinceMs: number): void {
    const silent = this.#forwarded.filter(({ to, atMs }) => to !== leaderId && atMs < sinceMs);
    for (const request of silent) request.fallbackFailure ??= "unknown";
  }

  /**
   * Fails the requests whose deadline has passed, and those whose outcome can no longer be
   * determined.
   */
  expire(nowMs: number): void {
    const reason = this.#isLeaderBusy || this.#isHolding ? "overloaded" : "no_leader";
    this.#failWaiting(reason, ({ deadlineMs }) => deadlineMs <= nowMs);
    const expired = this.takeForwarded(({ origin }) => origin.deadlineMs <= nowMs);
    for (const { origin } of expired) this.fail(origin, "timeout");
    this.#giveUpLostOutcomes();
  }

  /** Fails the waiting requests, since the node stops. */
  stop(): void {
    this.#isStopping = true;
    this.#failWaiting("not_leader", ({ kind }) => kind === "peer");
    this.#failWaiting("stopping", () => true);
    this.#giveUpLostOutcomes();
  }

  /** Sends a failure to the request's origin. */
  fail(origin: Origin, reason: ProposalFailure | "timeout"): void {
    const { output, responseType: type } = this.#options;
    switch (origin.kind) {
      case "client":
        if (reason !== "quota_exceeded") {
          this.#lastFailedId = Math.max(this.#lastFailedId, origin.requestId);
        }
        return output.fail(origin.requestId, reason === "not_leader" ? "no_leader" : reason);
      case "peer": {
        const { from, sender, requestId } = origin;
        const end = { kind: "failed", reason: reason === "timeout" ? "unknown" : reason } as const;
        return output.send(from, { type, sender, requestId, end });
      }
      case "own":
        return origin.onEnd();
      default:
        return unreachable(origin);
    }
  }

  #start(
    node: Pick<RaftNode<unknown>, "term" | "isHandingOver">,
    start: (request: RequestWithOrigin<Body>) => "hold" | "skip" | void,
  ): void {
    for (const request of this.#takeWaiting()) {
      const { origin } = request;
      // The previous request may have started a transfer.
      if (node.isHandingOver || (this.#isHolding && origin.kind !== "own")) {
        this.#waiting.push(request);
        continue;
      }
      this.#release(request);
      if (origin.kind === "peer" && origin.term !== node.term) this.fail(origin, "not_leader");
      else if (this.#mayOvertake(origin)) this.fail(origin, "overloaded");
      else this.#keepIfRefused(request, start(request));
    }
  }

  /**
   * Forwards waiting requests in order, until the next would exceed `IN_FLIGHT_BYTES_MAX`. If
   * nothing is in flight, the first is sent whatever its size.
   */
  #forward(target: Pick<ForwardedRequest<Body>, "to" | "term" | "atMs">): void {
    let count = 0;
    for (const { origin, body } of this.#waiting) {
      invariant(origin.kind === "client", "a node forwards the requests of its own clients alone");
      const sentBytes = this.#forwarded.bytesAt(target.to);
      this.#isLeaderBusy = sentBytes > 0 &&
        sentBytes + this.#options.sizeOf(body) > IN_FLIGHT_BYTES_MAX;
      if (this.#isLeaderBusy) break;
      count++;
      if (this.#mayOvertake(origin)) {
        this.#release({ origin, body });
        this.fail(origin, "overloaded");
      } else this.#send(this.#forwarded.add({ origin, body }, target));
    }
    this.#waiting.splice(0, count);
  }

  /**
   * Sends the requests of `term` again after its leader's link broke. The leader ignores
   * duplicates.
   */
  #resend(term: Term): void {
    this.#needsResend = false;
    const cut = this.#forwarded.filter((request) => request.term === term);
    for (const request of cut) {
      if (this.#mayOvertake(request.origin)) this.fail(this.#take(request).origin, "unknown");
      else this.#send(request);
    }
  }

  /** Whether a request that this one follows may have failed. A later failure is a false alarm. */
  #mayOvertake(origin: Origin): boolean {
    return origin.kind === "client" && (origin.followsId ?? Infinity) <= this.#lastFailedId;
  }

  #send(request: ForwardedRequest<Body>): void {
    const { output, sender, toMessage } = this.#options;
    const { to, requestId, term } = request;
    output.send(to, toMessage({ sender, requestId, term }, request));
  }

  /**
   * Whether the outcome of a request can no longer be learned, either from the leader's response or
   * from the log.
   */
  #isOutcomeLost(request: ForwardedRequest<Body>): boolean {
    return request.fallbackFailure !== null &&
      (this.#isStopping || this.#forwarded.mayBeAppliedUnnoticed(request));
  }

  #giveUpLostOutcomes(): void {
    const lost = this.#forwarded.filter((request) => this.#isOutcomeLost(request));
    for (const request of lost) this.#giveUp(request);
  }

  #giveUp(request: ForwardedRequest<Body>): void {
    this.fail(this.#take(request).origin, request.fallbackFailure!);
  }

  #keepIfRefused(request: RequestWithOrigin<Body>, verdict: "hold" | "skip" | void): void {
    if (verdict === undefined) return;
    this.#isHolding ||= verdict === "hold";
    this.#bytes += this.#options.sizeOf(request.body);
    this.#waiting.push(request);
  }

  #takeWaiting(): RequestWithOrigin<Body>[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  #take(request: ForwardedRequest<Body>): ForwardedRequest<Body> {
    this.#forwarded.delete(request);
    this.#release(request);
    return request;
  }

  #failWaiting(reason: ProposalFailure, isMeant: (origin: Origin) => boolean): void {
    for (const request of this.#takeWaiting()) {
      if (!isMeant(request.origin)) {
        this.#waiting.push(request);
        continue;
      }
      this.#release(request);
      this.fail(request.origin, reason);
    }
  }

  #release({ body }: RequestWithOrigin<Body>): void {
    this.#bytes -= this.#options.sizeOf(body);
    invariant(this.#bytes >= 0, "a request leaves the queue once");
  }
}

/**
 * Returns the sort key of a request. The requests of this node's clients come first, in order of
 * arrival.
 */
function arrivalOrderOf({ origin }: RequestWithOrigin<unknown>): number {
  return origin.kind === "client" ? origin.requestId : Number.MAX_SAFE_INTEGER;
}
