// I58: A change of leader fails no write whose node stays up and whose deadline has not passed. The
// node reads the outcome from the log, and proposes the write again if the old leader has lost it.
// The checker works out the exceptions from the node's inputs, and does not trust its conclusions.
//
// A violation:
// 1. A follower forwards a write to the leader, which crashes before it replicates the write.
// 2. The follower applies an entry of the next term, so the write can no longer commit.
// 3. It reports the write as lost, or lets it time out, instead of proposing it again.
//
// Exceptions:
// - A node that was told to stop may fail its writes.
// - The outcome may stay unknown if the node has installed a snapshot since it proposed or
//   forwarded the write. The snapshot may contain the write.

import { invariant } from "@raftkv/core";
import type { Entry, Envelope, NodeId } from "@raftkv/core/raft";
import type { Reply, RequestId } from "@raftkv/core/replica";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput, SimulationObserver } from "../observe/observer.ts";

interface TrackedProposal {
  readonly payload: Uint8Array;
  readonly deadlineMs: number;
  /** The last term in which the node forwarded the write or was itself the leader; 0 until then. */
  term: number;
  /**
   * Whether the node has installed a snapshot since it proposed or forwarded the write. The
   * snapshot may contain the write.
   */
  isSkipped: boolean;
}

/** What the checker knows about a node between one start and the next crash. */
interface NodeProposalState {
  readonly writes: Map<RequestId, TrackedProposal>;
  isStopping: boolean;
  /**
   * The term of the last applied command. `appliedTermAtTick` is its value when the node last
   * checked its deadlines.
   */
  appliedTerm: number;
  appliedTermAtTick: number;
}

/** The number and name of the invariant, with which the message of each violation begins. */
const VIOLATION_MESSAGE_PREFIX = "I58 a change of leader fails no write";

/** Checks the reason of each failed write (I58). */
export class WritesSurviveLeaderChangeRule implements Partial<SimulationObserver> {
  readonly #runs = new Map<NodeId, NodeProposalState>();

  onCrashed(id: NodeId): void {
    this.#runs.delete(id);
  }

  onTold(node: ObservableNode, input: NodeInput): void {
    const run = this.#runOf(node.id);
    if (input.kind === "stop") run.isStopping = true;
    if (input.kind === "tick") run.appliedTermAtTick = run.appliedTerm;
    if (input.kind === "installed" && input.ok) {
      for (const write of run.writes.values()) write.isSkipped ||= write.term > 0;
    }
    if (input.kind !== "propose") return;
    const { requestId, payload, deadlineMs } = input;
    run.writes.set(requestId, {
      payload,
      deadlineMs,
      term: 0,
      isSkipped: false,
    });
    // A removed leader may append the write and step down in one cycle.
    this.onStepped(node);
  }

  onStepped(node: ObservableNode): void {
    const { writes } = this.#runOf(node.id);
    const status = writes.size === 0 ? null : node.status();
    if (status?.role !== "leader") return;
    for (const write of writes.values()) write.term = status.term;
  }

  onSent({ id }: ObservableNode, { message }: Envelope): void {
    if (message.type !== "forward_request") return;
    for (const write of this.#runOf(id).writes.values()) {
      if (write.payload !== message.payload) continue;
      write.term = Math.max(write.term, message.term);
    }
  }

  onApplied(id: NodeId, { term }: Entry): void {
    this.#runOf(id).appliedTerm = term;
  }

  onReplied({ id, clock }: ObservableNode, reply: Reply<unknown>): void {
    const run = this.#runOf(id);
    const write = run.writes.get(reply.requestId);
    run.writes.delete(reply.requestId);
    if (write === undefined || reply.kind !== "failed") return;
    const { reason } = reply;
    const { term, deadlineMs } = write;
    const detail = () => ({ id, reply, term, appliedTerm: run.appliedTermAtTick });
    if (reason === "stopping") {
      invariant(
        run.isStopping,
        `${VIOLATION_MESSAGE_PREFIX}: only a node that stops says so`,
        detail,
      );
    } else if (reason === "unknown" || reason === "lost") {
      invariant(
        write.isSkipped || run.isStopping,
        `${VIOLATION_MESSAGE_PREFIX}: the log tells its outcome`,
        detail,
      );
    } else if (reason === "no_leader" || reason === "timeout") {
      invariant(
        clock.monotonicMs >= deadlineMs,
        `${VIOLATION_MESSAGE_PREFIX}: it waits until its deadline`,
        detail,
      );
      const isPassed = reason === "timeout" && term < run.appliedTermAtTick;
      invariant(
        !isPassed || write.isSkipped,
        `${VIOLATION_MESSAGE_PREFIX}: it is proposed again in a later term`,
        detail,
      );
    }
  }

  #runOf(id: NodeId): NodeProposalState {
    let run = this.#runs.get(id);
    if (run === undefined) {
      run = { writes: new Map(), isStopping: false, appliedTerm: 0, appliedTermAtTick: 0 };
      this.#runs.set(id, run);
    }
    return run;
  }
}
