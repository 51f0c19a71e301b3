// Finds what a program has started, in any process group, by a variable that all of it inherits.

import { liveProcesses, type ProcessStat, readProcFile } from "../../../cli/process_table.ts";

/** Returns the live processes whose environment has this variable. Only Linux shows them. */
export function markedProcesses(variable: string): ProcessStat[] {
  return liveProcesses().filter(({ pid }) => readProcFile(pid, "environ").includes(variable));
}
