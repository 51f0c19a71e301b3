// Reads the JSON log lines of a node.

import { LEVEL_BY_EVENT, type NodeReport } from "@raftkv/server/log";

/** Parses a JSON log line; returns null for any other text. */
export function parseReport(line: string): NodeReport | null {
  try {
    const report = JSON.parse(line);
    return Object.hasOwn(LEVEL_BY_EVENT, report?.event) ? report : null;
  } catch {
    // Not JSON: for example a line of a debugger.
    return null;
  }
}
