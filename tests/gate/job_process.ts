// Runs the process of a job, and ends it if it hangs.

import { newMarkerVariable, signalIfSameProcess } from "../../cli/child/descendants.ts";
import type { Timers } from "../../client/time/timers.ts";
import { markedProcesses } from "../support/harness/marked_processes.ts";
import { Program } from "../support/harness/program.ts";
import type { Job } from "./jobs.ts";
import { isResultLine } from "./report.ts";

/**
 * The time after which a job without a new result counts as hung. That for quick and heavy tests
 * leaves room for their own timeouts of a minute, which give better messages.
 */
const MINUTES_MAX = { short: 3, long: 15 };

/** The output of a job, and how it has ended. */
export interface JobEnd {
  readonly ok: boolean;
  readonly stdout: string;
  readonly stderr: string;
  /** The minutes without a result after which it was killed; null if it has ended by itself. */
  readonly hungMinutes: number | null;
}

/** Runs a job to its end, or until none of its tests has ended for too long. */
export async function runJobProcess(job: Job, after: Timers["after"]): Promise<JobEnd> {
  const minutes = job.hasShortTests ? MINUTES_MAX.short : MINUTES_MAX.long;
  const hung = Promise.withResolvers<null>();
  const startTimer = () => after(minutes * 60_000, () => hung.resolve(null));
  let cancelTimer: (() => void) | null = startTimer();
  const mark = newMarkerVariable();
  const program = new Program(Deno.execPath(), job.args, {
    env: { NO_PROXY: hostsWithoutProxy(), ...job.env, [mark]: "1" },
    onLine(line) {
      if (cancelTimer === null || !isResultLine(line)) return;
      cancelTimer();
      cancelTimer = startTimer();
    },
  });
  // `ended` waits for the pipes too, which a descendant that escapes the kill keeps open.
  const end = await Promise.race([program.ended, hung.promise]);
  cancelTimer();
  cancelTimer = null;
  if (end === null) {
    program.killTree();
    for (const each of markedProcesses(mark)) signalIfSameProcess(each, "SIGKILL");
  }
  const { stdout, stderr } = program;
  return { ok: end?.code === 0, stdout, stderr, hungMinutes: end === null ? minutes : null };
}

/** Adds this machine to the user's `NO_PROXY`: a proxy cannot reach the servers of a test. */
function hostsWithoutProxy(): string {
  const own = Deno.env.get("NO_PROXY") || Deno.env.get("no_proxy");
  return [...own ? [own] : [], "localhost", "127.0.0.1", "127.0.0.0/8", "::1"].join(",");
}
