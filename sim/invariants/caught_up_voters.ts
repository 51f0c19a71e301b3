// I16, of new voters: a learner that becomes a voter has caught up. It accepted appends of the
// leader that promotes it, in its term, and answered within the shortest election timeout. Its disk
// lacks no more than a thousand entries of that leader's log (thesis §4.2.1).

import { invariant } from "@raftkv/core";
import type { Message, NodeId } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeInput } from "../observe/observer.ts";
import type { FollowerResponses } from "./follower_responses.ts";
import type { Rule, Step } from "./rule.ts";

const LACKING_MAX = 1_000;

/** I16 new voters have caught up. */
export class CaughtUpVoters implements Rule {
  readonly #responses: FollowerResponses;
  readonly #timeoutMs: number;
  /** When each node last took anything in, by its own clock: what time it takes it to be. */
  readonly #nowMs = new Map<NodeId, number>();

  /** Begins with nothing seen. `timeoutMs` is the shortest election timeout. */
  constructor(responses: FollowerResponses, timeoutMs: number) {
    this.#responses = responses;
    this.#timeoutMs = timeoutMs;
  }

  onReceived({ clock, id }: ObservableNode, _from: NodeId, _message: Message): void {
    this.#nowMs.set(id, clock.monotonicMs);
  }

  onTold({ clock, id }: ObservableNode, _input: NodeInput): void {
    this.#nowMs.set(id, clock.monotonicMs);
  }

  onCommitted({ now, before }: Step): void {
    if (before === null || now.configurationIndex === before.configurationIndex) return;
    const { id, role, term } = now.status;
    if (role !== "leader" || before.status.role !== "leader" || before.status.term !== term) return;
    const nowMs = this.#nowMs.get(id) ?? -Infinity;
    for (const voter of now.configuration.voters) {
      if (before.configuration.voters.includes(voter)) continue;
      const responses = this.#responses.of(id, term, voter);
      const lacking = now.configurationIndex - 1 - (responses?.upTo ?? 0);
      invariant(
        responses?.hasAccepted === true && nowMs - responses.atMs < this.#timeoutMs &&
          lacking <= LACKING_MAX,
        "I16 configurations: who comes to vote has caught up",
        () => ({ leader: id, term, voter, lacking, responses, nowMs }),
      );
    }
  }
}
