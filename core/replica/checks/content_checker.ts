// Compares hashes of the data that the replicas hold. The cumulative hash of entries
// (`state_hash_divergence_checker.ts`) proves that all replicas applied the same commands with the same
// results. It cannot see a value that changes in memory afterwards.
//
// The leader begins a round by naming its last index, which no member can have passed yet. When a
// member has applied that entry, it takes a point-in-time view of its state. The host hashes the
// view in time slices, and the member sends the hash to all others. Nothing enters the log, so an
// idle cluster writes nothing. Each member decides on its own:
//
// - It stops only if a majority of the voters agree on a hash that differs from its own. That
//   majority can continue without it.
// - Any two different hashes are reported as a difference. The report remains until those members
//   agree, or one side has left the cluster.
// - A member that is down, or has skipped the index by installing a snapshot, sends no hash. A
//   missing hash counts neither as a difference nor as agreement.
//
// The majority may be wrong, since a leader copies its corrupt data to the members that get its
// snapshot. So nothing is repaired or deleted because of a round.

import type {
  ComparisonMessage,
  ComparisonRound,
  ContentHash,
} from "../../raft/comparison_message.ts";
import { ContentsOutvotedError } from "../../raft/errors.ts";
import type { LogIndex, NodeId } from "../../raft/ids.ts";
import type { RaftNode } from "../../raft/node.ts";
import { voteResult } from "../../raft/quorum.ts";
import { appliedVersionOf, VERSIONS } from "../../versions.ts";
import type { HashComparisonContext } from "./state_hash_divergence_checker.ts";
import type { ContentAgreement, ContentStatus, RequestId } from "../inputs_and_outputs.ts";
import type { ReplicaOptions } from "../options.ts";
import type { ReplicaOutput } from "../output.ts";

/**
 * The shortest pause between two periodic rounds. A round that an operator requests does not wait
 * for it.
 */
const PAUSE_BETWEEN_ROUNDS_MS_MIN = 5_000;

/**
 * Within its bounds, the pause between rounds is this multiple of the slowest member's hashing time.
 * That member thus spends 0.5 % of a core on hashing.
 */
const PAUSE_TO_HASHING_TIME_RATIO = 200;

/**
 * The longest pause between rounds. It is capped because a machine that was suspended while hashing
 * reports a hashing time of hours.
 */
const PAUSE_BETWEEN_ROUNDS_MS_MAX = 3_600_000;

/**
 * After the latest hash, a round waits for missing ones for `MISSING_HASH_WAIT_MS_MIN` plus `WAIT_TO_HASHING_TIME_RATIO`
 * times the longest hashing time.
 */
const MISSING_HASH_WAIT_MS_MIN = 1_000;
const WAIT_TO_HASHING_TIME_RATIO = 5;

/** The time after which a follower repeats its request for a round. */
const ROUND_REQUEST_RETRY_MS = 500;

const PENDING_CLIENT_REQUESTS_MAX = 256;

/** One round of comparing hashes, as this member sees it. */
interface HashComparisonRound {
  readonly id: ComparisonRound;
  /** When this member learned of the round. */
  readonly beganMs: number;
  readonly hashes: Map<NodeId, string>;
  /** The revision at which this member took its view of the state; null until it has taken one. */
  revision: number | null;
  /** When the latest hash arrived; infinity before the first. */
  heardMs: number;
  /** The longest hashing time that a member has reported. */
  workMs: number;
}

/**
 * A client's request for a comparison. `after` is the round that was current when it arrived; any
 * later round fulfils it.
 */
interface PendingComparisonRequest {
  readonly after: HashComparisonRound | null;
  readonly deadlineMs: number;
}

interface ContentCheckerOptions {
  readonly node: Pick<
    RaftNode<unknown>,
    "id" | "role" | "term" | "leaderId" | "lastIndex" | "configuration"
  >;
  readonly machine: { readonly revision: number };
  /**
   * Starts hashing the state machine's contents. If undefined, this replica does not take part in
   * comparisons.
   */
  readonly hashContents: ReplicaOptions<unknown>["hashContents"];
  readonly output: ReplicaOutput<unknown>;
  readonly nowMs: number;
}

/** Runs the rounds in which the members compare hashes of their data, and keeps the results. */
export class ContentChecker implements ContentStatus {
  readonly #options: ContentCheckerOptions;
  readonly #node: ContentCheckerOptions["node"];
  readonly #output: ReplicaOutput<unknown>;
  readonly #requests = new Map<RequestId, PendingComparisonRequest>();
  #round: HashComparisonRound | null = null;
  #agreement: ContentAgreement | null = null;
  /** The last round in which hashes differed. It is cleared when the members involved agree again. */
  #disputed: HashComparisonRound | null = null;
  #outvoted: ContentsOutvotedError | null = null;
  #hasNewHash = false;
  /**
   * When the next periodic round is due. Every member tracks this, so that a change of leader does
   * not shift the schedule.
   */
  #dueMs: number;
  #isRoundRequested = false;
  #askedMs = -Infinity;

