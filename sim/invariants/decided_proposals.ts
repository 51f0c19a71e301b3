// I58: a change of leader fails no write whose node stays up and which has time left. The rule knows
// the exceptions from what the node was given, not from what it concluded.

import { invariant } from "@raftkv/core";
import type { Entry, Envelope, NodeId } from "@raftkv/core/raft";
import type { Reply, RequestId } from "@raftkv/core/replica";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput, SimulationObserver } from "../observe/observer.ts";

interface Write {
  readonly payload: Uint8Array;
  readonly deadlineMs: number;
  /** The last term in which its node forwarded it or led; 0 before. */
  term: number;
  isForwarded: boolean;
  /** Whether its node has since installed a snapshot, and whether it has applied a command without an id. */
  isSkipped: boolean;
  hasMetNoId: boolean;
}

/** One run of a node. */
interface NodeRun {
  readonly writes: Map<RequestId, Write>;
  isStopping: boolean;
  /** The term of the last applied command, now and when the node last looked at its deadlines. */
  appliedTerm: number;
  appliedTermAtTick: number;
}

const RULE = "I58 a change of leader fails no write";

/** I58 a change of leader fails no write. */
export class DecidedProposals implements Partial<SimulationObserver> {
  readonly #runs = new Map<NodeId, NodeRun>();

  onCrashed(id: NodeId): void {
    this.#runs.delete(id);
  }

  onTold({ id }: ObservableNode, input: NodeInput): void {
    const run = this.#runOf(id);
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
      isForwarded: false,
      isSkipped: false,
      hasMetNoId: false,
    });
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
      write.isForwarded = true;
    }
  }

  onApplied(id: NodeId, { term, proposal }: Entry): void {
    const run = this.#runOf(id);
    run.appliedTerm = term;
    if (proposal !== undefined) return;
    for (const write of run.writes.values()) write.hasMetNoId = true;
  }

  onReplied({ id, clock }: ObservableNode, reply: Reply<unknown>): void {
    const run = this.#runOf(id);
    const write = run.writes.get(reply.requestId);
    run.writes.delete(reply.requestId);
    if (write === undefined || reply.kind !== "failed") return;
    const { reason } = reply;
    const { term, deadlineMs } = write;
    const mayBeHidden = write.isSkipped || (write.isForwarded && write.hasMetNoId);
    const detail = () => ({ id, reply, term, appliedTerm: run.appliedTermAtTick });
    if (reason === "stopping") {
      invariant(run.isStopping, `${RULE}: only a node that stops says so`, detail);
    } else if (reason === "unknown" || reason === "lost") {
      invariant(mayBeHidden || run.isStopping, `${RULE}: the log tells its outcome`, detail);
    } else if (reason === "no_leader" || reason === "timeout") {
      invariant(clock.monotonicMs >= deadlineMs, `${RULE}: it waits until its deadline`, detail);
      const isPassed = reason === "timeout" && term < run.appliedTermAtTick;
      invariant(!isPassed || mayBeHidden, `${RULE}: it is proposed again in a later term`, detail);
    }
  }

  #runOf(id: NodeId): NodeRun {
    let run = this.#runs.get(id);
    if (run === undefined) {
      run = { writes: new Map(), isStopping: false, appliedTerm: 0, appliedTermAtTick: 0 };
      this.#runs.set(id, run);
    }
    return run;
  }
}
