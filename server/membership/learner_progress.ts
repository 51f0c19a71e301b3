/**
 * Reports the progress of a learner to the operator.
 *
 * @module
 */

import type { NodeStatus } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { NodeEvent } from "../monitor/node_events.ts";
import { sleep } from "../host/clock.ts";
import type { Clock } from "../host/host.ts";

/** Dependencies of the reporter. */
export interface LearnerProgressOptions {
  readonly clock: Clock;
  readonly replica: Replica<unknown>;
  /** Returns the status of every member; null for one that does not answer. */
  readonly statuses: () => Promise<readonly (NodeStatus | null)[]>;
  /** Ends the reports when it is aborted. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Reports how much of the log a learner has applied, and its promotion to a voter. */
export class LearnerProgressReporter {
  readonly #options: LearnerProgressOptions;
  #role: Role | null = null;
  #isReporting = false;
  #percent = -1;

  constructor(options: LearnerProgressOptions) {
    this.#options = options;
  }

  /** Takes the node's role; to be called when the members changed. */
  update(): void {
    const { replica, onEvent } = this.#options;
    const former = this.#role;
    this.#role = roleOf(replica);
    // The entries that add and promote a node may reach it in one batch.
    const hadNoVote = former !== null && former !== "voter";
    if (this.#role === "voter" && hadNoVote) onEvent({ kind: "votes" });
    // It rejects when the node stops.
    if (!this.#isReporting) this.#report().catch(() => {});
  }

  async #report(): Promise<void> {
    this.#isReporting = true;
    while (this.#isBehind) {
      await this.#reportOnce();
      await sleep(this.#options.clock, PAUSE_MS, this.#options.signal);
    }
    this.#isReporting = false;
  }

  /** Whether there is progress to report. A learner that stays one has caught up at 100 %. */
  get #isBehind(): boolean {
    return !this.#options.signal.aborted && this.#role !== "voter" &&
      (this.#role !== "learner" || this.#percent < 100);
  }

  async #reportOnce(): Promise<void> {
    const { replica, statuses, onEvent } = this.#options;
    const members = await statuses().catch(() => []);
    if (!this.#isBehind) return;
    const { appliedIndex } = replica.status();
    const commitIndex = Math.max(
      ...members.map((status) => status?.commitIndex ?? 0),
      appliedIndex,
    );
    const percent = commitIndex === 0 ? 0 : Math.floor(100 * appliedIndex / commitIndex);
    if (percent === this.#percent) return;
    this.#percent = percent;
    onEvent({ kind: "catching_up", appliedIndex, commitIndex });
  }
}

const PAUSE_MS = 1_000;

/** A member's role; a candidate here is a learner that will be promoted. */
type Role = "none" | "learner" | "candidate" | "voter";

function roleOf({ id, configuration }: Replica<unknown>): Role {
  const { voters, learners, candidates } = configuration;
  if (voters.includes(id)) return "voter";
  if (candidates.some((candidate) => candidate.id === id)) return "candidate";
  return learners.includes(id) ? "learner" : "none";
}
