// The priorities of lines in systemd's journal.

import type { Sink } from "../context.ts";

/** The syslog priority of each log level. */
const SYSLOG_PRIORITY_BY_LEVEL = { error: 3, warn: 4, info: 6, debug: 7 } as const;

/** Returns the prefix that gives a line its priority; empty if the receiver would show it as text. */
export function journalPriorityPrefix(
  sink: Sink,
  level: keyof typeof SYSLOG_PRIORITY_BY_LEVEL,
): string {
  return sink.takesPriorities === true ? `<${SYSLOG_PRIORITY_BY_LEVEL[level]}>` : "";
}
