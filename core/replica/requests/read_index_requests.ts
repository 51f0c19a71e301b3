// Linearizable reads on any node (thesis §6.4). The node gets a read index from the leader: it covers
// all writes that were acknowledged before the read arrived. The node serves the read when it has applied
// that index. Reads that arrive together share one request.
//
// A follower asks again if the leader is slow to respond, and a late response still counts. Each
// response serves the reads that had arrived when its request was first sent, and no later ones.

import { invariant } from "../../assert.ts";
import { drawId, type Random } from "../../random.ts";
import type { LogIndex, NodeId } from "../../raft/ids.ts";
import type { ReadIndex } from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { ReadState } from "../../raft/reads/pending_reads.ts";
import { NotLeaderBackoff } from "./not_leader_backoff.ts";
import type { ReadMode, ReadTimings, RequestId } from "../inputs_and_outputs.ts";
import type { ReplicaOutput } from "../output.ts";

/** The receiver of a read index: clients of this node, or a peer on behalf of its clients. */
export type ReadIndexRecipient =
  | {
    readonly kind: "clients";
    readonly mode: ReadMode;
    readonly requestIds: readonly RequestId[];
    readonly askedAtMs: number;
  }
  | { readonly kind: "peer"; readonly from: NodeId; readonly requestId: number };

/** A read index request that this node has sent to the leader, with the reads that it serves. */
interface ReadIndexQuery {
  readonly requestId: number;
  readonly to: NodeId;
  readonly mode: ReadMode;
  readonly requestIds: readonly RequestId[];
  readonly askedAtMs: number;
}

/** Reads that can be served once the node has applied `index`. */
interface GrantedReads {
  readonly index: LogIndex;
  readonly requestIds: readonly RequestId[];
  readonly round: ReadTimings;
}

/** Maximum number of pending reads. */
const PENDING_READS_MAX = 100_000;

/**
 * The request id of the read that the replica makes for itself to catch up. It cannot clash with a
 * host's ids, which are integers.
 */
const CATCH_UP_READ_REQUEST_ID: RequestId = -Infinity;

/**
 * Obtains read indexes for a replica's pending reads, and releases each read once its index is
 * applied.
 */
export class ReadIndexRequests {
  /** The deadline of each pending read. The lists below may contain reads that have ended. */
  readonly #deadlines = new Map<RequestId, number>();
  readonly #random: Random;
  readonly #output: ReplicaOutput<unknown>;
  /** Reads for which no index has been requested. */
  readonly #waiting: Record<ReadMode, RequestId[]> = { linearizable: [], lease: [] };
  /** The read index requests that await a response, oldest first. All were sent to the same node. */
  #queries: ReadIndexQuery[] = [];
  #lastSentMs = -Infinity;
  #granted: GrantedReads[] = [];
  readonly #backoff = new NotLeaderBackoff();
  #onOwnReadable = () => {};

  /** @param random Chooses the ids of requests, so that they differ from those of earlier runs. */
  constructor(random: Random, output: ReplicaOutput<unknown>) {
    this.#random = random;
    this.#output = output;
  }

  /** The number of pending reads of clients. */
  get pendingCount(): number {
    return this.#deadlines.size - (this.#deadlines.has(CATCH_UP_READ_REQUEST_ID) ? 1 : 0);
  }

  /** Adds a client's read. */
  add(requestId: RequestId, deadlineMs: number, mode: ReadMode): void {
    if (this.pendingCount >= PENDING_READS_MAX) {
      this.#output.fail(requestId, "overloaded");
      return;
    }
    this.#deadlines.set(requestId, deadlineMs);
    this.#waiting[mode].push(requestId);
  }

  /** Adds the replica's own linearizable read, which has no deadline. */
  addOwn(onReadable: () => void): void {
    this.#onOwnReadable = onReadable;
    this.#deadlines.set(CATCH_UP_READ_REQUEST_ID, Infinity);
    this.#waiting.linearizable.push(CATCH_UP_READ_REQUEST_ID);
  }

