/**
 * Requests that are not in this node's log: they wait for a leader, or were forwarded to one. Commands
 * and administrative requests each have a queue.
 *
 * @module
 */

import { unreachable } from "../assert.ts";
import { PendingMap } from "../pending_map.ts";
import type { NodeId, Term } from "../raft/ids.ts";
import type { ForwardResponse, Message, OrderResponse, ProposalFailure } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import type { RequestId } from "./messages.ts";
import { NotLeaderBackoff } from "./not_leader_backoff.ts";
import type { ReplicaOutput } from "./output.ts";
import { RequestDeduplicator } from "./request_deduplicator.ts";

/** The sender of a request, who gets its result. */
export type Origin = ClientOrigin | PeerOrigin | OwnOrigin;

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
  /** The term in which the peer takes this node for the leader. */
  readonly term: Term;
  readonly deadlineMs: number;
  /** The time of arrival if the client asked for timings, else null. */
  readonly tracedFromMs: number | null;
}

/** This node, on behalf of its state machine. */
interface OwnOrigin {
  readonly kind: "own";
  readonly deadlineMs: number;
  readonly onEnd: () => void;
}

/** A request that waits for a leader. */
export interface WaitingRequest<Body> {
  readonly origin: Origin;
  readonly body: Body;
}

/** A client's request that was sent to the leader. */
export interface ForwardedRequest<Body> extends WaitingRequest<Body> {
  readonly origin: ClientOrigin;
  readonly to: NodeId;
  readonly atMs: number;
}

/** Options of everything that forwards requests. */
export interface ForwardingOptions<Result> {
  readonly output: ReplicaOutput<Result>;
  /** Identifies this run of the process; no earlier run had the same. */
  readonly sender: number;
  /** The term that storage recovered. An earlier run of this node may have led in it. */
  readonly termAtStart: Term;
}

/** Differences between the kinds of requests. */
interface QueueOptions<Body> extends ForwardingOptions<unknown> {
  readonly sizeOf: (body: Body) => number;
  readonly toMessage: (
    header: { readonly sender: number; readonly requestId: number; readonly term: Term },
    request: ForwardedRequest<Body>,
  ) => Message;
  readonly responseType: (ForwardResponse | OrderResponse)["type"];
}

