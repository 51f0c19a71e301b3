// The explored cluster: three nodes, and every message that was ever sent. A message stays in the
// network for ever, so it may arrive soon, late, never or again. That covers loss, delay,
// reordering, duplication and replay without events of their own.

import type { Term } from "@raftkv/core/raft";
import { type Event, type EventKind, packEvent } from "./event.ts";
import { EXPLORED_NODE_IDS, FINGERPRINT_WORDS, Interner } from "./fingerprint.ts";
import {
  checkAndRecordCommit,
  checkAndRecordLeader,
  checkAndRecordVote,
  NO_HISTORY,
  type SafetyHistory,
} from "./history.ts";
import { type Mark, type NodeState, NodeStateCache, type NodeTransition } from "./node_states.ts";
import { MessageInterner } from "./messages.ts";
import { attributeViolationToEvent } from "./rule_broken.ts";
import { checkNodePair } from "./rules.ts";

/**
 * Limits on what may happen along one path of the search. They keep the number of states finite.
 */
export interface Bounds {
  /** The most terms that the nodes may advance beyond the highest term of the initial state. */
  readonly terms: number;
  /** The most commands that clients may propose along one path. */
  readonly entries: number;
  /** The most crashes along one path. A crashed node restarts from its disk. */
  readonly crashes: number;
  /** The most reads that clients may request along one path. */
  readonly reads: number;
}

/** The number of proposals, crashes and reads on the path to a state. */
type EventCounts = Pick<Bounds, "entries" | "crashes" | "reads">;

/** The bound that each kind of event counts against. */
const COUNTER_OF_EVENT: Readonly<Partial<Record<EventKind, keyof EventCounts>>> = {
  propose: "entries",
  read: "reads",
  crash: "crashes",
};

/**
 * A state of the explored cluster. It consists of ids, which refer to values that `ClusterModel`
 * interns.
 */
export interface ExploredClusterState {
  /** The ids of the three nodes' states. */
  readonly locals: readonly number[];
  /** The id of the `SafetyHistory`: the leaders, votes and committed entries so far. */
  readonly history: number;
  /** The id of the `EventCounts`: the proposals, crashes and reads so far. */
  readonly used: number;
  /** The ids of the messages in the network, in ascending order. */
  readonly messages: readonly number[];
}

/** The difference that one event makes to a state. */
export interface StateTransition extends Omit<ExploredClusterState, "locals" | "messages"> {
  /** The event, packed into a number by `packEvent`. */
  readonly event: number;
  /** The node at which the event happens: 0, 1 or 2. */
  readonly node: number;
  /** The id of that node's state after the event. */
  readonly local: number;
  /** The ids of the messages that the event adds to the network, in ascending order. */
  readonly added: readonly number[];
  /** The coverage marks that the event reaches. */
  readonly marks: readonly Mark[];
}

/** Interns the parts of states, and computes the successors of a state. */
export class ClusterModel {
  readonly bounds: Bounds;
  readonly messages: MessageInterner = new MessageInterner();
  readonly locals: NodeStateCache;
  readonly #histories = new Interner<SafetyHistory>();
  readonly #used = new Interner<EventCounts>();
  readonly #usedAfterEach = new Map<string, number>();
  #termMax: Term;