  /** Requests an index for the waiting reads. */
  flush(
    node: RaftNode<ReadIndexRecipient>,
    host: {
      readonly nowMs: number;
      readonly readTimeoutMs: number;
      readonly isUp: (peer: NodeId) => boolean;
    },
  ): void {
    const asked = this.#queries[0]?.to;
    const isDeposed = asked !== undefined && node.leaderId !== null && node.leaderId !== asked;
    if (isDeposed) this.#abandonQueries();
    // New reads wait for the response, so that they share the next request.
    const isAsking = this.#queries.length > 0;
    if (isAsking && host.nowMs - this.#lastSentMs < host.readTimeoutMs) return;
    if (!isAsking && this.#waiting.linearizable.length + this.#waiting.lease.length === 0) return;
    if (node.role === "leader") {
      for (const mode of ["linearizable", "lease"] as const) {
        const requestIds = this.#takeWaiting(mode);
        if (requestIds.length === 0) continue;
        const token = { kind: "clients", mode, requestIds, askedAtMs: host.nowMs } as const;
        node.read(token, { lease: mode === "lease" });
      }
      return;
    }
    const leader = node.leaderId;
    if (leader === null || !host.isUp(leader) || this.#backoff.isDelayed(leader, host.nowMs)) {
      return;
    }
    this.#sendQuery(leader, host.nowMs);
  }

  /**
   * Sends one read index request for all waiting reads. It asks for a quorum check if any of them, or
   * an earlier request without a response, needs one, and else accepts a lease. If no new reads wait,
   * it repeats the last request with the same id.
   */
  #sendQuery(leader: NodeId, nowMs: number): void {
    const linearizable = this.#takeWaiting("linearizable");
    const requestIds = [...linearizable, ...this.#takeWaiting("lease")];
    if (requestIds.length > 0) {
      const needsQuorum = linearizable.length > 0 || this.#queries.at(-1)?.mode === "linearizable";
      const mode = needsQuorum ? "linearizable" : "lease";
      const requestId = drawId(this.#random);
      this.#queries.push({ requestId, to: leader, mode, requestIds, askedAtMs: nowMs });
    }
    const query = this.#queries.at(-1);
    if (query === undefined) return;
    const { requestId, mode } = query;
    this.#lastSentMs = nowMs;
    this.#output.send(leader, { type: "read_index_request", requestId, lease: mode === "lease" });
  }

  /** Handles an index that this node confirmed as the leader. */
  onGrant({ token, index, proof }: ReadState<ReadIndexRecipient>, nowMs: number): void {
    if (token.kind === "peer") return this.#respond(token, { index, proof });
    invariant(
      token.mode === "lease" || proof === "quorum",
      "a lease serves only reads that accept it",
    );
    this.#grant(token, { index, proof }, nowMs);
  }

  #grant(
    { requestIds, askedAtMs }: Pick<ReadIndexQuery, "requestIds" | "askedAtMs">,
    { index, proof }: ReadIndex,
    grantedAtMs: number,
  ): void {
    this.#granted.push({ index, requestIds, round: { askedAtMs, grantedAtMs, proof } });
  }

  /** Handles a request that this node cannot serve because it is not the leader. */
  onAbandoned(token: ReadIndexRecipient): void {
    if (token.kind === "clients") this.#waiting[token.mode].push(...token.requestIds);
    else this.#respond(token, null);
  }

  /** Handles the leader's response. */
  onResponse(
    requestId: number,
    granted: ReadIndex | null,
    timing: { readonly nowMs: number; readonly backoffMs: number },
  ): void {
    const at = this.#queries.findIndex((query) => query.requestId === requestId);
    if (at < 0) return;
    if (granted === null) {
      this.#backoff.note(this.#queries[at]!.to, timing.nowMs + timing.backoffMs);
      this.#abandonQueries();
      return;
    }
    // The response serves this request and earlier ones only: its index may predate the reads of
    // later requests.
    for (const query of this.#queries.splice(0, at + 1)) this.#grant(query, granted, timing.nowMs);
  }

  /**
   * Handles a closed connection to `peer`. The reads whose requests went to it wait for a new
   * request.
   */
  onPeerDown(peer: NodeId): void {
    if (this.#queries[0]?.to === peer) this.#abandonQueries();
  }

  /** Serves the reads whose index the state machine has applied. */
  onApplied(index: LogIndex): void {
    if (this.#granted.length === 0) return;
    for (const granted of this.#granted) {
      if (granted.index > index) continue;
      const { requestIds, round } = granted;
      for (const requestId of requestIds) {
        if (!this.#deadlines.delete(requestId)) continue;
        if (requestId === CATCH_UP_READ_REQUEST_ID) this.#onOwnReadable();
        else this.#output.reply({ kind: "readable", requestId, round });
      }
    }
    this.#granted = this.#granted.filter((granted) => granted.index > index);
  }

  /** Fails the reads whose deadline has passed. */
  expire(nowMs: number, reason: "no_leader" | "timeout"): void {
    for (const [requestId, deadlineMs] of this.#deadlines) {
      if (deadlineMs > nowMs) continue;
      this.#deadlines.delete(requestId);
      this.#output.fail(requestId, reason);
    }
    this.#removeEnded();
  }

  /** Removes ended reads from the lists, which would otherwise grow as long as there is no leader. */
  #removeEnded(): void {
    for (const mode of ["linearizable", "lease"] as const) {
      this.#waiting[mode] = this.#takeWaiting(mode);
    }
    const isAwaited = ({ requestIds }: GrantedReads | ReadIndexQuery) =>
      requestIds.some((requestId) => this.#deadlines.has(requestId));
    this.#queries = this.#queries.filter(isAwaited);
    this.#granted = this.#granted.filter(isAwaited);
  }

  /** Fails all reads, since the node stops. */
  stop(): void {
    this.#deadlines.delete(CATCH_UP_READ_REQUEST_ID);
    for (const requestId of this.#deadlines.keys()) {
      this.#output.fail(requestId, "stopping");
    }
    this.#deadlines.clear();
  }

  #takeWaiting(mode: ReadMode): RequestId[] {
    const waiting = this.#waiting[mode].filter((requestId) => this.#deadlines.has(requestId));
    this.#waiting[mode] = [];
    return waiting;
  }

  /**
   * Abandons the requests that await a response. Their reads wait for the next request, which has a
   * new id.
   */
  #abandonQueries(): void {
    for (const { mode, requestIds } of this.#queries.splice(0)) {
      this.#waiting[mode].push(...requestIds);
    }
  }

  #respond(token: ReadIndexRecipient & { kind: "peer" }, granted: ReadIndex | null): void {
    const { from, requestId } = token;
    this.#output.send(from, { type: "read_index_response", requestId, granted });
  }
}
