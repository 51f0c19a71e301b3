// The checker of the lines that nodes log.

import { LEVEL_BY_EVENT } from "@raftkv/server/log";
import { parseReport } from "../../../cli/commands/cluster/node_report.ts";

/** Whether a log line fails the test. No fault touches a disk, so even repaired damage is a bug. */
export function isAlarming(line: string): boolean {
  const report = parseReport(line);
  return report === null || LEVEL_BY_EVENT[report.event] === "error";
}
