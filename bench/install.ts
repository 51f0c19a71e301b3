// Measures each way to install: `deno task bench install`.

import { buildSources, follow } from "../tests/support/harness/install/trial.ts";
import { WAYS } from "../tests/support/harness/install/ways.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

await using sources = await buildSources();
console.log("| Way | Size | First response |\n| --- | --: | --: |");
for (const way of WAYS) {
  const { seconds, megabytes } = await follow(way, sources);
  console.log(
    `| ${way.name} | ${megabytes.toFixed(0)} MB | ${seconds.toFixed(1)} s |`,
  );
}
const load = Deno.loadavg()[1]?.toFixed(1);
console.log(`\nDeno ${Deno.version.deno}, ${navigator.hardwareConcurrency} cores, load ${load}`);
