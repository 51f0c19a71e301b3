// Decides when each job starts: the longest first, so that all cores finish together.

import type { Job } from "./jobs.ts";
import type { JobTime, JobTimes } from "./times.ts";

/** A job mostly waits if it uses less than this share of a core. */
const WAITING_CPU_MAX = 0.25;

/** The limits and times that decide the start of a job. */
export interface Schedule {
  /** The number of busy jobs that run at once. Two jobs that mostly wait share a slot. */
  readonly slots: number;
  /** A job without a time counts as long and busy. */
  readonly times: JobTimes;
}

/** Calls `run` once for each job, and waits for all of them. */
export async function runScheduled(
  jobs: readonly Job[],
  { slots, times, run }: Schedule & { readonly run: (job: Job) => Promise<void> },
): Promise<void> {
  const wallOf = (job: Job) => times.get(job.name)?.wall ?? Number.MAX_VALUE;
  const running = new Set<Promise<void>>();
  let free = slots;
  for (const job of jobs.toSorted((a, b) => wallOf(b) - wallOf(a))) {
    // With one slot, the user wants one job at a time.
    const needed = slots > 1 && mostlyWaits(times.get(job.name)) ? 0.5 : 1;
    while (free <= 0) await Promise.race(running);
    free -= needed;
    const ended: Promise<void> = run(job).then(() => {
      free += needed;
      running.delete(ended);
    });
    running.add(ended);
  }
  await Promise.all(running);
}

function mostlyWaits(time: JobTime | undefined): boolean {
  return time !== undefined && time.cpu < time.wall * WAITING_CPU_MAX;
}
