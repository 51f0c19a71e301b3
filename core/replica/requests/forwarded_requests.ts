// The requests that this node has sent to a leader, and what its log proves about them.
// forwarding_queue.ts explains the proof.

import { invariant } from "../../assert.ts";
import { PendingMap } from "../../pending_map.ts";
import type { NodeId, Term } from "../../raft/ids.ts";
import type { ClientOrigin } from "./origin.ts";

/** A client's request that was sent to a leader. */
export interface ForwardedRequest<Body> {
  readonly origin: ClientOrigin;
  readonly body: Body;
  /** The counter in the request's proposal id. A request that is proposed again gets a new one. */
  readonly requestId: number;
  readonly to: NodeId;
  /** The only term in which the leader `to` may append the request. */
  readonly term: Term;
  readonly atMs: number;
  /**
   * Null while the leader's response is still expected. Otherwise, the reason with which the
   * request fails if the log cannot reveal its outcome either.
   */
  fallbackFailure: "unknown" | "lost" | null;
}

/** The requests that this node has forwarded to a leader, and whose outcome is still open. */
export class ForwardedRequests<Body> {
  readonly #sizeOf: (body: Body) => number;
  readonly #requests = new PendingMap<number, ForwardedRequest<Body>>();
  /**
   * The total size of the open requests at each receiver. It is counted per receiver so that
   * requests stuck at a deposed leader do not block those to the new one.
   */
  readonly #bytes = new Map<NodeId, number>();
  #lastRequestId = 0;
  /** The term of the latest request, and the id of the first request in that term. */
  #latest = { term: 0, firstRequestId: 1 };
  /** Requests up to this id may have been applied unnoticed, in a snapshot. */
  #lastUnverifiableRequestId = 0;
  #appliedTerm = 0;

  constructor(sizeOf: (body: Body) => number) {
    this.#sizeOf = sizeOf;
  }

  get count(): number {
    return this.#requests.size;
  }

  /** Returns the total size of the open requests that were sent to `peer`. */
  bytesAt(peer: NodeId): number {
    return this.#bytes.get(peer) ?? 0;
  }

  /**
   * Whether requests that were forwarded in a term before `term` are still undecided, because this
   * node has not yet applied an entry of a later term than theirs.
   */
  isUndecidedBefore(term: Term): boolean {
    const latest = this.#latest.term;
    return latest < term && latest >= this.#appliedTerm && this.count > 0;
  }

  /** Whether the request may have been applied without this node noticing. */
  mayBeAppliedUnnoticed({ requestId }: ForwardedRequest<Body>): boolean {
    return requestId <= this.#lastUnverifiableRequestId;
  }

  /** Registers a request that is about to be forwarded, and assigns its request id. */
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
    const request = { origin, body, requestId, to, term, atMs, fallbackFailure: null };
    this.#requests.set(requestId, request);
    this.#bytes.set(to, this.bytesAt(to) + this.#sizeOf(body));
    return request;
  }

  /** Returns the request with this id, or undefined if it has ended. */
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

  /**
   * Returns the request that an applied entry of `term` belongs to, given the request id in an
   * entry that this process proposed. Returns undefined if the request has already ended.
   */
  requestOf(requestId: number, term: Term): ForwardedRequest<Body> | undefined {
    const { term: latest, firstRequestId } = this.#latest;
    const isOfLatest = requestId >= firstRequestId && requestId <= this.#lastRequestId;
    invariant(
      isOfLatest ? term === latest : term < latest,
      "a request is appended only in the term that it names",
    );
    return this.get(requestId);
  }

  /** Notes that entries up to `term` came in a snapshot, which does not show their proposal ids. */
  onSnapshotInstalled(term: Term): void {
    if (term >= this.#latest.term) this.#lastUnverifiableRequestId = this.#lastRequestId;
  }

  /**
   * Notes that the node has applied up to `term`. Returns the requests of earlier terms that are
   * now certain never to take effect.
   */
  onTermApplied(term: Term): readonly ForwardedRequest<Body>[] {
    this.#appliedTerm = term;
    return this.filter((request) => request.term < term && !this.mayBeAppliedUnnoticed(request));
  }
}
