// The initial states of a search: a new cluster, and states that lie too many events away from it
// for a search to reach.

import type { EventKind } from "./event.ts";
import { EXPLORED_NODE_IDS } from "./fingerprint.ts";
import type { ClusterModel, ExploredClusterState } from "./cluster_model.ts";

/**
 * The names of the states from which a search can begin. {@linkcode INITIAL_STATES} describes them.
 */
export type StartName = "new" | "led" | "torn" | "back";

/** Description of each initial state. */
export const INITIAL_STATES: Readonly<Record<StartName, string>> = {
  new: "three new nodes",
  led: "n1 leads, its first entry is committed and everywhere",
  torn: "n1 wrote a command by itself, then n2 came to lead with n3 and wrote its first entry by " +
    "itself: figure 8 of the paper after (b)",
  back: "as torn; then n1 came to lead again, with n3: figure 8 after the election of (c)",
};

/**
 * Builds the initial state called `name`, by applying a fixed sequence of events to a new cluster.
 */
export function buildInitialState(world: ClusterModel, name: StartName): ExploredClusterState {
  const stage = new EventScript(world);
  if (name !== "new") electFirstLeader(stage);
  if (name === "torn" || name === "back") divergeLogs(stage);
  if (name === "back") reelectFirstLeader(stage);
  return world.bound(stage.state);
}

function electFirstLeader(stage: EventScript): void {
  stage.elect(0, [1, 2]);
  while (stage.deliver(0, [1, 2]));
  stage.lose();
}

function divergeLogs(stage: EventScript): void {
  stage.do(0, "propose", 1);
  stage.lose();
  // n3 votes for another node only after its timer has ended its trust in n1.
  stage.do(2, "timer");
  stage.elect(1, [2]);
}

function reelectFirstLeader(stage: EventScript): void {
  stage.lose();
  stage.do(0, "silence");
  stage.do(2, "timer");
  // The refusal of the first pre-vote shows n1 its term.
  stage.do(0, "timer");
  while (stage.deliver(0, [2]));
  stage.elect(0, [2]);
}

/**
 * Applies scripted events to a new cluster to build an initial state. Disks finish every write at
 * once.
 */
class EventScript {
  state: ExploredClusterState;
  readonly #world: ClusterModel;

  constructor(world: ClusterModel) {
    this.#world = world;
    this.state = world.fresh();
  }

  /** Applies one event, and returns whether it changed the state. */
  do(node: number, kind: EventKind, argument = 0): boolean {
    const change = this.#world.changeBy(this.state, { node, kind, argument, keepsUp: true });
    if (change !== null) this.state = this.#world.apply(this.state, change);
    return change !== null;
  }

  /** Drops every message in the network. */
  lose(): void {
    this.state = { ...this.state, messages: [] };
  }

  /** Elects `node` with the votes of `voters`. Requests that the voters send are not delivered. */
  elect(node: number, voters: readonly number[]): void {
    this.do(node, "timer");
    while (this.#world.localOf(this.state, node).view.role !== "leader") this.deliver(node, voters);
  }

  /**
   * Delivers a node's messages to the others, and their responses. Returns whether the state
   * changed.
   */
  deliver(node: number, others: readonly number[]): boolean {
    const isBetween = (from: number, to: number) => from === node && others.includes(to);
    const arrives = (id: number) => {
      const { from, message, to } = this.#world.messages.at(id);
      const sender = EXPLORED_NODE_IDS.indexOf(from);
      const isMeant = isBetween(sender, to) ||
        (isBetween(to, sender) && !message.type.endsWith("_request"));
      return isMeant && this.do(to, "message", id);
    };
    return this.state.messages.filter(arrives).length > 0;
  }
}
