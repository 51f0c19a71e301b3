// Runs jobs side by side. It prints a line for each job and the output of those that fail. It then
// lists the slowest tests. It ends with the causes of the failures, since the end of a long log is what
// people see, and with the total: `N passed, N failed`.

import { Program } from "../support/harness/program.ts";
import type { Job } from "./jobs.ts";
import { causeOf, type Count, countOf, summaryOf } from "./report.ts";
import { slowestOf, type Timing, timingsOf } from "./slowest.ts";

/** Ends a job that hangs; its output then shows the test. */
const JOB_MS_MAX = 15 * 60_000;

/** The reasons to skip that an installation removes. The others name features of the machine. */
const NOT_INSTALLED = / is not installed$|^the Git history /;

/** The strictness and the output of a runner. */
export interface RunnerOptions {
  /** Whether a test fails if it is skipped for a missing program or a missing commit. */
  readonly requiresInstalled: boolean;
  /** Prints a line; `console.log` by default. */
  readonly print?: (line: string) => void;
}

/** Runs jobs, and adds up their results. */
export class Runner {
  readonly #requiresInstalled: boolean;
  readonly #print: (line: string) => void;
  readonly #counts: Count[] = [];
  readonly #causes: string[] = [];
  readonly #timings: Timing[] = [];

  constructor({ requiresInstalled, print = console.log }: RunnerOptions) {
    this.#requiresInstalled = requiresInstalled;
    this.#print = print;
  }

  /** Starts the jobs in their order, and waits for all of them. */
  async run(jobs: readonly Job[]): Promise<void> {
    // Many tests wait for other processes, so two more jobs keep the cores busy.
    const parallel = Number(Deno.env.get("DENO_JOBS")) || navigator.hardwareConcurrency + 2;
    if (jobs.length > 1) this.#print(`Running ${jobs.length} jobs, ${parallel} at a time`);
    const queue = [...jobs];
    let done = 0;
    await Promise.all(Array.from({ length: Math.max(parallel, 1) }, async () => {
      for (let job; (job = queue.shift()) !== undefined;) {
        const line = await this.#runJob(job);
        const progress = `[${++done}/${jobs.length}]`;
        this.#print(`${progress.padStart(9)} ${line}`);
      }
    }));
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

  /** Returns the job's line of the log. */
  async #runJob({ name, args, repeat, ...options }: Job): Promise<string> {
    const startedMs = performance.now();
    const env = { NO_PROXY: hostsWithoutProxy(), ...options.env };
    const program = new Program(Deno.execPath(), args, { ...options, env });
    const timer = setTimeout(() => program.signal("SIGKILL"), JOB_MS_MAX);
    const ok = (await program.ended).code === 0;
    clearTimeout(timer);
    if (!ok) {
      const variables = Object.entries(options.env ?? {}).map((pair) => pair.join("="));
      const output = program.stdout + program.stderr;
      this.#print(`${output}\nRepeat: ${repeat ?? [...variables, "deno", ...args].join(" ")}`);
      this.#causes.push(`${name} failed:\n${causeOf(output)}`);
    }
    this.#timings.push(...timingsOf(name, program.stdout));
    const { passed, failed } = this.#record(name, countOf(program.stdout, ok));
    return [
      failed === 0 ? "ok    " : "FAILED",
      name.padEnd(36),
      `${passed} ok`.padStart(7),
      `${((performance.now() - startedMs) / 1_000).toFixed(1)} s`.padStart(8),
    ].join(" ");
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

/** Adds this machine to the user's `NO_PROXY`: a proxy cannot reach the servers of a test. */
function hostsWithoutProxy(): string {
  const own = Deno.env.get("NO_PROXY") || Deno.env.get("no_proxy");
  return [...own ? [own] : [], "localhost", "127.0.0.1", "127.0.0.0/8", "::1"].join(",");
}
