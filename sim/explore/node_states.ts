// Interns the states of single nodes, and caches the outcome of each input in each state. An event
// concerns only one node. So outcomes are computed once for each pair of node state and input,
// however many states of the cluster contain that pair.

import type { NodeId, Term } from "@raftkv/core/raft";
import {
  diskAfter,
  type DurableNodeState,
  EMPTY_DISK,
  type Input,
  ModelNode,
} from "./model_node.ts";
import { type Event, EVENT_KINDS, packEvent, unpackEvent } from "./event.ts";
import { EXPLORED_NODE_IDS, Interner } from "./fingerprint.ts";
import type { MessageInterner } from "./messages.ts";
import { attributeViolationToEvent } from "./rule_broken.ts";
import {
  candidateVotedFor,
  checkDurableBeforeSent,
  checkReadIndex,
  checkStepNeverGoesBack,
} from "./rules.ts";
import { type ExploredNodeView, viewOf } from "./view.ts";

/**
 * How the search first reached a node's state: by an event in another state, or by a start from a
 * disk.
 */
type NodeStateOrigin =
  | { readonly kind: "started"; readonly disk: DurableNodeState }
  | { readonly kind: "stepped"; readonly from: number; readonly event: number };

/** A state of one node. */
export interface NodeState {
  /** The part of the state that the rules read. */
  readonly view: ExploredNodeView;
  /** Whether a batch is being written. */
  readonly isWriting: boolean;
  readonly origin: NodeStateOrigin;
  /** A cache of the outcomes of the events that were tried in this state, by kind and argument. */
  readonly outcomes: Map<number, readonly NodeTransition[]>;
}

/** A vote that a node has sent. */
interface Vote {
  readonly voter: NodeId;
  readonly term: Term;
  readonly candidate: NodeId;
}

/**
 * A coverage mark: a situation that a search should reach. A search that misses one is too shallow.
 */
export type Mark =
  | "a node is elected"
  | "entries are cut from a log"
  | "a crash loses what was not synced"
  | "a read is found safe"
  | "an entry is committed";

/** Outcome of an event for a node. */
export interface NodeTransition {
  /** The event, packed into a number by `packEvent`. */
  readonly event: number;
  /** The id of the node's state after the event. */
  readonly to: number;
  /** The ids of the messages that the node sends. */
  readonly added: readonly number[];
  /** The votes that the node casts with the messages that it sends. */
  readonly votes: readonly Vote[];
  /** Whether the node has just become the leader of its term. */
  readonly isElected: boolean;
  /**
   * Whether the node's log, its durable state, its commit index or a match index has changed.
   * Always true for a crash.
   */
  readonly changesReplication: boolean;
  /** The coverage marks that the event reaches. */
  readonly marks: readonly Mark[];
}

/** The outcomes of an event that changes nothing. */
const NO_TRANSITIONS: readonly NodeTransition[] = [];

/** Interns the states of single nodes, and caches the outcome of each event in each state. */
export class NodeStateCache {
  readonly #states = new Interner<NodeState>();
  readonly #messages: MessageInterner;
  readonly #termMax: () => Term;
  /** The number of inputs whose outcome was not cached. */
  coreSteps = 0;

  /**
   * @param termMax Returns the highest term of the search. Messages of a later term are dropped.
   */
  constructor(messages: MessageInterner, termMax: () => Term) {
    this.#messages = messages;
    this.#termMax = termMax;
  }

  get count(): number {
    return this.#states.kept.length;
  }

  /** The fingerprints of the node states in the order of their ids, `FINGERPRINT_WORDS` each. */
  get lanes(): Uint32Array {
    return this.#states.lanes;
  }

