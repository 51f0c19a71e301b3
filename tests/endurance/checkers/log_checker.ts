// The checker of the lines that nodes log.

import { LEVELS, parseReport } from "../../../cli/commands/cluster/node_report.ts";

/** Whether a log line fails the test. No fault touches a disk, so even repaired damage is a bug. */
export function isAlarming(line: string): boolean {
  const report = parseReport(line);
  return report === null || LEVELS[report.event] === "error";
}
