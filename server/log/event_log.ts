// Turns the events of a node into the lines of its log.

import type { LogLevel } from "../config/config.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { levelOf } from "./levels.ts";
import { eventToReport, type NodeReport } from "./reports.ts";
import { describeReport } from "./sentences.ts";
import type { SettingNames } from "../config/setting_names.ts";

const LEVELS_BY_SEVERITY: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** One line of a node's log, with its level, text and event. */
export interface LogLine {
  /** The level of the line. */
  readonly level: LogLevel;
  /** The id of the node; null until it is known. */
  readonly node: string | null;
  /** The text of the line, with control characters replaced by spaces. */
  readonly message: string;
  /** The event, as `raftkv serve --json` prints it. */
  readonly report: NodeReport;
}

/** The options of an {@linkcode EventLog}. */
export interface EventLogOptions {
  /** The lowest level that is logged. */
  readonly level: LogLevel;
  /** The id of the node; null if it is not known yet, and is to be taken from a later event. */
  readonly node: string | null;
  /**
   * The level for failed attempts that also occur in a healthy start (see `isTentativeFailure`); `debug`
   * by default.
   */
  readonly tentativeLevel?: LogLevel;
  /** The names of the settings; those of the flags by default. */
  readonly names?: SettingNames;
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

  /**
   * Logs an event if its level is high enough. If the event carries the node's id, that id is used
   * from then on.
   */
  add(event: NodeEvent): void {
    if ("nodeId" in event) this.#node = event.nodeId ?? this.#node;
    this.addReport(eventToReport(event));
  }

  /** Writes the line of a report if its level is high enough. */
  addReport(report: NodeReport): void {
    const level = levelOf(report, this.#options.tentativeLevel ?? "debug");
    if (!isLogged(level, this.#options.level)) return;
    // A reason may quote text from a file or another node, so remove control characters.
    const message = describeReport(report, { node: this.#node, names: this.#options.names })
      .replaceAll(/\p{Cc}+/gu, " ");
    this.#options.write({ level, node: this.#node, message, report });
  }
}

/** Whether a log with the level `lowest` has the lines of `level`. */
export function isLogged(level: LogLevel, lowest: LogLevel): boolean {
  return LEVELS_BY_SEVERITY.indexOf(level) >= LEVELS_BY_SEVERITY.indexOf(lowest);
}

/**
 * Formats a log line as text. Pass null for `time` if the destination adds its own timestamps, as
 * the system journal does.
 */
export function formatLineAsText({ level, node, message }: LogLine, time: Date | null): string {
  const text = `${level.toUpperCase().padEnd(5)} ${node ?? "-"} ${message}`;
  return time === null ? text : `${time.toISOString()} ${text}`;
}
