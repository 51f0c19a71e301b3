// Starts the nodes of a local cluster, restarts those that crash, and stops them all.

import type { Timers } from "@raftkv/client";
import { variableOf } from "@raftkv/core/api/setting-names";
import { backoffDelayMs } from "@raftkv/core/backoff";
import type { NodeReport } from "@raftkv/server/log";
import { EXIT, NO_RESTART_EXIT_CODES } from "../../exit_code.ts";
import type { ExitStatus, NodeProcess, SpawnNode } from "./child.ts";
import { parseReport } from "./node_report.ts";
import type { PlannedNode } from "./plan.ts";

/** An event of a local cluster. */
export type ClusterEvent =
  /** A node wrote a log line. */
  | { readonly kind: "report"; readonly node: string; readonly report: NodeReport }
  /** A node's process wrote a line that is not a JSON log line. */
  | { readonly kind: "stray_line"; readonly node: string; readonly line: string }
  /** A node's process crashed and will be restarted. */
  | {
    readonly kind: "died";
    readonly node: string;
    readonly reason: string;
    readonly restartMs: number;
  }
  /** A node's process ended and is not restarted, because it would end again with the same data. */
  | { readonly kind: "left_down"; readonly node: string; readonly reason: string }
  | { readonly kind: "restarting"; readonly node: string }
  /** A node did not stop in time and was killed. */
  | { readonly kind: "killed"; readonly node: string };

interface SupervisorOptions {
  readonly nodes: readonly PlannedNode[];
  readonly spawn: SpawnNode;
  readonly after: Timers["after"];
  readonly onEvent: (event: ClusterEvent) => void;
}

/** The error that ends a local cluster when restarting its nodes would not help. */
export class ClusterFailed extends Error {
  override readonly name = "ClusterFailed";
}

const RESTART_BACKOFF = { delayMsBase: 500, delayMsMax: 10_000 };
/** After a node has run this long, its restart delay is reset to the shortest one. */
const BACKOFF_RESET_MS = 30_000;
/** The time that a node has to transfer its leadership and close its files. */
const STOP_MS_MAX = 10_000;

interface SupervisedNode {
  readonly node: PlannedNode;
  process: NodeProcess | null;
  /**
   * Whether the node has ever started. A node that exits before that is assumed to have wrong
   * settings, unless its exit code is one of `NO_RESTART_EXIT_CODES`.
   */
  hasServed: boolean;
  /** The exit code with which the node was left down for good; null until then. */
  finalCode: number | null;
  /** The number of crashes since the node last ran for `BACKOFF_RESET_MS`. */
  crashes: number;
  /** The cause of the node's last failure, as the node reported it. */
  reason: string | null;
  /** Cancels the pending timer, which either restarts the node or resets its restart delay. */
  cancelTimer: () => void;
  /** Resolves when the node's current process has exited and its output has been read. */
  over: Promise<void>;
}

/**
 * Runs the nodes of a local cluster as child processes, and restarts those that crash, until it is
 * stopped.
 */
