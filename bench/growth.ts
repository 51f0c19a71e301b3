// Whether the CPU time of each bulk command grows with its work, and no faster.
//
// Usage: deno task bench growth [--keys N] [--only TEXT]...
//
//   --keys N     the smaller number of keys (10000); the larger one is ten times that
//   --only TEXT  only the scenarios whose name contains one of these texts, such as yaml
//
// Each scenario runs the bundle against a new node that keeps its data in memory. A time is that of
// the command and the node together, less their time for ten keys: the start of a process would
// otherwise hide the growth. The exit code is 1 if a command fails, or a time grows more than
// thirteenfold. It needs Linux.

import { parseArgs } from "@std/cli/parse-args";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { writeBundle } from "../tools/bundle/main.ts";
import { usageError } from "../tools/usage_error.ts";
import { figure, markdownOf } from "./compare/table.ts";
import { interruption, listenForSignals } from "./fleet/interruption.ts";
import { compareSizes, FEW_KEYS, GROWTH_MAX, SIZE_FACTOR } from "./growth/growth.ts";
import { type Scenario, SCENARIOS } from "./growth/scenarios.ts";
import { measure } from "./growth/stage.ts";
import { exitIfHelpIsWanted } from "./help.ts";

const TASK = "bench growth";

exitIfHelpIsWanted(import.meta);
const { keys = "10000", only = [] } = parseArgs(Deno.args, {
  string: ["keys", "only"],
  collect: ["only"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});
if (!/^[1-9]\d*$/.test(keys)) usageError(TASK, `Cannot read --keys: Expected a count: "${keys}"`);
if (Deno.build.os !== "linux") usageError(TASK, "Cannot measure CPU time: It needs Linux");
const chosen = SCENARIOS.filter(({ name }) =>
  only.length === 0 || only.some((text) => name.includes(text))
);
for (const text of only) {
  if (!chosen.some(({ name }) => name.includes(text))) {
    usageError(TASK, `Cannot find a scenario with "${text}"`);
  }
}

const signalExitCode = listenForSignals();
try {
  Deno.exit(await bench(chosen, Number(keys)));
} catch (error) {
  if (!interruption.aborted) throw error;
  Deno.exit(await signalExitCode);
}

async function bench(scenarios: readonly Scenario[], keys: number): Promise<number> {
  using directory = new TemporaryDirectory();
  const program = `${directory.path}/raftkv.js`;
  await writeBundle(program);
  const sizes = [keys, SIZE_FACTOR * keys] as const;
  const lines: string[][] = [];
  const faults: string[] = [];
  for (const scenario of scenarios) {
    console.error(`Measuring: ${scenario.name}`);
    try {
      const fixed = await measure(scenario, { program, count: FEW_KEYS });
      const small = await measure(scenario, { program, count: sizes[0] });
      const large = await measure(scenario, { program, count: sizes[1] });
      for (const { name, smallMs, largeMs, growth } of compareSizes({ fixed, small, large })) {
        lines.push([name, "ms", figure(smallMs), figure(largeMs), growth.toFixed(1)]);
        if (growth > GROWTH_MAX) faults.push(`${name}: The time grows ${growth.toFixed(1)}-fold`);
      }
    } catch (error) {
      interruption.throwIfAborted();
      faults.push(`${scenario.name}: ${error}`);
    }
  }
  const columns = sizes.map((size) => `${size.toLocaleString("en")} keys`);
  console.log(markdownOf(["Command", "Unit", ...columns, "Growth"], lines));
  for (const fault of faults) console.error(`FAIL ${fault}`);
  return faults.length > 0 ? 1 : 0;
}
