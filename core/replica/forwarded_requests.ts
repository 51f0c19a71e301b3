// The requests that this node has sent to a leader, and what its log proves about them.
// forwarding_queue.ts explains the proof.

import { invariant } from "../assert.ts";
import { PendingMap } from "../pending_map.ts";
import type { NodeId, Term } from "../raft/ids.ts";
import type { ClientOrigin } from "./origin.ts";

/** A client's request that was sent to a leader. */
export interface ForwardedRequest<Body> {
  readonly origin: ClientOrigin;
  readonly body: Body;
  /** The number in the id of its proposal. A request that is proposed again gets a new one. */
  readonly requestId: number;
  readonly to: NodeId;
  /** The only term in which `to` may append it. */
  readonly term: Term;
  readonly atMs: number;
  /** Null while the leader's result is expected. Else the failure of the request if the log cannot tell. */
  doubt: "unknown" | "lost" | null;
}

/** The forwarded requests of one kind that have not ended. */
export class ForwardedRequests<Body> {
  readonly #sizeOf: (body: Body) => number;
  readonly #requests = new PendingMap<number, ForwardedRequest<Body>>();
  /** The size of the bodies by receiver. Those at a deposed leader hold up no others. */
  readonly #bytes = new Map<NodeId, number>();
  #lastRequestId = 0;
  /** The term of the last request, and the number of the first request of that term. */
  #latest = { term: 0, firstRequestId: 1 };
  /** The last request that an entry without an id or a snapshot may hide. */
  #hiddenRequestId = 0;
  #appliedTerm = 0;

  /** Starts without requests. */
  constructor(sizeOf: (body: Body) => number) {
    this.#sizeOf = sizeOf;
  }

  get count(): number {
    return this.#requests.size;
  }

  /** Returns the size of the bodies that were sent to a peer. */
  bytesAt(peer: NodeId): number {
    return this.#bytes.get(peer) ?? 0;
  }

  /** Whether requests of a term before `term` wait for the log to leave their term. */
  isUndecidedBefore(term: Term): boolean {
    const latest = this.#latest.term;
    return latest < term && latest >= this.#appliedTerm && this.count > 0;
  }

  /** Whether the request may have been applied without this node noticing. */
  mayBeHidden({ requestId }: ForwardedRequest<Body>): boolean {
    return requestId <= this.#hiddenRequestId;
  }

  /** Gives a request its number. */
  add(
    { origin, body }: Pick<ForwardedRequest<Body>, "origin" | "body">,
    { to, term, atMs }: Pick<ForwardedRequest<Body>, "to" | "term" | "atMs">,
  ): ForwardedRequest<Body> {
    invariant(
      term >= this.#appliedTerm,
      "a request is not forwarded for a term before the applied term",
    );
    invariant(
      !this.isUndecidedBefore(term),
      "no request is forwarded while those of an earlier term are undecided",
    );
    const requestId = ++this.#lastRequestId;
    if (term > this.#latest.term) this.#latest = { term, firstRequestId: requestId };
    const request = { origin, body, requestId, to, term, atMs, doubt: null };
    this.#requests.set(requestId, request);
    this.#bytes.set(to, this.bytesAt(to) + this.#sizeOf(body));
    return request;
  }

  /** Returns the request with this number, or undefined if it has ended. */
  get(requestId: number): ForwardedRequest<Body> | undefined {
    return this.#requests.get(requestId);
  }

  /** Returns the requests that match, in the order in which they were sent. */
  filter(matches: (request: ForwardedRequest<Body>) => boolean): ForwardedRequest<Body>[] {
    return this.#requests.entries().map(([, request]) => request).filter(matches);
  }

  /** Removes a request. */
  delete({ requestId, to, body }: ForwardedRequest<Body>): void {
    invariant(this.#requests.take(requestId) !== undefined, "a forwarded request ends once");
    this.#bytes.set(to, this.bytesAt(to) - this.#sizeOf(body));
  }

  /** Returns the request of an applied entry that has an id of this process, unless it has ended. */
  requestOf(requestId: number, term: Term): ForwardedRequest<Body> | undefined {
    const { term: latest, firstRequestId } = this.#latest;
    const isOfLatest = requestId >= firstRequestId && requestId <= this.#lastRequestId;
    invariant(
      isOfLatest ? term === latest : term < latest,
      "a request is appended only in the term that it names",
    );
    return this.get(requestId);
  }

  /** Notes that the state contains entries up to `term` whose ids this node has not seen. */
  onUnidentified(term: Term): void {
    if (term >= this.#latest.term) this.#hiddenRequestId = this.#lastRequestId;
  }

  /** Notes that the state has reached `term`. Returns the requests that are now certain to have no effect. */
  onTermApplied(term: Term): readonly ForwardedRequest<Body>[] {
    this.#appliedTerm = term;
    return this.filter((request) => request.term < term && !this.mayBeHidden(request));
  }
}
