// I16: A leader promotes a learner only once it has caught up (thesis §4.2.1). The learner has
// accepted an append of this leader in this term. It has responded within the shortest election
// timeout. It has acknowledged all but 1,000 entries of the leader's log at most.
// And it begins a change of the voters only if a majority of the new ones has acknowledged entries to it.
//
// A violation:
// 1. A learner joins with an empty log, 5,000 entries behind.
// 2. The leader makes it a voter at once.
// 3. If a quorum now needs that voter, nothing commits until it has caught up.

import { invariant } from "@raftkv/core";
import type { Message, NodeId } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { FollowerResponseTracker } from "./follower_responses.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** The most entries of the leader's log that a learner may lack when it is promoted. */
const PROMOTED_LEARNER_LAG_ENTRIES_MAX = 1_000;

/** Checks that a new voter has caught up (I16). */
export class CaughtUpBeforePromotionRule implements Rule {
  readonly #responses: FollowerResponseTracker;
  readonly #timeoutMs: number;
  /**
   * The time of each node's last input, by its own clock. The node uses that time as the current
   * time.
   */
  readonly #nowMs = new Map<NodeId, number>();

  /** @param timeoutMs The shortest election timeout. */
  constructor(responses: FollowerResponseTracker, timeoutMs: number) {
    this.#responses = responses;
    this.#timeoutMs = timeoutMs;
  }

  onReceived({ clock, id }: ObservableNode, _from: NodeId, _message: Message): void {
    this.#nowMs.set(id, clock.monotonicMs);
  }

  onTold({ clock, id }: ObservableNode, _input: NodeInput): void {
    this.#nowMs.set(id, clock.monotonicMs);
  }

  onCommitted({ now, before }: NodeStatusChange): void {
    if (before === null || now.configurationIndex === before.configurationIndex) return;
    const { id, role, term } = now.status;
    if (role !== "leader" || before.status.role !== "leader" || before.status.term !== term) return;
    const nowMs = this.#nowMs.get(id) ?? -Infinity;
    const { voters, votersOutgoing } = now.configuration;
    const responded = voters.filter((voter) =>
      voter === id || (this.#responses.of(id, term, voter)?.upTo ?? 0) > 0
    );
    invariant(
      votersOutgoing.length === 0 || 2 * responded.length > voters.length,
      "I16 configurations: a majority of the new voters has responded",
      () => ({ leader: id, term, voters, responded }),
    );
    for (const voter of voters) {
      if (before.configuration.voters.includes(voter)) continue;
      const responses = this.#responses.of(id, term, voter);
      const lacking = now.configurationIndex - 1 - (responses?.upTo ?? 0);
      invariant(
        responses?.hasAccepted === true && nowMs - responses.atMs < this.#timeoutMs &&
          lacking <= PROMOTED_LEARNER_LAG_ENTRIES_MAX,
        "I16 configurations: who comes to vote has caught up",
        () => ({ leader: id, term, voter, lacking, responses, nowMs }),
      );
    }
  }
}