  /** Creates an empty model. Terms are unlimited until {@linkcode ClusterModel.bound} is called. */
  constructor(bounds: Bounds) {
    this.bounds = bounds;
    this.#termMax = Number.MAX_SAFE_INTEGER as Term;
    this.locals = new NodeStateCache(this.messages, () => this.#termMax);
  }

  /**
   * Makes `state` the start of the search, from which the bound on terms counts. Returns the state
   * with its counts of proposals, crashes and reads reset to 0.
   */
  bound(state: ExploredClusterState): ExploredClusterState {
    const terms = state.locals.map((local) => this.locals.at(local).view.term);
    this.#termMax = Math.max(...terms) + this.bounds.terms as Term;
    this.locals.forgetOutcomes();
    return { ...state, used: this.#usedOf({ entries: 0, crashes: 0, reads: 0 }) };
  }

  /** Returns the state of three new nodes. */
  fresh(): ExploredClusterState {
    return {
      locals: EXPLORED_NODE_IDS.map((_, node) => this.locals.fresh(node)),
      history: this.#histories.idOf({ value: NO_HISTORY, nowMs: 0 }, () => NO_HISTORY),
      used: this.#usedOf({ entries: 0, crashes: 0, reads: 0 }),
      messages: [],
    };
  }

  /**
   * Calls `visit` for each transition from `state` that the bounds allow.
   *
   * @param visit Called with each change, which is valid only during the call.
   * @throws {RuleBroken} if an event violates an invariant
   */
  changes(state: ExploredClusterState, visit: (change: StateTransition) => void): void {
    const used = this.#used.kept[state.used] as EventCounts;
    for (const [node, id] of state.locals.entries()) {
      const local = this.locals.at(id);
      const happens = (kind: EventKind, argument = 0) => {
        for (const change of this.#outcomes(state, { node, kind, argument })) visit(change);
      };
      for (const message of state.messages) {
        if (this.messages.at(message).to === node) happens("message", message);
      }
      happens("timer");
      if (local.isWriting) happens("persisted");
      if (used.crashes < this.bounds.crashes) {
        happens("crash");
        if (local.isWriting) happens("crash", 1);
      }
      if (local.view.role !== "leader") continue;
      happens("silence");
      if (used.entries < this.bounds.entries) happens("propose", used.entries + 1);
      if (used.reads < this.bounds.reads) happens("read", this.historyOf(state).committed.length);
    }
  }
  /** Returns the state after a change. */
  apply(
    state: ExploredClusterState,
    { added, history, local, node, used }: StateTransition,
  ): ExploredClusterState {
    return {
      locals: state.locals.with(node, local),
      history,
      used,
      messages: added.length === 0
        ? state.messages
        : [...state.messages, ...added].sort((a, b) => a - b),
    };
  }

  /** Returns the leaders, votes and committed entries on the path that led to `state`. */
  historyOf(state: ExploredClusterState): SafetyHistory {
    return this.#histories.kept[state.history] as SafetyHistory;
  }

  /** Returns the state of one node. */
  localOf(state: ExploredClusterState, node: number): NodeState {
    return this.locals.at(state.locals[node] as number);
  }

  /** Returns the sum of the fingerprints of all parts of a state. */
  sumOf(state: ExploredClusterState): Uint32Array {
    const sum = new Uint32Array(FINGERPRINT_WORDS);
    for (const id of state.locals) addFingerprint(sum, this.locals.lanes, id);
    for (const id of state.messages) addFingerprint(sum, this.messages.lanes, id);
    addFingerprint(sum, this.#histories.lanes, state.history);
    addFingerprint(sum, this.#used.lanes, state.used);
    return sum;
  }

  /**
   * Updates `sum` in place, from the fingerprint sum of `state` to that of the state after
   * `change`.
   */
  move(sum: Uint32Array, state: ExploredClusterState, change: StateTransition): void {
    subtractFingerprint(sum, this.locals.lanes, state.locals[change.node] as number);
    addFingerprint(sum, this.locals.lanes, change.local);
    for (const id of change.added) addFingerprint(sum, this.messages.lanes, id);
    if (change.history !== state.history) {
      subtractFingerprint(sum, this.#histories.lanes, state.history);
      addFingerprint(sum, this.#histories.lanes, change.history);
    }
    if (change.used !== state.used) {
      subtractFingerprint(sum, this.#used.lanes, state.used);
      addFingerprint(sum, this.#used.lanes, change.used);
    }
  }

  /**
   * Returns the change that one event makes, or null if it makes none or exceeds the bound on
   * terms. Without `keepsUp`, it also returns null if a lagging disk makes no difference.
   *
   * @throws {RuleBroken} if the event violates an invariant
   */
  changeBy(state: ExploredClusterState, event: Event): StateTransition | null {
    const packed = packEvent(event);
    return this.#outcomes(state, event).find((change) => change.event === packed) ?? null;
  }

  #outcomes(state: ExploredClusterState, event: Omit<Event, "keepsUp">): StateTransition[] {
    const { node } = event;
    const steps = this.locals.outcomes(state.locals[node] as number, event);
    const changes: StateTransition[] = [];
    for (const step of steps) {
      const added = step.added.filter((id) => !state.messages.includes(id));
      if (step.to === state.locals[node] && added.length === 0) continue;
      const history = this.#historyAfter(state, { node, step });
      const used = this.#usedAfter(state.used, event.kind);
      const marks = this.#marksOf(step, { before: state.history, after: history });
      changes.push({ event: step.event, node, local: step.to, history, used, added, marks });
    }
    return changes;
  }

  #historyAfter(
    state: ExploredClusterState,
    { node, step }: { node: number; step: NodeTransition },
  ): number {
    if (step.votes.length === 0 && !step.isElected && !step.changesReplication) {
      return state.history;
    }
    const before = this.historyOf(state);
    const own = this.locals.at(step.to).view;
    const all = state.locals.map((id, at) => at === node ? own : this.locals.at(id).view);
    let history = before;
    attributeViolationToEvent(step.event, () => {
      for (const vote of step.votes) history = checkAndRecordVote(history, vote);
      if (step.isElected) history = checkAndRecordLeader(history, own);
      if (!step.changesReplication) return;
      history = checkAndRecordCommit(history, own, all);
      for (const other of all) if (other !== own) checkNodePair(own, other);
    });
    if (history === before) return state.history;
    return this.#histories.idOf({ value: history, nowMs: 0 }, () => history);
  }

  #marksOf(step: NodeTransition, history: { before: number; after: number }): readonly Mark[] {
    if (history.before === history.after) return step.marks;
    const before = this.#histories.kept[history.before];
    const after = this.#histories.kept[history.after];
    const isCommit = (after?.committed.length ?? 0) > (before?.committed.length ?? 0);
    return isCommit ? [...step.marks, "an entry is committed"] : step.marks;
  }

  #usedAfter(used: number, kind: EventKind): number {
    const counter = COUNTER_OF_EVENT[kind];
    if (counter === undefined) return used;
    const key = `${used} ${kind}`;
    const known = this.#usedAfterEach.get(key);
    if (known !== undefined) return known;
    const before = this.#used.kept[used] as EventCounts;
    const after = this.#usedOf({ ...before, [counter]: before[counter] + 1 });
    this.#usedAfterEach.set(key, after);
    return after;
  }

  #usedOf(used: EventCounts): number {
    return this.#used.idOf({ value: used, nowMs: 0 }, () => used);
  }
}

function addFingerprint(sum: Uint32Array, lanes: Uint32Array, id: number): void {
  const first = id * FINGERPRINT_WORDS;
  for (let at = 0; at < FINGERPRINT_WORDS; at++) {
    sum[at] = (sum[at] as number) + (lanes[first + at] as number);
  }
}

function subtractFingerprint(sum: Uint32Array, lanes: Uint32Array, id: number): void {
  const first = id * FINGERPRINT_WORDS;
  for (let at = 0; at < FINGERPRINT_WORDS; at++) {
    sum[at] = (sum[at] as number) - (lanes[first + at] as number);
  }
}
