// Reports the progress of a learner to the operator.

import { isVoterOnlyInNewConfiguration, type NodeStatus } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import type { NodeEvent } from "../monitor/node_events.ts";
import { sleep } from "../host/clock.ts";
import type { Clock } from "../host/host.ts";
import type { SettingNames } from "../config/setting_names.ts";

interface LearnerProgressOptions {
  readonly clock: Clock;
  readonly names: SettingNames;
  readonly replica: Pick<Replica<unknown>, "configuration" | "id" | "leaderId" | "status">;
  /** Returns the URL that the cluster has for the node, which a leader dials. */
  readonly registeredUrl: () => string;
  /** Whether a long message is arriving, which may be the leader's first. */
  readonly isReceiving?: () => boolean;
  /** Whether the node's quota is too small for the state. */
  readonly lacksMemory: () => boolean;
  /** Returns the status of every member; null for one that does not respond. */
  readonly statuses: () => Promise<readonly (NodeStatus | null)[]>;
  /** Ends the reports when it is aborted. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Reports how much of the log a learner has applied, what it waits for, and its promotion to a voter. */
export class LearnerProgressReporter {
  readonly #options: LearnerProgressOptions;
  #role: Role | null = null;
  #isReporting = false;
  /**
   * The percentages that were already reported. While the cluster takes writes, a waiting node's
   * progress alternates between two values.
   */
  readonly #percents = new Set<number>();
  #percent = -1;
  /** The number of consecutive checks at which the node had no leader. */
  #leaderlessCount = 0;
  #waitsFor: PromotionWaitReason | null = null;

  constructor(options: LearnerProgressOptions) {
    this.#options = options;
  }

  /**
   * Reads the node's current role, and starts reporting if it is not a voter. Call it when the
   * members have changed.
   */
  update(): void {
    const { replica, onEvent } = this.#options;
    const former = this.#role;
    this.#role = roleOf(replica);
    // The entries that add and promote a node may reach it in one batch.
    const hadNoVote = former !== null && former !== "voter";
    if (this.#role === "voter" && hadNoVote) onEvent({ kind: "votes" });
    // `#report` rejects only when the node stops.
    if (!this.#isReporting) this.#report().catch(() => {});
  }

  async #report(): Promise<void> {
    this.#isReporting = true;
    while (!this.#options.signal.aborted && this.#role !== "voter") {
      this.#reportWait();
      if (this.#isBehind) await this.#reportOnce();
      await sleep(this.#options.clock, PROGRESS_CHECK_INTERVAL_MS, this.#options.signal);
    }
    this.#isReporting = false;
  }

  /** Whether there is progress to report. A permanent learner has none once it has reached 100 %. */
  get #isBehind(): boolean {
    return !this.#options.signal.aborted && this.#role !== "voter" &&
      (this.#role !== "learner" || this.#percent < 100);
  }

  #reportWait(): void {
    const { replica, registeredUrl, isReceiving, lacksMemory, names, onEvent } = this.#options;
    const isLeaderless = replica.leaderId === null && this.#role !== "learner" && !isReceiving?.();
    this.#leaderlessCount = isLeaderless ? this.#leaderlessCount + 1 : 0;
    const isUnreached = this.#leaderlessCount > LEADERLESS_CHECKS_BEFORE_WARNING;
    const waitsFor = isUnreached ? "connection" : lacksMemory() ? "quota" : null;
    if (waitsFor === this.#waitsFor) return;
    this.#waitsFor = waitsFor;
    if (waitsFor === null) return;
    const problem = waitsFor === "quota"
      ? "Its memory quota is too small for the store. Restart it with more memory or a larger " +
        `${names.of("quota-bytes")}, or delete keys`
      : `No leader reaches it at ${registeredUrl()}. If that is not its URL, start it with the right ` +
        `${names.of("advertise")}. Else check the firewall, and that the cluster has a leader`;
    onEvent({ kind: "awaits_promotion", waitsFor, problem });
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
    this.#percent = percent;
    if (this.#percents.has(percent)) return;
    this.#percents.add(percent);
    onEvent({ kind: "catching_up", appliedIndex, commitIndex });
  }
}

const PROGRESS_CHECK_INTERVAL_MS = 1_000;

/**
 * How many checks without a leader pass before a warning. That is longer than a first connection or
 * an election takes.
 */
const LEADERLESS_CHECKS_BEFORE_WARNING = 3;

type PromotionWaitReason = Extract<NodeEvent, { kind: "awaits_promotion" }>["waitsFor"];

/**
 * A member's role. Here, a `candidate` is a learner whose promotion to a voter is pending or in
 * progress.
 */
type Role = "none" | "learner" | "candidate" | "voter";

function roleOf({ id, configuration }: LearnerProgressOptions["replica"]): Role {
  const { voters, learners, candidates } = configuration;
  if (isVoterOnlyInNewConfiguration(configuration, id)) return "candidate";
  if (voters.includes(id)) return "voter";
  if (candidates.some((candidate) => candidate.id === id)) return "candidate";
  return learners.includes(id) ? "learner" : "none";
}
