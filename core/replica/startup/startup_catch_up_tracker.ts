// Keeps a restarted node from serving an old state. A node starts from a snapshot or from nothing,
// and must not show that state to clients.
//
// It has caught up (`hasState`) once it has applied the last entry that its previous run recorded
// as applied, which needs no leader if its log has that entry. After a crash, the record may be about
// a second old. Without a record, the node must first get a read index and apply up to it, since that
// covers everything it can have served before. A sole voter always uses a read index, for which it
// needs no other node.

import type { RaftTiming } from "../../raft/options.ts";
import type { LogIndex, LogPosition } from "../../raft/ids.ts";
import type { RaftNode } from "../../raft/node.ts";
import type { RequestFailure, RequestId } from "../inputs_and_outputs.ts";
import type { ReplicaOutput } from "../output.ts";
import type { ReadIndexRequests } from "../requests/read_index_requests.ts";

/** Maximum number of waiting requests. */
const WAITING_REQUESTS_MAX = 100_000;

/** A request that waits until the node has caught up. */
interface WaitingRequestDeadlines {
  readonly deadlineMs: number;
  /**
   * When the request fails if catching up depends on other nodes. This is earlier than
   * `deadlineMs`, so that the client has time to try another node.
   */
  readonly peerWaitEndMs: number;
}

interface CatchUpOptions {
  /**
   * The last applied entry that the previous run recorded. Null if there is no record, and
   * undefined if the host never keeps one.
   */
  readonly lastApplied: LogPosition | null | undefined;
  readonly timing: RaftTiming;
  readonly reads: Pick<ReadIndexRequests, "addOwn">;
  readonly output: ReplicaOutput<unknown>;
}

type RaftNodeView = Pick<RaftNode<unknown>, "id" | "commitIndex" | "configuration">;

/**
 * Tracks whether a replica has caught up after its start, and holds the requests that wait for
 * that.
 */
export class StartupCatchUpTracker {
  readonly #node: RaftNodeView;
  readonly #options: CatchUpOptions;
  readonly #waiting = new Map<RequestId, WaitingRequestDeadlines>();
  #hasRequestedReadIndex = false;
  #hasState = false;

  constructor(node: RaftNodeView, options: CatchUpOptions) {
    this.#node = node;
    this.#options = options;
  }

  /** Whether the node has caught up, so that it may serve stale reads. Once true, it stays true. */
  get hasState(): boolean {
    return this.#hasState;
  }

  /** The number of waiting requests. */
  get pendingCount(): number {
    return this.#waiting.size;
  }

  /** Adds a request, which succeeds as soon as the node has caught up. */
  add(
    requestId: RequestId,
    { nowMs, deadlineMs }: { readonly nowMs: number; readonly deadlineMs: number },
  ): void {
    const { output, timing } = this.#options;
    if (this.#hasState) return output.reply({ kind: "has_state", requestId });
    if (this.#waiting.size >= WAITING_REQUESTS_MAX) return output.fail(requestId, "overloaded");
    const peerWaitMs = Math.min((deadlineMs - nowMs) / 2, 2 * timing.electionTimeoutMsMax);
    this.#waiting.set(requestId, { deadlineMs, peerWaitEndMs: nowMs + peerWaitMs });
  }

  /** Requests a read index, unless replaying the node's own log is enough to catch up. */
  flush(): void {
    if (this.#hasState || this.#hasRequestedReadIndex || this.#isReplaying) return;
    const { lastApplied, reads } = this.#options;
    // If the host does not record the last applied entry, catching up matters only once a request
    // waits.
    if (lastApplied === undefined && this.#waiting.size === 0) return;
    this.#hasRequestedReadIndex = true;
    reads.addOwn(() => this.#finish());
  }

  /** Takes the applied index, and finishes catching up once it reaches the recorded one. */
  onApplied(index: LogIndex): void {
    if (!this.#hasState && index >= this.#recordedIndex) this.#finish();
  }

  /**
   * Fails the requests that have timed out. If the node can catch up without other nodes, a request
   * waits until its deadline, and otherwise only until `peerWaitEndMs`.
   */
  expire(nowMs: number): void {
    if (this.#waiting.size === 0) return;
    const needsOthers = !this.#isReplaying && !this.#isOnlyVoter;
    for (const [requestId, { deadlineMs, peerWaitEndMs }] of this.#waiting) {
      if (nowMs >= (needsOthers ? peerWaitEndMs : deadlineMs)) this.#fail(requestId, "no_leader");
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
    // A short-lived program may exit before its last record is written, run after run. A read index
    // covers its whole log.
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
