// The process of a run, which `launch.ts` starts: runs rounds until the time is over or one fails.

import { existsSync } from "@std/fs/exists";
import { Journal } from "./journal.ts";
import { Rounds } from "./rounds.ts";
import { Installation } from "./site/installation.ts";
import { EnduranceCluster } from "./site/endurance_cluster.ts";

/** The settings of a run. */
export interface RunPlan {
  readonly minutes: number;
  readonly seed: number;
  /** The number of messages that must pass the queue. */
  readonly messages: number;
  /** The checkout that nodes and command line run. */
  readonly checkout: string;
  /** An empty directory for credentials, data and logs. */
  readonly directory: string;
}

const { minutes, seed, messages, checkout, directory }: RunPlan = JSON.parse(Deno.args[0] ?? "");
const journal = new Journal(`${directory}/journal.log`);
journal.note(`seed ${seed}, nodes of ${checkout}, files in ${directory}`);
addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  journal.fail("unhandled rejection", event.reason);
});

let round = 0;
{
  await using site = new EnduranceCluster(new Installation(checkout, directory), journal);
  const run = async () => {
    const rounds = new Rounds(site, { seed, journal, messages });
    await rounds.start();
    do {
      journal.note(`round ${++round}, minute ${Math.floor(elapsedMinutes())} of ${minutes}`);
      await rounds.run(round);
    } while (journal.findings.size === 0 && (elapsedMinutes() < minutes || rounds.isUnfinished));
  };
  await Promise.race([run(), site.crashed]).catch((error) => journal.fail("round", error));
  journal.note(`${site.memory}`);
}

if (journal.findings.size === 0) {
  console.log(`Seed ${seed} passed round ${round} after ${elapsedMinutes().toFixed(1)} minutes.`);
} else {
  for (const { name } of Deno.readDirSync(directory)) {
    // Only the nodes that were still in use have data.
    const path = `${directory}/${name}.log`;
    if (!existsSync(path)) continue;
    const lines = Deno.readTextFileSync(path).trimEnd().split("\n");
    console.log([`\nLast lines of ${name}:`, ...lines.slice(-8)].join("\n"));
  }
  console.log(`\nSeed ${seed} failed in round ${round}:`);
  console.log(
    `(load average ${Deno.loadavg()[0]?.toFixed(1)} on ${navigator.hardwareConcurrency} cores)`,
  );
  for (const [source, finding] of journal.findings) console.log(`- ${source}: ${finding}`);
}
// After a failure, users may still wait for nodes that are gone.
Deno.exit(journal.findings.size === 0 ? 0 : 1);

function elapsedMinutes(): number {
  return performance.now() / 60_000;
}
