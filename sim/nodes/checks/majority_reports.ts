// I94: A node that has no leader, while no majority of its voters runs, reports that within ten
// seconds. It names exactly the voters that it has no link to, reports once for each episode, and
// reports the end of the episode. A node with links to a majority reports no lack of it.
//
// A violation:
// 1. Of three members, only the one with the highest id starts.
// 2. It dials nobody, so no attempt fails.
// 3. Its requests fail, and its log does not say why.
//
// Exception: time counts only while the node's own machine is healthy, and the node is not
// stopping.

import { type Configuration, type NodeId, quorumValue } from "@raftkv/core/raft";
import type { NodeEvent, ReplicaLoopParts } from "@raftkv/server";
import type { World } from "../world/world.ts";

const MAJORITY_REPORT_DELAY_MS_MAX = 10_000;

/**
 * Checks that one node's process reports `no_majority` and `has_majority` correctly and in time
 * (I94).
 */
export class MajorityReportChecker {
  readonly #world: World;
  readonly #parts: Pick<ReplicaLoopParts, "replica" | "transport">;
  #lacksMajority = false;
  /** For how long the node should have reported `no_majority` or `has_majority`, and has not. */
  #owedMs = 0;

  constructor(world: World, parts: Pick<ReplicaLoopParts, "replica" | "transport">) {
    this.#world = world;
    this.#parts = parts;
  }

  /** Checks a `no_majority` or `has_majority` event of the node. It ignores other events. */
  onEvent(event: NodeEvent): void {
    if (event.kind !== "no_majority" && event.kind !== "has_majority") return;
    if (this.#lacksMajority === (event.kind === "no_majority")) this.#fail(`repeats ${event.kind}`);
    this.#lacksMajority = event.kind === "no_majority";
    this.#owedMs = 0;
    if (event.kind === "has_majority") {
      return this.#world.hit("a node reports that its majority is back");
    }
    const { replica: { id, configuration }, transport } = this.#parts;
    const isLinked = (voter: NodeId) => voter === id || transport.isUp(voter);
    if (isQuorum(configuration, isLinked)) this.#fail("has links to a majority, and denies it");
    const voters = new Set([...configuration.voters, ...configuration.votersOutgoing]);
    const missing = [...voters].filter((voter) => !isLinked(voter)).sort().join();
    const named = event.unreachable.map(({ id }) => id).sort().join();
    if (named !== missing) this.#fail(`names ${named} as unreachable, and not ${missing}`);
  }

  /**
   * Accounts for `passedMs` of time, and fails the run if the node's report is overdue.
   *
   * @param isRunning Whether any process is running as the member with this id.
   */
  onTime(passedMs: number, isRunning: (id: NodeId) => boolean): void {
    const { leaderId, configuration } = this.#parts.replica;
    const isOwed = this.#lacksMajority
      ? leaderId !== null
      : leaderId === null && configuration.voters.length > 0 && !isQuorum(configuration, isRunning);
    this.#owedMs = isOwed ? this.#owedMs + passedMs : 0;
    if (this.#owedMs <= MAJORITY_REPORT_DELAY_MS_MAX) return;
    this.#fail(`does not report ${this.#lacksMajority ? "has_majority" : "no_majority"}`);
  }

  #fail(what: string): void {
    this.#world.fail("majorityReport", `${this.#parts.replica.id} ${what}`);
  }
}

function isQuorum(configuration: Configuration, counts: (id: NodeId) => boolean): boolean {
  return quorumValue(configuration, (id) => counts(id) ? 1 : 0) === 1;
}
