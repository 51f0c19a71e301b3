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
// 3. The follower applies an entry of a later term without having met the id. Terms never decrease
//    along a log, so the request can never take effect. The follower proposes it again.
// 4. No response comes, and a snapshot or an entry without an id may hide the request. Or its
//    deadline passes. The client is told that the outcome is unknown.
//
// Invariants (rules P-1 to P-5 and P-9 to P-12 in ../raft/RULES.md):
//
// - A leader takes each id once, and only in the term that the request names. So a follower may
//   send its requests again when a link returns within the term.
// - A request travels one hop. A node never forwards what a peer has sent it.
// - New requests wait while those of an earlier term are undecided, so that writes keep their
//   order.
// - The id is stored beside the payload, and changes no state, hash or limit. Any copy of an entry
//   may drop it, as those for older releases do (proposal_ids.ts). It takes about 11 bytes, or 2
//   for a write that was not forwarded.
//
// This file has the queue of the requests that wait for a leader or were sent to one. Commands
// (proposals.ts) and administrative requests (admin_requests.ts) each have such a queue.

import { invariant, unreachable } from "../assert.ts";
import type { Entry } from "../raft/entry.ts";
import type { NodeId, Term } from "../raft/ids.ts";
import type {
  ForwardAdminResponse,
  ForwardResponse,
  Message,
  ProposalFailure,
} from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import { type ForwardedRequest, ForwardedRequests } from "./forwarded_requests.ts";
import { NotLeaderBackoff } from "./not_leader_backoff.ts";
import type { Origin, PeerOrigin, WaitingRequest } from "./origin.ts";
import type { ReplicaOutput } from "./output.ts";
import type { ProposalIds } from "./proposal_ids.ts";
import { RequestDeduplicator } from "./request_deduplicator.ts";

/** Options of everything that forwards requests. */
export interface ForwardingOptions<Result> {
  readonly output: ReplicaOutput<Result>;
  /** Identifies this run of the process; no earlier run had the same. */
  readonly sender: number;
  /** The term that storage recovered. An earlier run of this node may have led in it. */
  readonly termAtStart: Term;
  readonly ids: ProposalIds;
}

/** Differences between the kinds of requests. */
interface QueueOptions<Body> extends Omit<ForwardingOptions<unknown>, "ids"> {
  readonly sizeOf: (body: Body) => number;
  readonly toMessage: (
    header: { readonly sender: number; readonly requestId: number; readonly term: Term },
    request: ForwardedRequest<Body>,
  ) => Message;
  readonly responseType: (ForwardResponse | ForwardAdminResponse)["type"];
}

/** Maximum number of requests in a queue. */
export const FORWARDED_REQUESTS_MAX = 10_000;

/** Maximum size of their bodies. A leader accepts as many uncommitted bytes. */
const BYTES_MAX = 64 * 1024 * 1024;

/** Maximum size of the bodies that one leader has not answered. A larger body travels alone. */
const WINDOW_BYTES = 4 * 1024 * 1024;

/** The requests of one kind. */
export class ForwardingQueue<Body> {
  readonly #options: QueueOptions<Body>;
  readonly #received = new RequestDeduplicator();
  readonly #backoff = new NotLeaderBackoff();
  #waiting: WaitingRequest<Body>[] = [];
  /** Whether requests have come back that arrived before others that wait. */
  #isUnsorted = false;
  readonly #forwarded: ForwardedRequests<Body>;
  /** Whether a link broke that may have lost forwarded requests. */
  #isCut = false;
  #bytes = 0;
  /** Whether the waiting requests have a leader, and wait only for its earlier work. */
  #isLeaderBusy = false;
  /** Whether a request may wait that is not from a client of this node. */
  #hasForeign = false;
  #isHolding = false;
  #isStopping = false;

  constructor(options: QueueOptions<Body>) {
    this.#options = options;
    this.#forwarded = new ForwardedRequests(options.sizeOf);
  }