  constructor(options: ContentCheckerOptions) {
    this.#options = options;
    this.#node = options.node;
    this.#output = options.output;
    this.#dueMs = options.nowMs + PAUSE_BETWEEN_ROUNDS_MS_MIN;
  }

  get pendingCount(): number {
    return this.#requests.size;
  }

  get isCompared(): boolean {
    return this.#canHash && this.#node.configuration.members.length > 1;
  }

  get agreement(): ContentAgreement | null {
    return this.#agreement;
  }

  get difference(): ContentStatus["difference"] {
    if (this.#disputed === null) return null;
    const sides = this.#groupsByHash(this.#disputed);
    if (sides.length < 2) return null;
    return { sides, hasMajority: this.#isMajority(sides[0]!) };
  }

  /** Adds a client's request for a new round. */
  add(requestId: RequestId, deadlineMs: number): void {
    if (this.#requests.size >= PENDING_CLIENT_REQUESTS_MAX) {
      return this.#output.fail(requestId, "overloaded");
    }
    this.#requests.set(requestId, { after: this.#round, deadlineMs });
  }

  /**
   * Starts hashing the state if the current round is for `index`, which the node has just reached
   * by applying an entry or installing a snapshot.
   */
  onApplied(index: LogIndex | null): void {
    const round = this.#round;
    if (round?.id.index !== index || round.revision !== null || !this.#canHash) return;
    const { machine, hashContents } = this.#options;
    round.revision = machine.revision;
    this.#output.addTask({ kind: "hash_contents", round: round.id, steps: hashContents!() });
  }

  /** Sends the hash that the host has computed. */
  onHashed({ round, hash, workMs }: ContentHash, context: HashComparisonContext): void {
    this.#broadcast({ type: "comparison_hash", round, hash, workMs }, context);
  }

  /** Handles the message of a member, which may be this one. */
  onMessage(
    from: NodeId,
    message: ComparisonMessage,
    { nowMs, appliedIndex }: Omit<HashComparisonContext, "isUp">,
  ): void {
    if (message.type === "comparison_request") {
      this.#isRoundRequested = true;
      return;
    }
    // A follower's hash may arrive before the leader's `comparison_start`.
    const order = this.#round === null ? 1 : compareRounds(message.round, this.#round.id);
    if (order > 0) this.#enterRound(message.round, nowMs);
    this.onApplied(appliedIndex);
    if (message.type === "comparison_start") return;
    // Even a hash that arrives too late for its round lengthens the pause, so that the member's
    // next hash is in time.
    const pauseMs = Math.min(
      PAUSE_TO_HASHING_TIME_RATIO * message.workMs,
      PAUSE_BETWEEN_ROUNDS_MS_MAX,
    );
    this.#dueMs = Math.max(this.#dueMs, nowMs + pauseMs);
    const round = this.#round!;
    if (order < 0 || message.round.index !== round.id.index) return;
    round.hashes.set(from, message.hash);
    round.heardMs = nowMs;
    round.workMs = Math.max(round.workMs, message.workMs);
    this.#hasNewHash = true;
  }

  /**
   * Evaluates new hashes, completes requests, and begins a round if one is due.
   *
   * @returns Whether to call it again soon. The others must receive this replica's hash before it stops.
   * @throws {ContentsOutvotedError} if a majority of the voters have other contents
   */
  flush(context: HashComparisonContext): boolean {
    if (this.#outvoted !== null) throw this.#outvoted;
    if (this.#hasNewHash) this.#evaluate(this.#round!);
    if (this.#requests.size > 0) this.#serveRequests(context);
    if (this.#node.role === "leader") this.#maybeBegin(context);
    return this.#outvoted !== null;
  }

  /** Fails the requests, since the node stops. */
  stop(): void {
    for (const requestId of this.#requests.keys()) this.#output.fail(requestId, "stopping");
    this.#requests.clear();
  }

  get #canHash(): boolean {
    const { machine, hashContents } = this.#options;
    return hashContents !== undefined && appliedVersionOf(machine) >= VERSIONS.contentHashes.state;
  }

  #maybeBegin(context: HashComparisonContext): void {
    const isDue = context.nowMs >= this.#dueMs && this.isCompared;
    if (!isDue && !(this.#isRoundRequested && this.#canHash)) return;
    const { term, lastIndex: index } = this.#node;
    const last = this.#round?.id.term === term ? this.#round : null;
    if (last !== null && !this.#hasEnded(last, context)) return;
    this.#isRoundRequested = false;
    this.#dueMs = context.nowMs + PAUSE_BETWEEN_ROUNDS_MS_MIN;
    const round = { term, number: (last?.id.number ?? 0) + 1, index };
    this.#broadcast({ type: "comparison_start", round }, context);
  }

  #enterRound(id: ComparisonRound, nowMs: number): void {
    if (this.#hasNewHash) this.#evaluate(this.#round!);
    const hashes = new Map<NodeId, string>();
    this.#round = { id, beganMs: nowMs, hashes, revision: null, heardMs: Infinity, workMs: 0 };
    this.#dueMs = nowMs + PAUSE_BETWEEN_ROUNDS_MS_MIN;
    this.#askedMs = -Infinity;
  }

  #evaluate(round: HashComparisonRound): void {
    this.#hasNewHash = false;
    const { id, configuration } = this.#node;
    const { hashes, revision, beganMs, id: { index } } = round;
    const [largest = [], ...others] = this.#groupsByHash(round);
    const hasHeardParties = this.difference?.sides.flat().every((party) => hashes.has(party)) ??
      true;
    if (others.length > 0) {
      // The first hashes of a new round must not replace an earlier round that shows the same
      // difference with more members.
      if (hasHeardParties || this.#isMajority(largest)) this.#disputed = round;
      if (others.flat().includes(id) && this.#isMajority(largest)) {
        this.#outvoted = new ContentsOutvotedError({ index, hashes, nodeId: id });
      }
      return;
    }
    if (hasHeardParties) this.#disputed = null;
    if (largest.length === configuration.members.length && revision !== null) {
      this.#agreement = { revision, beganMs };
    }
  }

  #serveRequests(context: HashComparisonContext): void {
    const round = this.#round;
    const { term, leaderId } = this.#node;
    for (const [requestId, { after, deadlineMs }] of this.#requests) {
      const isFresh = round !== null && round !== after;
      if (isFresh && this.#hasEnded(round, context)) {
        this.#requests.delete(requestId);
        const sides = this.#groupsByHash(round);
        this.#output.reply({ kind: "contents_compared", requestId, index: round.id.index, sides });
      } else if (deadlineMs <= context.nowMs) {
        this.#requests.delete(requestId);
        this.#output.fail(requestId, leaderId === null ? "no_leader" : "timeout");
      } else if (!isFresh || round.id.term < term) {
        this.#askLeader(context);
      }
    }
  }

  #askLeader({ nowMs }: HashComparisonContext): void {
    const { id, leaderId } = this.#node;
    if (leaderId === null || !this.#canHash || nowMs < this.#askedMs + ROUND_REQUEST_RETRY_MS) {
      return;
    }
    this.#askedMs = nowMs;
    if (leaderId === id) this.#isRoundRequested = true;
    else this.#output.send(leaderId, { type: "comparison_request" });
  }

  /**
   * Whether a round is over: this node and all connected members have sent a hash, or the grace
   * period has passed since the latest hash. Before the first hash, a round does not time out. A
   * hash that arrives later is still evaluated.
   */
  #hasEnded(
    { hashes, heardMs, workMs }: HashComparisonRound,
    { nowMs, isUp }: HashComparisonContext,
  ): boolean {
    const graceMs = Math.min(
      MISSING_HASH_WAIT_MS_MIN + WAIT_TO_HASHING_TIME_RATIO * workMs,
      PAUSE_BETWEEN_ROUNDS_MS_MAX,
    );
    const isAwaited = (id: NodeId) => !hashes.has(id) && (id === this.#node.id || isUp(id));
    return nowMs >= heardMs + graceMs ||
      !this.#node.configuration.members.some(({ id }) => isAwaited(id));
  }

  /**
   * Groups the current members that have sent a hash by that hash. A group that is a majority comes
   * first.
   */
  #groupsByHash({ hashes }: HashComparisonRound): NodeId[][] {
    const heard = this.#node.configuration.members.map(({ id }) => id).filter((id) =>
      hashes.has(id)
    );
    const sides = [...Map.groupBy(heard, (id) => hashes.get(id)).values()];
    return sides.sort((a, b) => Number(this.#isMajority(b)) - Number(this.#isMajority(a)));
  }

  #isMajority(side: readonly NodeId[]): boolean {
    return voteResult(this.#node.configuration, new Map(side.map((id) => [id, true]))) === "won";
  }

  #broadcast(message: ComparisonMessage, context: HashComparisonContext): void {
    for (const { id } of this.#node.configuration.members) {
      if (context.isUp(id)) this.#output.send(id, message);
    }
    this.onMessage(this.#node.id, message, context);
  }
}

function compareRounds(one: ComparisonRound, other: ComparisonRound): number {
  return one.term - other.term || one.number - other.number;
}
