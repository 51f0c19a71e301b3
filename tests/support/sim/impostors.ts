// Nodes with a false status, to violate invariants in tests.

import { assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import {
  type BatchId,
  type Configuration,
  DEFAULT_TIMING,
  type Entry,
  type HardState,
  type LogIndex,
  type Message,
  type NodeId,
  type NodeStatus,
  type RaftTiming,
  type Role,
  type Term,
} from "@raftkv/core/raft";
import { InvariantChecker, type NodeInput, type ObservableNode } from "@raftkv/sim";
import { encodeMessage } from "@raftkv/core/codec";
import { entries, members, vote, voteRequest } from "../harness/raft_messages.ts";

/** A node whose status a test can falsify. */
export class Impostor implements ObservableNode {
  readonly id: NodeId;
  incarnation: string;
  configuration: Configuration = members(3);
  configurationIndex = 0;
  stateHash: string | null = null;
  log: Entry[] = [];
  role: Role = "follower";
  /** Status fields that are not derived from its log. */
  claims: Partial<NodeStatus> = {};
  compactedBelow = 0;
  readonly clock = { monotonicMs: 0 };

  constructor(id: string) {
    this.id = id as NodeId;
    this.incarnation = `${id}'s directory`;
  }

  readonly disk = {
    termAt: (index: LogIndex) => this.log[index - 1]?.term ?? (index === 0 ? 0 as Term : null),
    baseIndex: 0 as LogIndex,
    snapshotIndex: 0 as LogIndex,
    isCompacted: (index: LogIndex) => index < this.compactedBelow,
    isLost: (_index: LogIndex) => false,
    isStateLost: false,
    lastIndex: 0 as LogIndex,
    hardState: { term: 3 as Term, votedFor: null } as HardState,
  };

  status(): NodeStatus {
    const zero = 0 as LogIndex;
    return {
      id: this.id,
      role: this.role,
      term: this.disk.hardState.term,
      leaderId: null,
      lastIndex: this.disk.lastIndex,
      commitIndex: zero,
      appliedIndex: zero,
      snapshotIndex: zero,
      revision: 0,
      ...this.claims,
    };
  }
}

/** Asserts that the observer reports the actions of a scene as a violation of a rule. */
export function assertViolates(rule: string, deed: (scene: Scene) => void): void {
  assertThrows(() => deed(new Scene()), InvariantViolation, rule);
}

/** Three nodes and their actions, as reported to the observer. */
export class Scene {
  readonly nodes = members(3).voters.map((id) => new Impostor(id));
  readonly observer: InvariantChecker;
  readonly n1 = this.nodes[0]!;
  readonly n2 = this.nodes[1]!;
  readonly n3 = this.nodes[2]!;

  constructor(timing: RaftTiming = DEFAULT_TIMING) {
    this.observer = new InvariantChecker(() => this.nodes, { timing });
  }

  /** Adds a node. */
  join(id: string): Impostor {
    const node = new Impostor(id);
    this.nodes.push(node);
    return node;
  }

  /** Stores a batch that makes these terms the node's log, one entry for each. */
  write(node: Impostor, terms: readonly number[]): this {
    return this.writeEntries(node, entries(0, terms));
  }

  writeEntries(node: Impostor, log: readonly Entry[]): this {
    const batch = { ticket: 1 as BatchId, hardState: null, entries: log, repairs: [] };
    this.observer.onPersisting(node, batch);
    node.log = [...log];
    node.disk.lastIndex = log.length as LogIndex;
    this.observer.onPersisted(node, batch);
    return this;
  }

  /** Stores a batch with the node's term and vote. */
  keep(node: Impostor, term: number, votedFor: NodeId | null = null): this {
    const hardState = { term: term as Term, votedFor };
    const batch = { ticket: 1 as BatchId, hardState, entries: [], repairs: [] };
    this.observer.onPersisting(node, batch);
    node.disk.hardState = hardState;
    this.observer.onPersisted(node, batch);
    return this;
  }

  send(message: Message, from: Impostor = this.n1, to = "n2"): this {
    this.observer.onSent(from, { to: to as NodeId, message });
    return this;
  }

  receive(node: Impostor, from: Impostor, message: Message): this {
    this.observer.onReceived(node, from.id, message);
    return this;
  }

  /** Sends the node's vote to a candidate that requested it. */
  vote(term: number, from: Impostor = this.n1, to = "n2"): this {
    this.observer.onReceived(from, to as NodeId, voteRequest(term, [Infinity, term]));
    return this.send(vote(term, true), from, to);
  }

  /** Reports to the node that a link opened or closed. */
  tell(node: Impostor, input: NodeInput): this {
    this.observer.onTold(node, input);
    return this;
  }

  /** Sends a message from one node and delivers it to another, possibly under the id of a third. */
  carry(message: Message, way: { from: Impostor; to: Impostor; as?: Impostor }): this {
    const { as = way.from, from, to } = way;
    const bytes = encodeMessage(message);
    this.observer.onPosted(from, to.id, bytes);
    this.observer.onDelivered(to, as.id, bytes);
    return this;
  }

  step(node: Impostor, claims: Partial<Record<keyof NodeStatus, unknown>> = {}): this {
    node.claims = { ...node.claims, ...claims } as Partial<NodeStatus>;
    this.observer.onStepped(node);
    return this;
  }

  /** Makes the node vote for the candidate in its current term. */
  voteFor(candidate: Impostor, voter: Impostor): this {
    const { term } = candidate.disk.hardState;
    return this.keep(voter, term, candidate.id).vote(term, voter, candidate.id);
  }

  /** Makes the node the leader, with the vote of another. */
  lead(node: Impostor, commitIndex = 0): this {
    const voter = this.nodes.find((each) => each !== node)!;
    if (node.role !== "leader") {
      this.keep(node, node.disk.hardState.term, node.id).voteFor(node, voter);
    }
    node.role = "leader";
    return this.step(node, { commitIndex });
  }

  apply(node: Impostor, entry: Entry): this {
    this.observer.onApplied(node.id, entry);
    this.observer.onCarriedOut(node.id, entry, null);
    return this;
  }

  start(node: Impostor): this {
    this.observer.onStarted(node);
    return this;
  }
}
