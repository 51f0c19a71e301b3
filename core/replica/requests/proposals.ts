// Tracks commands from their arrival until they are applied. If a change of leader has dropped a
// client's command, the node proposes it again. The log proves that a command was dropped: by index
// and term if this node appended it, and by its proposal id if this node forwarded it.

import { invariant, unreachable } from "../../assert.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import { LIMITS } from "../../limits.ts";
import { type Entry, entrySizeBytes } from "../../raft/entry.ts";
import type { LogIndex, LogPosition, NodeId, Term } from "../../raft/ids.ts";
import type { ForwardRequest, ForwardResponse, WriteTimes } from "../../raft/message.ts";
import type { RaftNode } from "../../raft/node.ts";
import { appliedVersionOf, OLDEST_RUNNING_VERSION } from "../../versions.ts";
import { ResultsAwaitingTimings } from "./results_awaiting_timings.ts";
import type { ForwardedRequest } from "./forwarded_requests.ts";
import { type ForwardingOptions, ForwardingQueue } from "./forwarding_queue.ts";
import type { Input, WriteTrace } from "../inputs_and_outputs.ts";
import { type Origin, proposalIdOf, type RequestWithOrigin } from "./origin.ts";
import type { ReplicaOutput } from "../output.ts";
import { PendingEntries } from "./pending_entries.ts";
import type { StateMachine } from "../state_machine.ts";
import { WriteTimings } from "./write_timings.ts";
import { MemoryQuotaGate } from "./memory_quota_gate.ts";
import type { Reporting } from "../options.ts";

interface AppliedCommand<Result> {
  readonly index: LogIndex;
  readonly result: Result;
  readonly times: WriteTimes | null;
  readonly forwarded: WriteTrace["forwarded"];
}

/** The longest time for which the result of a traced write waits for the leader's timings. */
const WAIT_FOR_LEADER_TIMINGS_MS_MAX = 100;

/** Proposes or forwards the commands that a replica receives, and delivers the result of each. */
export class Proposals<Result> {
  readonly #machine: StateMachine<Result>;
  readonly #output: ReplicaOutput<Result>;
  readonly #queue: ForwardingQueue<Uint8Array>;
  readonly #appended = new PendingEntries();
  readonly #timings = new WriteTimings();
  readonly #awaitingTimings = new ResultsAwaitingTimings<
    AppliedCommand<Result> & { readonly origin: Origin }
  >();
  readonly #sender: number;
  readonly #memory: MemoryQuotaGate;
  #nowMs = 0;
  #isOwnPending = false;
  /** Whether the leader refuses commands that need disk space. */
  #isShortOfRoom = false;

