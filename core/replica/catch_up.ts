// Keeps a node from going back in time. A node starts from a snapshot or from nothing, and must not
// show that state to clients. It has its state once it has applied the last entry that its earlier
// run recorded, which needs no leader. Without such a record it must apply a read index first, since
// that covers all that the node can have shown before. The only voter always does: it asks nobody.

import type { RaftTiming } from "../raft/options.ts";
import type { LogIndex, LogPosition } from "../raft/ids.ts";
import type { RaftNode } from "../raft/node.ts";
import type { RequestFailure, RequestId } from "./messages.ts";
import type { ReplicaOutput } from "./output.ts";
import type { ReadIndexRequests } from "./read_index_requests.ts";

/** Maximum number of waiting requests. */
const WAITING_MAX = 100_000;

/** A request that waits for the state. */
interface Waiting {
  readonly deadlineMs: number;
  /** The end of its wait for other nodes. It leaves the client time to try one of them. */
  readonly patienceEndMs: number;
}

/** Dependencies of a catch-up. */
export interface CatchUpOptions {
  /** As in the options of the replica. */
  readonly lastApplied: LogPosition | null | undefined;
  readonly timing: RaftTiming;
  readonly reads: Pick<ReadIndexRequests, "addOwn">;
  readonly output: ReplicaOutput<unknown>;
}

type Node = Pick<RaftNode<unknown>, "id" | "commitIndex" | "configuration">;

/** The way of one replica from its start to its state, and the requests that wait for that. */
export class CatchUp {
  readonly #node: Node;
  readonly #options: CatchUpOptions;
  readonly #waiting = new Map<RequestId, Waiting>();
  #hasAsked = false;
  #hasState = false;

  constructor(node: Node, options: CatchUpOptions) {
    this.#node = node;
    this.#options = options;
  }

  /** Whether the node has its state. It keeps it until it stops. */
  get hasState(): boolean {
    return this.#hasState;
  }

  /** The number of waiting requests. */
  get pendingCount(): number {
    return this.#waiting.size;
  }

  /** Adds a request, which ends when the node has its state. */
  add(
    requestId: RequestId,
    { nowMs, deadlineMs }: { readonly nowMs: number; readonly deadlineMs: number },
  ): void {
    const { output, timing } = this.#options;
    if (this.#hasState) return output.reply({ kind: "has_state", requestId });
    if (this.#waiting.size >= WAITING_MAX) return output.fail(requestId, "overloaded");
    const patienceMs = Math.min((deadlineMs - nowMs) / 2, 2 * timing.electionTimeoutMsMax);
    this.#waiting.set(requestId, { deadlineMs, patienceEndMs: nowMs + patienceMs });
  }

  /** Asks for a read index, unless the node's own log is enough. */
  flush(): void {
    if (this.#hasState || this.#hasAsked || this.#isReplaying) return;
    const { lastApplied, reads } = this.#options;
    // A host that keeps no record needs the state only for a request.
    if (lastApplied === undefined && this.#waiting.size === 0) return;
    this.#hasAsked = true;
    reads.addOwn(() => this.#finish());
  }

  /** Follows the state machine. */
  onApplied(index: LogIndex): void {
    if (!this.#hasState && index >= this.#recordedIndex) this.#finish();
  }

  /** Fails the requests that have waited long enough. Those that need no other node wait longest. */
  expire(nowMs: number): void {
    if (this.#waiting.size === 0) return;
    const needsOthers = !this.#isReplaying && !this.#isOnlyVoter;
    for (const [requestId, { deadlineMs, patienceEndMs }] of this.#waiting) {
      if (nowMs >= (needsOthers ? patienceEndMs : deadlineMs)) this.#fail(requestId, "no_leader");
    }
  }

  /** Fails all requests, since the node stops. */
  stop(): void {
    for (const requestId of this.#waiting.keys()) this.#fail(requestId, "stopping");
  }

  get #isOnlyVoter(): boolean {
    const { id, configuration: { voters, votersOutgoing } } = this.#node;
    return voters.length > 0 && [...voters, ...votersOutgoing].every((voter) => voter === id);
  }

  /** The index up to which the node must apply its log; infinity if it needs a read index. */
  get #recordedIndex(): number {
    // A short program may end without a last record, run after run. A read index covers its whole log.
    return this.#isOnlyVoter ? Infinity : this.#options.lastApplied?.index ?? Infinity;
  }

  /** Whether the node only has to apply entries that it knows to be committed. */
  get #isReplaying(): boolean {
    return this.#node.commitIndex >= this.#recordedIndex;
  }

  #finish(): void {
    this.#hasState = true;
    for (const requestId of this.#waiting.keys()) {
      this.#options.output.reply({ kind: "has_state", requestId });
    }
    this.#waiting.clear();
  }

  #fail(requestId: RequestId, reason: RequestFailure): void {
    this.#waiting.delete(requestId);
    this.#options.output.fail(requestId, reason);
  }
}
