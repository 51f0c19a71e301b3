// Turns the events of a node into the lines of its log.

import type { LogLevel } from "../config/config.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { isTentative, LEVELS } from "./levels.ts";
import { type NodeReport, reportOf } from "./reports.ts";
import { describeReport } from "./sentences.ts";

const ORDER: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** One line of a node's log. */
export interface LogLine {
  /** The level of the line. */
  readonly level: LogLevel;
  /** The id of the node; null until it is known. */
  readonly node: string | null;
  /** The sentence, without control characters. */
  readonly message: string;
  /** The event, as `raftkv serve --json` prints it. */
  readonly report: NodeReport;
}

/** The options of an {@linkcode EventLog}. */
export interface EventLogOptions {
  /** The least level to write. */
  readonly level: LogLevel;
  /** The id of the node; null if only its events will tell. */
  readonly node: string | null;
  /** The level of a failed attempt that has not lasted; `debug` if not given. */
  readonly tentativeLevel?: LogLevel;
  /** Receives each line. */
  readonly write: (line: LogLine) => void;
}

/** Decides which events of one node are logged, at which level and in which words. */
export class EventLog {
  readonly #options: EventLogOptions;
  #node: string | null;

  /** Creates the log of a node. It has no timer, and needs no closing. */
  constructor(options: EventLogOptions) {
    this.#options = options;
    this.#node = options.node;
  }

  /** Writes the line of an event if its level is high enough, and follows the node's id. */
  add(event: NodeEvent): void {
    if ("nodeId" in event) this.#node = event.nodeId ?? this.#node;
    this.addReport(reportOf(event));
  }

  /** Writes the line of a report if its level is high enough. */
  addReport(report: NodeReport): void {
    const { tentativeLevel = "debug" } = this.#options;
    const level = isTentative(report) ? tentativeLevel : LEVELS[report.event];
    if (ORDER.indexOf(level) < ORDER.indexOf(this.#options.level)) return;
    // A reason may quote a file or another node.
    const message = describeReport(report, this.#node).replaceAll(/\p{Cc}+/gu, " ");
    this.#options.write({ level, node: this.#node, message, report });
  }
}

/** Returns a line as text. Pass no time if the reader adds its own, as the system journal does. */
export function formatLine({ level, node, message }: LogLine, time: Date | null): string {
  const text = `${level.toUpperCase().padEnd(5)} ${node ?? "-"} ${message}`;
  return time === null ? text : `${time.toISOString()} ${text}`;
}
