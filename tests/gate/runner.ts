// Runs jobs side by side. It prints a line for each job and the output of those that fail. It then
// lists the slowest tests. It ends with the causes of the failures, since the end of a long log is what
// people see, and with the total: `N passed, N failed`.

import { systemTimers, type Timers } from "../../client/time/timers.ts";
import { runJobProcess } from "./job_process.ts";
import type { Job } from "./jobs.ts";
import {
  causeOf,
  type Count,
  countOf,
  hangNoticeOf,
  hasUntaggedSystemTest,
  summaryOf,
  SYSTEM_TAG,
} from "./report.ts";
import { runScheduled } from "./schedule.ts";
import { slowestOf, type Timing, timingsOf } from "./slowest.ts";
import { cpuOfEndedChildren, type JobTime, type JobTimes } from "./times.ts";

/** The reasons to skip that an installation removes. The others name features of the machine. */
const NOT_INSTALLED = / is not installed$|^the Git history /;

/** The strictness and the output of a runner. */
export interface RunnerOptions {
  /** Whether a test fails if it is skipped for a missing program or a missing commit. */
  readonly requiresInstalled: boolean;
  /** The jobs that run beyond one for each core, since even busy tests wait at times; 2 by default. */
  readonly spareSlots?: number;
  /** Prints a line; `console.log` by default. */
  readonly print?: (line: string) => void;
  /** Starts the timer that ends a hung job; that of the system by default. */
  readonly after?: Timers["after"];
}

/** Runs jobs, and adds up their results. */
export class Runner {
  readonly #requiresInstalled: boolean;
  readonly #spareSlots: number;
  readonly #print: (line: string) => void;
  readonly #after: Timers["after"];
  readonly #counts: Count[] = [];
  readonly #causes: string[] = [];
  readonly #timings: Timing[] = [];

  constructor(
    { requiresInstalled, spareSlots = 2, print = console.log, after = systemTimers.after }:
      RunnerOptions,
  ) {
    this.#requiresInstalled = requiresInstalled;
    this.#spareSlots = spareSlots;
    this.#print = print;
    this.#after = after;
  }

  /** Starts the jobs by their stored times, or else in their order, and waits for all of them. */
  run(jobs: readonly Job[], times: JobTimes = new Map()): Promise<void> {
    return this.#runAll(jobs, { times });
  }

  /**
   * Runs the jobs, and returns their times. Each job gets a whole slot, so that the result does not
   * depend on the stored times. It needs Linux.
   */
  async measure(jobs: readonly Job[]): Promise<JobTimes> {
    const measured = new Map<string, JobTime>();
    let counted = cpuOfEndedChildren();
    const onEnd = ({ name }: Job, wall: number) => {
      const total = cpuOfEndedChildren();
      measured.set(name, { wall, cpu: total - counted });
      counted = total;
    };
    await this.#runAll(jobs, { times: new Map(), onEnd });
    return measured;
  }

  /** Counts work that cannot run here as one skipped test. */
  skip(name: string, reason: string): void {
    this.#record(name, { passed: 0, failed: 0, skipped: [reason] });
  }

  /** Prints the slowest tests, the causes of the failures and the total, and returns the exit code. */
  finish(): number {
    const slowest = slowestOf(this.#timings);
    if (slowest !== null) this.#print(`\n${slowest}\n`);
    this.#print([...this.#causes, summaryOf(this.#counts)].join("\n\n"));
    return this.#counts.some(({ failed }) => failed > 0) ? 1 : 0;
  }

  async #runAll(
    jobs: readonly Job[],
    { times, onEnd }: { times: JobTimes; onEnd?: (job: Job, seconds: number) => void },
  ): Promise<void> {
    const wanted = Number(Deno.env.get("DENO_JOBS")) ||
      navigator.hardwareConcurrency + this.#spareSlots;
    const slots = Math.max(wanted, 1);
    if (jobs.length > 1) this.#print(`Running ${jobs.length} jobs, about ${slots} at a time`);
    let done = 0;
    const run = async (job: Job) => {
      const startedMs = performance.now();
      const { passed, failed } = await this.#runJob(job);
      const seconds = (performance.now() - startedMs) / 1_000;
      onEnd?.(job, seconds);
      const columns = [
        `[${++done}/${jobs.length}]`.padStart(9),
        failed === 0 ? "ok    " : "FAILED",
        `${passed} ok`.padStart(7),
        `${seconds.toFixed(1)} s`.padStart(8),
        job.name,
      ];
      this.#print(columns.join(" "));
    };
    await runScheduled(jobs, { slots, times, run });
  }

  async #runJob(job: Job): Promise<Count> {
    const { name, args, env = {} } = job;
    const { ok, stdout, stderr, hungMinutes } = await runJobProcess(job, this.#after);
    if (!ok) {
      const variables = Object.entries(env).map((pair) => pair.join("="));
      const output = stdout + stderr;
      const hang = hungMinutes === null ? "" : `\n${hangNoticeOf(stdout, hungMinutes)}`;
      this.#print(`${output}${hang}\nRepeat: ${[...variables, "deno", ...args].join(" ")}`);
      this.#causes.push(`${name} failed:\n${causeOf(output)}${hang}`);
    }
    this.#timings.push(...timingsOf(name, stdout));
    const count = countOf(stdout, ok);
    if (!hasUntaggedSystemTest(stdout)) return this.#record(name, count);
    this.#causes.push(`${name} failed:\nA test with needs() or slow must begin with ${SYSTEM_TAG}`);
    return this.#record(name, { ...count, failed: count.failed + 1 });
  }

  /** Adds a count to the total, with the skips that are not allowed as failures. */
  #record(name: string, found: Count): Count {
    const { refused = [], skipped = [] } = Object.groupBy(
      found.skipped,
      (reason) => this.#requiresInstalled && NOT_INSTALLED.test(reason) ? "refused" : "skipped",
    );
    for (const reason of new Set(refused)) this.#causes.push(`${name} failed:\n${reason}`);
    const count = { passed: found.passed, failed: found.failed + refused.length, skipped };
    this.#counts.push(count);
    return count;
  }
}