export class Supervisor {
  /** Resolves when every node has started, or has ended for good. */
  readonly served: Promise<void>;
  /** Rejects with {@linkcode ClusterFailed} if the cluster cannot run; never resolves. */
  readonly failed: Promise<never>;
  readonly #options: SupervisorOptions;
  readonly #slots: readonly SupervisedNode[];
  #isStopping = false;
  #fail: (error: ClusterFailed) => void = () => {};
  #haveServed: () => void = () => {};

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#slots = options.nodes.map((node) => ({
      node,
      process: null,
      hasServed: false,
      finalCode: null,
      crashes: 0,
      reason: null,
      cancelTimer: () => {},
      over: Promise.resolve(),
    }));
    this.served = new Promise((resolve) => this.#haveServed = resolve);
    this.failed = new Promise((_, reject) => this.#fail = reject);
    // If the cluster is stopped first, nobody waits for this promise.
    this.failed.catch(() => {});
  }

  /** Starts every node. */
  start(): void {
    for (const slot of this.#slots) this.#spawn(slot);
  }

  /**
   * Stops every node; resolves once no process is left.
   *
   * @returns Whether each stopped by itself, without being killed.
   */
  async stop(): Promise<boolean> {
    this.#isStopping = true;
    const stopped = await Promise.all(this.#slots.map((slot) => this.#stopOne(slot)));
    return stopped.every((byItself) => byItself);
  }

  async #stopOne(slot: SupervisedNode): Promise<boolean> {
    slot.cancelTimer();
    const { process } = slot;
    let isKilled = false;
    process?.terminate();
    const cancel = this.#options.after(STOP_MS_MAX, () => {
      isKilled = true;
      this.#options.onEvent({ kind: "killed", node: slot.node.id });
      process?.kill();
    });
    await slot.over;
    cancel();
    return !isKilled;
  }

  #spawn(slot: SupervisedNode): void {
    const process = this.#options.spawn(slot.node);
    slot.process = process;
    slot.reason = null;
    slot.over = this.#watch(slot, process);
  }

  async #watch(slot: SupervisedNode, process: NodeProcess): Promise<void> {
    const [end] = await Promise.all([
      process.ended,
      this.#readReports(slot, process.lines),
      this.#readStray(slot, process.errorLines),
    ]);
    slot.process = null;
    slot.cancelTimer();
    if (!this.#isStopping) this.#onDeath(slot, end);
  }

  async #readReports(slot: SupervisedNode, lines: AsyncIterable<string>): Promise<void> {
    for await (const line of lines) {
      const report = parseReport(line);
      if (report === null) this.#stray(slot, line);
      else this.#onReport(slot, report);
    }
  }

  async #readStray(slot: SupervisedNode, lines: AsyncIterable<string>): Promise<void> {
    for await (const line of lines) this.#stray(slot, line);
  }

  #stray(slot: SupervisedNode, line: string): void {
    if (line.trim() === "") return;
    this.#options.onEvent({ kind: "stray_line", node: slot.node.id, line });
  }

  #onReport(slot: SupervisedNode, report: NodeReport): void {
    if (report.event === "started") {
      slot.hasServed = true;
      this.#checkServed();
      slot.cancelTimer = this.#options.after(BACKOFF_RESET_MS, () => slot.crashes = 0);
    }
    const down = this.#slots.find(({ finalCode }) => finalCode !== null);
    if (report.event === "restore_waits" && down !== undefined) {
      // A restore needs all members, so the wait would never end.
      this.#fail(new ClusterFailed(`Cannot restore without ${down.node.id}: ${down.reason}`));
    }
    // Reported when the process has ended, together with the consequence.
    // This command passes the settings of backups on only as variables.
    if (report.event === "failed") {
      slot.reason = report.message.replace(
        /--(restore|backup-[a-z-]+)/g,
        (_, name) => variableOf(name),
      );
    } else this.#options.onEvent({ kind: "report", node: slot.node.id, report });
  }

  #onDeath(slot: SupervisedNode, end: ExitStatus): void {
    const { id } = slot.node;
    const reason = slot.reason ?? describeExitStatus(end);
    if (NO_RESTART_EXIT_CODES.includes(end.code)) {
      return this.#leaveDown(slot, { code: end.code, reason });
    }
    if (!slot.hasServed || end.code === EXIT.usage) {
      this.#fail(new ClusterFailed(`Cannot start ${id}: ${reason}`));
      return;
    }
    const restartMs = backoffDelayMs(RESTART_BACKOFF, slot.crashes);
    slot.crashes += 1;
    this.#options.onEvent({ kind: "died", node: id, reason, restartMs });
    slot.cancelTimer = this.#options.after(restartMs, () => {
      this.#options.onEvent({ kind: "restarting", node: id });
      this.#spawn(slot);
    });
  }

  /**
   * Leaves a node down for good. The cluster fails if no node is left, or if this node never
   * started and the rest are not a majority of the members.
   */
  #leaveDown(
    slot: SupervisedNode,
    { code, reason }: { readonly code: number; readonly reason: string },
  ): void {
    const { id } = slot.node;
    slot.finalCode = code;
    const members = this.#slots.filter(({ finalCode }) => finalCode !== EXIT.notAMember);
    const left = members.filter(({ finalCode }) => finalCode === null);
    if (!slot.hasServed && 2 * left.length <= members.length) {
      this.#fail(new ClusterFailed(`Cannot start ${id}: ${reason}`));
      return;
    }
    this.#options.onEvent({ kind: "left_down", node: id, reason });
    if (left.length > 0) this.#checkServed();
    else this.#fail(new ClusterFailed(`No node is left; the last was ${id}: ${reason}`));
  }

  #checkServed(): void {
    if (this.#slots.every((each) => each.hasServed || each.finalCode !== null)) this.#haveServed();
  }
}

/** Describes an exit status in a few words. */
function describeExitStatus({ code, signal }: ExitStatus): string {
  return signal === null ? `its process ended with code ${code}` : `its process got ${signal}`;
}
