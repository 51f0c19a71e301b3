// Many clients with a lease and a watch each, through restarts and an overload:
// `deno task bench fleet`.

import { errorMessageOf } from "@raftkv/core/error-message";
import { InProcessCluster } from "../tests/support/harness/in_process_cluster.ts";
import { writeBundle } from "../tools/bundle/main.ts";
import { ETCD } from "./compare/etcd_system.ts";
import { reportStep, requireProgram } from "./compare/task.ts";
import { missesOf } from "./fleet/aims.ts";
import { commandOf, requireGo } from "./fleet/client_programs.ts";
import { interruption, listenForSignals } from "./fleet/interruption.ts";
import { requireOpenFiles } from "./fleet/linux.ts";
import { HELP, type Options, parseOptions, type Trial } from "./fleet/options.ts";
import { progressOf, type RunResult, summaryOf, titleOf } from "./fleet/report.ts";
import type { Outcome } from "./fleet/outcome.ts";
import { runEvents, type RunSettings } from "./fleet/run.ts";

const options = parseOptions(Deno.args);
if (options === "help") console.log(HELP);
else {
  await checkMachine(options);
  const signalExitCode = listenForSignals();
  try {
    Deno.exit(await bench(options));
  } catch (error) {
    if (!interruption.aborted) throw error;
    Deno.exit(await signalExitCode);
  }
}

async function checkMachine({ trials }: Options): Promise<void> {
  requireOpenFiles(Math.max(...trials.map(({ size }) => size)));
  if (trials.some(({ system }) => system === "etcd")) await requireProgram(ETCD, "etcd-server");
  if (trials.some(({ language }) => language === "go")) requireGo();
}

async function bench(options: Options): Promise<number> {
  await using site = new InProcessCluster();
  reportStep("Building the programs");
  // All runs get the same programs, also if the working tree changes meanwhile.
  const bundle = site.path("raftkv.js");
  if (options.bundle === undefined) await writeBundle(bundle);
  else await Deno.copyFile(options.bundle, bundle);
  const commands = new Map<Trial["language"], readonly string[]>();
  for (const { language } of options.trials) {
    if (!commands.has(language)) commands.set(language, await commandOf(language, site.files.path));
  }

  const results: RunResult[] = [];
  for (let run = 1; run <= options.runs; run++) {
    for (const trial of options.trials) {
      interruption.throwIfAborted();
      reportStep(`${titleOf(trial)} on ${trial.system}, run ${run} of ${options.runs}`);
      const command = commands.get(trial.language)!;
      const result = await measure({ ...options, ...trial, site, bundle, command });
      results.push({ trial, run, ...result });
    }
  }
  console.log(summaryOf(results, options));
  const hasFailed = ({ trial, outcomes, failure }: RunResult) =>
    failure !== null ||
    (trial.system === "RaftKV" && outcomes.some((outcome) => missesOf(outcome).length > 0));
  return results.some(hasFailed) ? 1 : 0;
}

/** Makes one run. A failure ends only that run, since the next has a cluster of its own. */
async function measure(settings: RunSettings): Promise<Pick<RunResult, "outcomes" | "failure">> {
  const outcomes: Outcome[] = [];
  try {
    for await (const outcome of runEvents(settings)) {
      outcomes.push(outcome);
      reportStep(progressOf(outcome));
    }
    return { outcomes, failure: null };
  } catch (error) {
    interruption.throwIfAborted();
    console.error("Cannot finish the run:", error);
    return { outcomes, failure: errorMessageOf(error) };
  }
}