  /** The number of requests. */
  get count(): number {
    return this.#waiting.length + this.#forwarded.count;
  }

  /** Whether this node leads and has held a request back, with all that came after it. */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Adds a request, or fails it if the queue is full. */
  add(origin: Origin, body: Body): void {
    const sizeBytes = this.#options.sizeOf(body);
    const isFull = this.count >= FORWARDED_REQUESTS_MAX || this.#bytes + sizeBytes > BYTES_MAX;
    // The others may wait for the memory that a command of this node frees.
    if (isFull && origin.kind !== "own") return this.fail(origin, "overloaded");
    this.#bytes += sizeBytes;
    this.#hasForeign ||= origin.kind !== "client";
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
   * Starts the waiting requests if this node leads, else forwards them to the leader. They go on
   * waiting during a leadership transfer, and from the first one for which `start` returns "hold".
   *
   * They also wait while requests of an earlier term are undecided, here or by `isUndecided` in this
   * node's log. Those may be proposed again, and must then come first.
   */
  flush(
    node: Pick<RaftNode<unknown>, "role" | "term" | "leaderId" | "isHandingOver">,
    { nowMs, isUp, start, isUndecided = false }: {
      readonly nowMs: number;
      readonly isUp: (peer: NodeId) => boolean;
      readonly start: (request: WaitingRequest<Body>) => "hold" | void;
      readonly isUndecided?: boolean;
    },
  ): void {
    const { role, leaderId, term } = node;
    const mustWait = isUndecided || this.#forwarded.isUndecidedBefore(term);
    this.#isLeaderBusy = role === "leader" && !node.isHandingOver && !mustWait;
    this.#isHolding = false;
    if (this.#isUnsorted) this.#waiting.sort((a, b) => rankOf(a) - rankOf(b));
    this.#isUnsorted = false;
    if (role === "leader") {
      if (this.#isLeaderBusy && this.#waiting.length > 0) this.#start(node, start);
      return;
    }
    // A request is forwarded once. The peer that sent it looks for the leader itself.
    if (this.#hasForeign) this.#failWaiting("not_leader", ({ kind }) => kind !== "client");
    this.#hasForeign = false;
    if (mustWait || leaderId === null || !isUp(leaderId)) return;
    if (this.#isCut) this.#resend(term);
    if (this.#waiting.length === 0 || this.#backoff.covers(leaderId, nowMs)) return;
    this.#forward({ to: leaderId, term, atMs: nowMs });
  }

  /** Keeps the requests waiting until the next `flush`, since this node leads and is writing a batch. */
  postpone(): void {
    this.#isLeaderBusy = true;
  }

  /**
   * Lets a request that is certain to have no effect wait for a leader again. A peer and the state
   * machine decide that for themselves.
   */
  retry({ origin, body }: WaitingRequest<Body>): void {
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
      request.doubt = reason;
      if (this.#isOutcomeLost(request)) this.#giveUp(request);
      return null;
    }
    // Another process may answer the second copy of a request. Only the leader of the term gives these.
    const isOfLeader = reason === "quota_exceeded" || reason === "storage_full";
    if (request.doubt !== null && !isOfLeader) return null;
    this.#take(request);
    if (reason === "not_leader" || reason === "stopping") {
      this.#backoff.note(request.to, nowMs + backoffMs);
      this.retry(request);
    } else this.fail(request.origin, reason);
    return null;
  }

  /** Reads an applied entry of this queue's kind. Returns the forwarded request that it ends, or null. */
  onApplied({ term, proposal }: Entry): ForwardedRequest<Body> | null {
    if (proposal === undefined) this.#forwarded.onUnidentified(term);
    if (proposal?.sender !== this.#options.sender) return null;
    const request = this.#forwarded.requestOf(proposal.requestId, term);
    return request === undefined ? null : this.#take(request);
  }

  /** Handles a snapshot that replaced the entries up to one of `term`. */
  onSkipped(term: Term): void {
    this.#forwarded.onUnidentified(term);
  }

  /** Retries the forwarded requests that the log has passed, since the state has reached `term`. */
  onTermApplied(term: Term): void {
    for (const request of this.#forwarded.onTermApplied(term)) this.retry(this.#take(request));
  }

  /** Removes the forwarded requests that match, and returns them. */
  takeForwarded(matches: (request: ForwardedRequest<Body>) => boolean): ForwardedRequest<Body>[] {
    return this.#forwarded.filter(matches).map((request) => this.#take(request));
  }

  /** Leaves the requests that were forwarded to `peer` to the log, since the connection to it closed. */
  onPeerDown(peer: NodeId): void {
    for (const request of this.#forwarded.filter(({ to }) => to === peer)) {
      request.doubt ??= "unknown";
      this.#isCut = true;
    }
    this.#giveUpLostOutcomes();
  }

  /**
   * Expects no more response to the requests that a former leader got before `sinceMs`. Its host may be
   * dead, and their clients can retry long before the link is found broken.
   */
  abandonFormerLeaders(leaderId: NodeId, sinceMs: number): void {
    const silent = this.#forwarded.filter(({ to, atMs }) => to !== leaderId && atMs < sinceMs);
    for (const request of silent) request.doubt ??= "unknown";
  }

  /** Fails the requests whose deadline has passed, and those whose outcome nothing can tell any more. */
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
    start: (request: WaitingRequest<Body>) => "hold" | void,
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
      else if (start(request) === "hold") this.#hold(request);
    }
  }

  /** Forwards as many waiting requests as the window has room for. */
  #forward(target: Pick<ForwardedRequest<Body>, "to" | "term" | "atMs">): void {
    let count = 0;
    for (const { origin, body } of this.#waiting) {
      invariant(origin.kind === "client", "a node forwards the requests of its own clients alone");
      const sentBytes = this.#forwarded.bytesAt(target.to);
      this.#isLeaderBusy = sentBytes > 0 && sentBytes + this.#options.sizeOf(body) > WINDOW_BYTES;
      if (this.#isLeaderBusy) break;
      count++;
      this.#send(this.#forwarded.add({ origin, body }, target));
    }
    this.#waiting.splice(0, count);
  }

  /** Sends the requests of `term` again after its leader's link broke. The leader takes each id once. */
  #resend(term: Term): void {
    this.#isCut = false;
    const cut = this.#forwarded.filter((request) => request.term === term);
    for (const request of cut) this.#send(request);
  }

  #send(request: ForwardedRequest<Body>): void {
    const { output, sender, toMessage } = this.#options;
    const { to, requestId, term } = request;
    output.send(to, toMessage({ sender, requestId, term }, request));
  }

  /** Whether neither the leader nor the log will tell the outcome of a request. */
  #isOutcomeLost(request: ForwardedRequest<Body>): boolean {
    return request.doubt !== null && (this.#isStopping || this.#forwarded.mayBeHidden(request));
  }

  #giveUpLostOutcomes(): void {
    const lost = this.#forwarded.filter((request) => this.#isOutcomeLost(request));
    for (const request of lost) this.#giveUp(request);
  }

  #giveUp(request: ForwardedRequest<Body>): void {
    this.fail(this.#take(request).origin, request.doubt!);
  }

  #hold(request: WaitingRequest<Body>): void {
    this.#isHolding = true;
    this.#bytes += this.#options.sizeOf(request.body);
    this.#waiting.push(request);
  }

  #takeWaiting(): WaitingRequest<Body>[] {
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

  #release({ body }: WaitingRequest<Body>): void {
    this.#bytes -= this.#options.sizeOf(body);
    invariant(this.#bytes >= 0, "a request leaves the queue once");
  }
}

/** Orders the requests of this node's clients by their arrival, and before all others. */
function rankOf({ origin }: WaitingRequest<unknown>): number {
  return origin.kind === "client" ? origin.requestId : Number.MAX_SAFE_INTEGER;
}
