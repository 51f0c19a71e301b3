// Reports why a node has not joined yet. Nodes that start together miss each other at first, and a list
// may name nodes that do not run. So a problem becomes a warning only if, after `JOIN_WARNING_DELAY_MS`, a whole
// round of attempts fails.

import type { Host } from "../host/host.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { NodeConfig } from "../config/config.ts";
import type { SettingNames } from "../config/setting_names.ts";

/**
 * How long a join may fail without a warning. An empty initial member with `--heal on` listens for
 * former peers for four seconds, and may start a little later than this node.
 */
const JOIN_WARNING_DELAY_MS = 7_000;

/**
 * Added to `JOIN_WARNING_DELAY_MS` if a round has a new problem, such as another node having just
 * been added first. Both count from the start, so a later problem gets no extra round.
 */
const NEW_PROBLEM_EXTRA_DELAY_MS = 2_000;

/**
 * Advice for when there may be no cluster to join. It asks for a new directory, because one that
 * has begun to join keeps trying at each start, whatever the settings say.
 */
function bootstrapAdvice(names: SettingNames): string {
  return `If all members have lost their data, start them with ${names.of("restore")}. If no ` +
    `cluster exists yet, start one node without ${names.of("join")}, on a new data directory`;
}

/** Returns the message for a `--join` URL whose node is itself waiting to join. */
export function alsoJoiningProblem(names: SettingNames): string {
  return `It is waiting to join, too. ${bootstrapAdvice(names)}`;
}

/** Returns the message for a `--join` URL that leads to this node itself. */
export function ownUrlProblem(names: SettingNames): string {
  return `The URL leads to this node itself, but ${names.of("join")} must name another node. ` +
    bootstrapAdvice(names);
}

interface JoinReporterOptions {
  readonly host: Pick<Host, "clock">;
  readonly config: Pick<NodeConfig, "names">;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Turns the failed join attempts of one start into events, without repeating the same problem. */
export class JoinReporter {
  readonly #options: JoinReporterOptions;
  readonly #startMs: number;
  /** The last problem at each URL. */
  readonly #problems = new Map<string, string>();
  /** For each URL, the last problem that was reported as a warning. */
  readonly #warnings = new Map<string, string>();
  /** The failed attempts of the current round. */
  readonly #failures: {
    readonly url: string;
    readonly problem: string;
    readonly isNew: boolean;
  }[] = [];

  constructor(options: JoinReporterOptions) {
    this.#options = options;
    this.#startMs = options.host.clock.nowMs();
  }

  /** Reports the problem at a URL, unless it is the same as the last one there. */
  onFailedAttempt(url: string, problem: string): void {
    const isNew = problem !== this.#problems.get(url);
    this.#failures.push({ url, problem, isNew });
    if (isNew) this.#options.onEvent({ kind: "joining", url, problem });
    this.#problems.set(url, problem);
  }

  /**
   * Once the grace period has passed, warns about each problem of the round, unless it is the same
   * as the last warning for its URL.
   */
  onFailedRound(): void {
    const { host: { clock }, config, onEvent } = this.#options;
    const failures = this.#failures.splice(0);
    const graceMs = JOIN_WARNING_DELAY_MS +
      (failures.some(({ isNew }) => isNew) ? NEW_PROBLEM_EXTRA_DELAY_MS : 0);
    if (clock.nowMs() - this.#startMs < graceMs) return;
    // All nodes may share one list, so the node's own URL is a mistake only if there is no other.
    const others = failures.filter(({ problem }) => problem !== ownUrlProblem(config.names));
    for (const { url, problem } of others.length > 0 ? others : failures) {
      if (problem !== this.#warnings.get(url)) onEvent({ kind: "join_stalled", url, problem });
      this.#warnings.set(url, problem);
    }
  }
}
