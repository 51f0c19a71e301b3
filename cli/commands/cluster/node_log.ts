// The log of `raftkv serve`.

import type { NodeEvent } from "@raftkv/server";
import {
  EventLog,
  type EventLogOptions,
  formatLineAsText,
  type LogLine,
  type NodeReport,
} from "@raftkv/server/log";
import type { Invocation } from "../../command.ts";
import { journalPriorityPrefix } from "../../terminal/priority.ts";

/**
 * The maximum number of lines queued for a slow reader before `debug` lines are dropped. Lines of
 * other levels are dropped at twice this number.
 */
const QUEUED_LINES_MAX = 10_000;

type NodeLogSettings = Pick<EventLogOptions, "level" | "node">;

/** Prints the events of a node as lines with time, level and node, in their order. */
export class NodeEventPrinter {
  readonly #invocation: Invocation<"supervised">;
  #events: EventLog;
  #writing: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(invocation: Invocation<"supervised">) {
    this.#invocation = invocation;
    this.#events = this.#eventLogOf({ level: "info", node: null });
  }

  /** Sets the minimum log level and the node's id, once the node's settings have been read. */
  configure(settings: NodeLogSettings): void {
    this.#events = this.#eventLogOf(settings);
  }

  /** Prints an event if its level is high enough. */
  add(event: NodeEvent): void {
    this.#events.add(event);
  }

  /** Prints a report if its level is high enough. */
  print(report: NodeReport): void {
    this.#events.addReport(report);
  }

  /** Waits until all lines are written. */
  async flush(): Promise<void> {
    await this.#writing;
  }

  #eventLogOf({ level, node }: NodeLogSettings): EventLog {
    const { flags, output } = this.#invocation;
    return new EventLog({
      // A supervisor needs all lines.
      level: flags.has("supervised") ? "debug" : level,
      // JSON logs show each failed attempt. Text logs hide it, because a person would take it for a
      // fault.
      tentativeLevel: output.isJson ? "info" : "debug",
      node,
      write: (line) => this.#write(line),
    });
  }

  #write(line: LogLine): void {
    const { output, context: { stdout } } = this.#invocation;
    const { report, level, node } = line;
    if (this.#waiting >= (level === "debug" ? QUEUED_LINES_MAX : 2 * QUEUED_LINES_MAX)) return;
    const time = new Date();
    const json = { ...report, time: time.toISOString(), level, node };
    const text = formatLineAsText(line, stdout.keepsTime === true ? null : time);
    this.#waiting++;
    this.#writing = this.#writing
      .then(() => output.result({ json, text }, journalPriorityPrefix(stdout, level)))
      // If the reader of the output has exited, the node continues.
      .catch(() => {})
      .finally(() => this.#waiting--);
  }
}