/** Maximum number of requests in a queue. */
const REQUESTS_MAX = 10_000;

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
  readonly #forwarded = new PendingMap<number, ForwardedRequest<Body>>();
  #lastRequestId = 0;
  #bytes = 0;
  /** The size of the forwarded bodies by receiver. Those at a deposed leader hold up no others. */
  readonly #inFlightBytes = new Map<NodeId, number>();
  /** Whether the waiting requests have a leader, and wait only for its earlier work. */
  #isLeaderBusy = false;
  /** Whether a request may wait that is not from a client of this node. */
  #hasForeign = false;
  #isHolding = false;

  /** Creates an empty queue. */
  constructor(options: QueueOptions<Body>) {
    this.#options = options;
  }

  /** The number of requests. */
  get count(): number {
    return this.#waiting.length + this.#forwarded.size;
  }

  /** Whether this node leads and has held a request back, with all that came after it. */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Adds a request, or fails it if the queue is full. */
  add(origin: Origin, body: Body): void {
    const sizeBytes = this.#options.sizeOf(body);
    const isFull = this.count >= REQUESTS_MAX || this.#bytes + sizeBytes > BYTES_MAX;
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
    else this.add(origin, body);
  }

  /**
   * Starts the waiting requests if this node leads, else forwards them to the leader. They go on
   * waiting during a leadership transfer, and from the first one for which `start` returns "hold".
   */
  flush(
    node: Pick<RaftNode<unknown>, "role" | "term" | "leaderId" | "isHandingOver">,
    { nowMs, isUp, start }: {
      readonly nowMs: number;
      readonly isUp: (peer: NodeId) => boolean;
      readonly start: (request: WaitingRequest<Body>) => "hold" | void;
    },
  ): void {
    this.#isLeaderBusy = node.role === "leader" && !node.isHandingOver;
    this.#isHolding = false;
    if (this.#waiting.length === 0 || node.isHandingOver) return;
    if (node.role === "leader") {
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
      return;
    }
    // A request is forwarded once. The peer that sent it looks for the leader itself.
    if (this.#hasForeign) this.#failWaiting("not_leader", ({ kind }) => kind !== "client");
    this.#hasForeign = false;
    const { leaderId, term } = node;
    if (leaderId === null || !isUp(leaderId) || this.#backoff.covers(leaderId, nowMs)) return;
    this.#forward(leaderId, { term, nowMs });
  }

  /** Keeps the requests waiting until the next `flush`, since this node leads and is writing a batch. */
  postpone(): void {
    this.#isLeaderBusy = true;
  }

  /** Forwards as many waiting requests as the window has room for. */
  #forward(to: NodeId, { term, nowMs }: { readonly term: Term; readonly nowMs: number }): void {
    const { output, sender, sizeOf, toMessage } = this.#options;
    let inFlightBytes = this.#inFlightBytes.get(to) ?? 0;
    let count = 0;
    for (const { origin, body } of this.#waiting) {
      this.#isLeaderBusy = inFlightBytes > 0 && inFlightBytes + sizeOf(body) > WINDOW_BYTES;
      if (this.#isLeaderBusy) break;
      count++;
      if (origin.kind !== "client") continue;
      inFlightBytes += sizeOf(body);
      const requestId = ++this.#lastRequestId;
      const request = { origin, body, to, atMs: nowMs };
      this.#forwarded.set(requestId, request);
      output.send(to, toMessage({ sender, requestId, term }, request));
    }
    this.#waiting.splice(0, count);
    this.#inFlightBytes.set(to, inFlightBytes);
  }

  /**
   * Handles the response to a forwarded request. If the receiver was not the leader, the request waits
   * for another one.
   *
   * @returns The request if it has a result, else null.
   */
  onResponse(
    { sender, requestId, end }: ForwardResponse | OrderResponse,
    { nowMs, backoffMs }: { readonly nowMs: number; readonly backoffMs: number },
  ): ForwardedRequest<Body> | null {
    const request = this.#forwarded.get(requestId);
    if (sender !== this.#options.sender || request === undefined) return null;
    this.#takeForwarded(requestId);
    if (end.kind === "failed" && end.reason === "not_leader") {
      this.#backoff.note(request.to, nowMs + backoffMs);
      this.#waiting.push(request);
      return null;
    }
    this.#release(request);
    if (end.kind !== "failed") return request;
    this.fail(request.origin, end.reason);
    return null;
  }

  /** Fails the requests that were forwarded to `peer`, since the connection to it closed. */
  onPeerDown(peer: NodeId): void {
    this.#failForwarded("unknown", ({ to }) => to === peer);
  }

  /**
   * Fails the requests that a former leader has left unanswered since before `sinceMs`. Its host may be
   * dead, and their clients can retry long before the link is found broken.
   */
  abandonFormerLeaders(leaderId: NodeId, sinceMs: number): void {
    this.#failForwarded("unknown", ({ to, atMs }) => to !== leaderId && atMs < sinceMs);
  }

  /** Fails the requests whose deadline has passed. */
  expire(nowMs: number): void {
    const reason = this.#isLeaderBusy || this.#isHolding ? "overloaded" : "no_leader";
    this.#failWaiting(reason, ({ deadlineMs }) => deadlineMs <= nowMs);
    this.#failForwarded("timeout", ({ origin }) => origin.deadlineMs <= nowMs);
  }

  /** Fails the waiting requests, since the node stops. */
  stop(): void {
    this.#failWaiting("stopping", () => true);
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

  #takeForwarded(requestId: number): void {
    const { to, body } = this.#forwarded.take(requestId)!;
    this.#inFlightBytes.set(to, this.#inFlightBytes.get(to)! - this.#options.sizeOf(body));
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

  #failForwarded(
    reason: ProposalFailure | "timeout",
    isMeant: (request: ForwardedRequest<Body>) => boolean,
  ): void {
    for (const [requestId, request] of this.#forwarded.entries()) {
      if (!isMeant(request)) continue;
      this.#takeForwarded(requestId);
      this.#release(request);
      this.fail(request.origin, reason);
    }
  }

  #release({ body }: WaitingRequest<Body>): void {
    this.#bytes -= this.#options.sizeOf(body);
  }
}