  /** Clears the cached outcomes. */
  forgetOutcomes(): void {
    for (const { outcomes } of this.#states.kept) outcomes.clear();
  }

  /** Returns the state with this id. */
  at(id: number): NodeState {
    return this.#states.kept[id] as NodeState;
  }

  /** Returns the id of the state of a new node. */
  fresh(node: number): number {
    return this.#started(EXPLORED_NODE_IDS[node] as NodeId, EMPTY_DISK);
  }

  /**
   * Returns the outcomes of an event in the state `id`: one in which the disk finishes its writes
   * at once, and, if it differs, one in which the disk lags. It omits outcomes that change nothing
   * or exceed the highest term of the search.
   *
   * @throws {RuleBroken} if the event violates an invariant
   */
  outcomes(id: number, event: Omit<Event, "keepsUp">): readonly NodeTransition[] {
    const local = this.at(id);
    const key = event.argument * 8 + EVENT_KINDS.indexOf(event.kind);
    const known = local.outcomes.get(key);
    if (known !== undefined) return known;
    const take = (each: Event) =>
      attributeViolationToEvent(packEvent(each), () => this.#take(id, each));
    const fast = take({ ...event, keepsUp: true });
    const slow = event.kind === "crash" ? fast : take({ ...event, keepsUp: false });
    const steps = (slow.to === fast.to ? [fast] : [fast, slow])
      .filter(({ added, to }) => to !== id || added.length > 0)
      .filter(({ to }) => this.at(to).view.term <= this.#termMax());
    local.outcomes.set(key, steps.length === 0 ? NO_TRANSITIONS : steps);
    return steps;
  }

  #take(id: number, event: Event): NodeTransition {
    this.coreSteps++;
    const actor = this.#replay(id);
    const before = this.at(id).view;
    if (event.kind === "crash") return this.#crash(actor, event);
    actor.take(this.inputOf(event), event.keepsUp);
    const { sent, grants } = actor.takeOutput();
    const packed = packEvent(event);
    const to = this.#add(actor, { kind: "stepped", from: id, event: packed });
    const after = this.at(to).view;
    for (const each of sent) checkDurableBeforeSent(after, each);
    for (const grant of grants) checkReadIndex(grant);
    checkStepNeverGoesBack(before, after);
    const votes = sent.flatMap((each) => {
      const candidate = candidateVotedFor(after, each);
      return candidate === null ? [] : [{ voter: after.id, term: each.message.term, candidate }];
    });
    const isElected = after.role === "leader" &&
      (before.role !== "leader" || before.term !== after.term);
    const marks: Mark[] = [];
    if (isElected) marks.push("a node is elected");
    if (grants.length > 0) marks.push("a read is found safe");
    if (isLogTruncated(before, after)) marks.push("entries are cut from a log");
    return {
      event: packed,
      to,
      added: this.#messages.addAll(after.id, { sent, termMax: this.#termMax() }),
      votes,
      isElected,
      changesReplication: hasLogDiskCommitOrMatchChanged(before, after),
      marks,
    };
  }

  #crash(actor: ModelNode, event: Event): NodeTransition {
    const { batch, disk, id } = actor;
    const left = event.argument === 1 && batch !== null ? diskAfter(disk, batch) : disk;
    const to = this.#started(id, left);
    const isLoss = batch !== null && event.argument === 0;
    const marks: Mark[] = isLoss ? ["a crash loses what was not synced"] : [];
    const none = { added: [], votes: [], isElected: false };
    return { ...none, event: packEvent(event), to, changesReplication: true, marks };
  }

  /**
   * Converts an event into the input that `ModelNode` takes. Throws for a crash, which is not an
   * input.
   */
  inputOf({ argument, kind }: Event): Input {
    switch (kind) {
      case "message":
        return { kind, ...this.#messages.at(argument) };
      case "propose":
        return { kind, command: argument };
      case "read":
        return { kind, committed: argument };
      case "timer":
      case "silence":
      case "persisted":
        return { kind };
      case "crash":
        throw new TypeError("Cannot give a node a crash as its input");
    }
  }

  #started(id: NodeId, disk: DurableNodeState): number {
    return this.#add(new ModelNode(id, disk), { kind: "started", disk });
  }

  #add(actor: ModelNode, origin: NodeStateOrigin): number {
    return this.#states.idOf({ value: actor, nowMs: actor.nowMs }, () => ({
      view: viewOf(actor),
      isWriting: actor.batch !== null,
      origin,
      outcomes: new Map(),
    }));
  }

  /** Builds a node in this state, by replaying the events that first led to it. */
  #replay(id: number): ModelNode {
    const events: Event[] = [];
    for (let at = id;;) {
      const { origin, view } = this.at(at);
      if (origin.kind === "started") {
        const actor = new ModelNode(view.id, origin.disk);
        for (const event of events.reverse()) actor.take(this.inputOf(event), event.keepsUp);
        actor.takeOutput();
        return actor;
      }
      events.push(unpackEvent(origin.event));
      at = origin.from;
    }
  }
}

function isLogTruncated(before: ExploredNodeView, after: ExploredNodeView): boolean {
  return before.log.some((entry, at) => after.log[at] !== entry);
}

function hasLogDiskCommitOrMatchChanged(
  before: ExploredNodeView,
  after: ExploredNodeView,
): boolean {
  if (before.commitIndex !== after.commitIndex || before.hardState !== after.hardState) return true;
  if (before.log.length !== after.log.length || before.durable !== after.durable) return true;
  if (before.log.some((entry, at) => entry !== after.log[at])) return true;
  for (const [peer, match] of after.matches) if (before.matches.get(peer) !== match) return true;
  return false;
}