  constructor(
    machine: StateMachine<Result>,
    options: ForwardingOptions<Result> & { readonly reporting?: Reporting | undefined },
  ) {
    this.#sender = options.sender;
    this.#memory = new MemoryQuotaGate(machine, options.reporting);
    this.#machine = machine;
    this.#output = options.output;
    this.#queue = new ForwardingQueue({
      ...options,
      sizeOf: (payload) => payload.length,
      toMessage: (header, { origin, body }) => {
        const isTraced = origin.tracedFromMs !== null;
        return { type: "forward_request", ...header, isTraced, payload: body };
      },
      responseType: "forward_response",
    });
  }

  /** The number of proposals that have not ended. */
  get pendingCount(): number {
    return this.#queue.count + this.#appended.waitingCount + this.#awaitingTimings.count;
  }

  /** The quota that this node enforces when it leads. */
  get quotaBytes(): number {
    return this.#memory.quotaBytes;
  }

  /**
   * Whether commands are held back, by the cluster version or the memory quota, until further
   * entries are applied.
   */
  get isHolding(): boolean {
    return this.#queue.isHolding;
  }

  /** Whether a maintenance command of the state machine is still pending. */
  get isOwnPending(): boolean {
    return this.#isOwnPending;
  }

  /** Adds a maintenance command of the leader's own state machine. */
  addOwn(payload: Uint8Array): void {
    this.#isOwnPending = true;
    // If the command fails, the state machine asks for it again, here or on the next leader.
    const onEnd = () => void (this.#isOwnPending = false);
    this.#queue.add({ kind: "own", deadlineMs: Infinity, onEnd }, payload);
  }

  /** Adds a client's command. */
  add(
    { requestId, payload, deadlineMs, isTraced, followsId }: Extract<Input, { kind: "propose" }>,
    nowMs: number,
  ): void {
    const tracedFromMs = isTraced === true ? nowMs : null;
    this.#queue.add({ kind: "client", requestId, deadlineMs, tracedFromMs, followsId }, payload);
  }

  /** Adds a command that a peer forwards for its client. */
  addForwarded(from: NodeId, request: ForwardRequest, nowMs: number): void {
    const { sender, requestId, term, payload, isTraced } = request;
    const tracedFromMs = isTraced ? nowMs : null;
    const named = { kind: "peer", from, sender, requestId, term } as const;
    this.#queue.addForwarded({ ...named, deadlineMs: Infinity, tracedFromMs }, payload);
  }

  /**
   * Handles a disk that became full or has space again. A leader with a full disk transfers its
   * leadership, but only at the time when the disk fills up. Otherwise the leadership would
   * circulate for ever if all disks are full.
   */
  onDiskSpaceChanged(node: RaftNode<unknown>, isShort: boolean): void {
    if (isShort === this.#isShortOfRoom) return;
    this.#isShortOfRoom = isShort;
    if (isShort) node.transferLeadership(null);
  }

  /** Proposes the waiting commands, or forwards them to the leader. */
  flush(
    node: RaftNode<unknown>,
    host: {
      readonly nowMs: number;
      readonly isUp: (peer: NodeId) => boolean;
      /** By how many bytes the log may grow. */
      readonly logRoomBytes: number;
    },
  ): void {
    this.#nowMs = host.nowMs;
    this.#timings.observe(node, host.nowMs);
    if (node.role === "leader") this.#memory.onLeading(node);
    // Commands that arrive during a write form the next batch: one message, one sync, one response.
    if (node.role === "leader" && node.isBatching) return this.#queue.postpone();
    // Wait while the disk is stalled: the timestamp of a new command would make the stall count
    // against all leases.
    if (node.isStalled) return this.#queue.postpone();
    if (node.hasUnmeasuredTail) return this.#queue.postpone();
    let roomBytes = host.logRoomBytes;
    const start = (request: RequestWithOrigin<Uint8Array>) => {
      const { origin, body: payload } = request;
      const mayWait = roomBytes <= 0 && origin.kind !== "own";
      if (mayWait && this.#machine.isRenewal?.(payload) !== true) return "skip";
      roomBytes -= entrySizeBytes({ payload });
      return this.#propose(node, request, host.nowMs);
    };
    // Wait for this node's undecided entries of an earlier term if a client waits for one of them.
    // A leader always waits, since it would reuse their indexes for other entries.
    const isUndecided = this.#appended.isBefore(node.term) &&
      (node.role === "leader" || this.#appended.hasClient);
    this.#queue.flush(node, { nowMs: host.nowMs, isUp: host.isUp, start, isUndecided });
  }

  #propose(
    node: RaftNode<unknown>,
    request: RequestWithOrigin<Uint8Array>,
    nowMs: number,
  ): "hold" | void {
    const { origin, body: payload } = request;
    // The entry that raises the version comes first, so that no new command has an old meaning.
    const isOutdated = appliedVersionOf(this.#machine) < OLDEST_RUNNING_VERSION.state;
    if (isOutdated && origin.kind !== "own") return "hold";
    if (this.#machine.isOpening === true && origin.kind !== "own") return "hold";
    const { copies } = this.#machine;
    const hash = copies?.hashOf(payload) ?? null;
    const pending = hash === null ? undefined : this.#appended.find(hash);
    if (pending !== undefined && copies!.isCopy(payload, pending.first.body)) {
      return this.#appended.join(pending, request);
    }
    const admission = origin.kind === "own" ? 0 : this.#memory.admit(payload);
    if (admission === "wait") return "hold";
    if (admission === "refuse") return this.#queue.fail(origin, "quota_exceeded");
    if (this.#isShortOfRoom && origin.kind !== "own" && this.#machine.frees?.(payload) !== true) {
      return this.#queue.fail(origin, "storage_full");
    }
    const proposed = node.propose(payload, proposalIdOf(origin));
    if (proposed.kind === "refused") {
      invariant(
        proposed.reason === "overloaded",
        "only a leader that is not handing over proposes",
      );
      return this.#queue.fail(origin, "overloaded");
    }
    const { index, term } = proposed.position;
    invariant(
      origin.kind !== "peer" || origin.term === term,
      "a leader appends a forwarded request only in the term that the request names",
    );
    this.#memory.onAppended(index, admission, payload.length);
    this.#appended.add(proposed.position, request, hash);
    if (origin.kind === "own" || origin.tracedFromMs === null) return;
    this.#timings.begin(index, { arrivedAtMs: origin.tracedFromMs, nowMs });
  }

  /** Ends the proposals that an applied entry decides. `result` is null unless it has a command. */
  onApplied(entry: Entry, result: Result | null): void {
    const { index } = entry;
    this.#memory.onApplied(index);
    const times = this.#timings.end(index);
    const forwarded = entry.kind === "command" ? this.#queue.onApplied(entry) : null;
    if (forwarded !== null) this.#onForwardedApplied(forwarded, index, result as Result);
    const appended = this.#appended.take(index);
    if (appended === undefined) return;
    const { first, waiting, term } = appended;
    if (term !== entry.term) return waiting.forEach((request) => this.#queue.retry(request));
    invariant(entry.kind === "command", "index and term identify an entry");
    const applied = { index, result: result as Result, times, forwarded: null };
    for (const request of waiting) {
      this.#succeed(request.origin, request === first ? applied : this.#replayOf(applied));
    }
  }

  /**
   * Called when the node has applied up to `term`. Retries the proposals of earlier terms that were
   * not applied, since they can no longer take effect.
   */
  onTermApplied(term: Term): void {
    this.#queue.onTermApplied(term);
    if (!this.#appended.isBefore(term)) return;
    this.#timings.skip(Infinity);
    for (const request of this.#appended.takeUpTo(Infinity)) this.#queue.retry(request);
  }

  /**
   * Handles an installed snapshot that covers the entries up to `last`. A proposal among those
   * entries may or may not be in the snapshot, so its outcome is unknown.
   */
  onSnapshotInstalled(last: LogPosition): void {
    this.#timings.skip(last.index);
    this.#queue.onSnapshotInstalled(last.term);
    for (const { origin } of this.#appended.takeUpTo(last.index)) {
      this.#queue.fail(origin, "unknown");
    }
  }

  /** Handles the leader's response to a forwarded command. */
  onResponse(
    response: ForwardResponse,
    timing: { readonly nowMs: number; readonly backoffMs: number },
  ): void {
    const request = this.#queue.onResponse(response, timing);
    const { sender, requestId, end } = response;
    if (end.kind === "failed") return;
    const { index, times } = end;
    if (request === null) {
      const untimed = sender === this.#sender ? this.#awaitingTimings.take(requestId) : undefined;
      return untimed && this.#succeed(untimed.origin, { ...untimed, times });
    }
    const { origin, to, atMs } = request;
    let result: Result;
    try {
      result = this.#machine.decodeResult(end.result);
    } catch (error) {
      // A peer of another version must not be able to stop this node.
      if (!(error instanceof DecodeError)) throw error;
      return this.#queue.fail(origin, "unknown");
    }
    this.#succeed(origin, { index, result, times, forwarded: { to, atMs } });
  }

  /**
   * Handles a closed connection to `peer`. The log must now reveal the outcome of the commands that
   * were forwarded to it.
   */
  onPeerDown(peer: NodeId): void {
    this.#queue.onPeerDown(peer);
  }

  /**
   * Stops expecting responses to the commands that were forwarded before `sinceMs` to a node other
   * than `leaderId`.
   */
  abandonFormerLeaders(leaderId: NodeId, sinceMs: number): void {
    this.#queue.abandonFormerLeaders(leaderId, sinceMs);
  }

  /** Ends the proposals whose deadline has passed. */
  expire(nowMs: number): void {
    this.#queue.expire(nowMs);
    for (const untimed of this.#awaitingTimings.takeDue(nowMs)) {
      this.#succeed(untimed.origin, untimed);
    }
    const expired = this.#appended.takeRequests(({ deadlineMs }) => deadlineMs <= nowMs);
    for (const origin of expired) this.#queue.fail(origin, "timeout");
  }

  /** Fails the waiting commands, since the node stops. */
  stop(): void {
    this.#queue.stop();
    // No client waits for these, and the peers that could commit them may have stopped, too.
    const own = this.#appended.takeRequests(({ kind }) => kind === "own");
    for (const origin of own) this.#queue.fail(origin, "unknown");
  }

  /**
   * Completes a forwarded command with the result from this node's own state machine, since the
   * leader's response has not arrived. A traced write first waits briefly for the leader's timings.
   */
  #onForwardedApplied(
    request: ForwardedRequest<Uint8Array>,
    index: LogIndex,
    result: Result,
  ): void {
    const { origin, requestId, to, atMs, fallbackFailure } = request;
    const applied = { origin, index, result, times: null, forwarded: { to, atMs } };
    if (origin.tracedFromMs === null || fallbackFailure !== null) {
      return this.#succeed(origin, applied);
    }
    this.#awaitingTimings.add(
      requestId,
      applied,
      Math.min(this.#nowMs + WAIT_FOR_LEADER_TIMINGS_MS_MAX, origin.deadlineMs),
    );
  }

  #replayOf(applied: AppliedCommand<Result>): AppliedCommand<Result> {
    return { ...applied, result: this.#machine.copies!.replayOf(applied.result), times: null };
  }

  #succeed(origin: Origin, { index, result, times, forwarded }: AppliedCommand<Result>): void {
    switch (origin.kind) {
      case "client": {
        const { requestId, tracedFromMs: arrivedAtMs } = origin;
        const isTraced = arrivedAtMs !== null && times !== null;
        const trace = isTraced ? { trace: { arrivedAtMs, forwarded, times } } : {};
        return this.#output.reply({ kind: "applied", requestId, index, result, ...trace });
      }
      case "peer": {
        const { from, sender, requestId } = origin;
        const bytes = this.#machine.encodeResult(result);
        // The key-value store never produces a result this large, but a custom state machine may.
        if (bytes.length > LIMITS.payloadBytesMax) return this.#queue.fail(origin, "unknown");
        const end = { kind: "applied", index, result: bytes, times } as const;
        return this.#output.send(from, { type: "forward_response", sender, requestId, end });
      }
      case "own":
        return origin.onEnd();
      default:
        return unreachable(origin);
    }
  }
}
