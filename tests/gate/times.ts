// The stored times of jobs. They decide when a job starts, and never whether it runs.

import { processStat } from "../../cli/process_table.ts";
import type { Selection } from "./jobs.ts";

/** The seconds that a job took beside other jobs. `cpu` includes the processes that it started. */
export interface JobTime {
  readonly wall: number;
  readonly cpu: number;
}

/** The times of jobs by their names. */
export type JobTimes = ReadonlyMap<string, JobTime>;

/** Linux gives CPU times in hundredths of a second. */
const TICKS_PER_SECOND = 100;

/** Returns the file with the times of the longest of the selected tasks. */
export function timesFileOf({ ok, system }: Selection): URL {
  return new URL(`./times/${system ? "system" : ok ? "ok" : "test"}.json`, import.meta.url);
}

/** Reads the times of a task. */
export function readTimes(file: URL | string): JobTimes {
  return new Map(Object.entries(JSON.parse(Deno.readTextFileSync(file))));
}

/** Replaces the times of a task, with one job in each line. */
export function writeTimes(file: URL | string, times: JobTimes): void {
  const lines = Array.from(
    times,
    ([name, { wall, cpu }]) =>
      `  ${JSON.stringify(name)}: { "wall": ${Math.ceil(wall)}, "cpu": ${Math.ceil(cpu)} }`,
  );
  Deno.writeTextFileSync(file, `{\n${lines.sort().join(",\n")}\n}\n`);
}

/** Returns the CPU seconds of all children of this process that have ended. It needs Linux. */
export function cpuOfEndedChildren(): number {
  return processStat("self")!.endedChildrenCpuTicks / TICKS_PER_SECOND;
}
