// The log of `raftkv serve`.

import type { LogLevel } from "@raftkv/server";
import type { Invocation } from "../../command.ts";
import { priorityPrefix } from "../../terminal/priority.ts";
import { describeReport, LEVELS, type NodeReport } from "./node_report.ts";

const ORDER: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** Most lines that wait for a slow reader before those about requests are dropped. Others get twice that. */
const WAITING_MAX = 10_000;

/** Prints the events of a node as lines with time, level and node, in their order. */
export class NodeLog {
  /** The id of the node; null until it is known. */
  node: string | null = null;
  /** The least level to print. */
  level: LogLevel = "info";
  readonly #invocation: Invocation<"supervised">;
  #writing: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(invocation: Invocation<"supervised">) {
    this.#invocation = invocation;
  }

  /** Prints a line if its level is high enough. A supervisor needs all. */
  print(report: NodeReport): void {
    const { output, flags, context: { stdout } } = this.#invocation;
    const level = LEVELS[report.event];
    if (ORDER.indexOf(level) < ORDER.indexOf(this.level) && !flags.has("supervised")) return;
    if (this.#waiting >= (level === "debug" ? WAITING_MAX : 2 * WAITING_MAX)) return;
    const time = new Date().toISOString();
    const json = { ...report, time, level, node: this.node };
    // A reason may quote a file or another node.
    const message = describeReport(report, this.node ?? null).replaceAll(/\p{Cc}+/gu, " ");
    const text = `${level.toUpperCase().padEnd(5)} ${this.node ?? "-"} ${message}`;
    const line = { json, text: stdout.keepsTime === true ? text : `${time} ${text}` };
    this.#waiting++;
    this.#writing = this.#writing
      .then(() => output.result(line, priorityPrefix(stdout, level)))
      // If the reader of the output has exited, the node continues.
      .catch(() => {})
      .finally(() => this.#waiting--);
  }

  /** Waits until all lines are written. */
  async flush(): Promise<void> {
    await this.#writing;
  }
}
