// Measures `raftkv sync` of folders of two sizes against three nodes: `deno task bench sync`.

import { writeBundle } from "../tools/bundle/main.ts";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { runOrThrow } from "../tools/run.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { exitIfHelpIsWanted } from "./help.ts";

exitIfHelpIsWanted(import.meta);

const COUNTS = [1, 1_000, 10_000];
const ROUNDS = 5;

using directory = new TemporaryDirectory();
const bundle = `${directory.path}/raftkv.js`;
await writeBundle(bundle);
await using cluster = await Cluster.start();
const env = { RAFTKV_ENDPOINTS: cluster.urls.join() };

console.log("| Files | All new | Unchanged |\n| --: | --: | --: |");
for (const count of COUNTS) {
  const folder = `${directory.path}/${count}`;
  for (let at = 0; at < count; at++) {
    Deno.mkdirSync(`${folder}/${at % 100}`, { recursive: true });
    const content = JSON.stringify({ at, text: "x".repeat(200) }, null, 2);
    Deno.writeTextFileSync(`${folder}/${at % 100}/${at}.json`, content);
  }
  const medians = [await medianMs(folder, count), await medianMs(folder, count)];
  console.log(`| ${count} | ${medians.map((ms) => `${ms.toFixed(0)} ms`).join(" | ")} |`);
}

/** Syncs a folder to one prefix for each round. */
async function medianMs(folder: string, count: number): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const args = ["run", "-A", "--no-config", bundle, "sync", folder, `${count}/${round}/`];
    const startMs = performance.now();
    await runOrThrow(Deno.execPath(), args, { env });
    times.push(performance.now() - startMs);
  }
  return times.sort((a, b) => a - b)[ROUNDS >> 1]!;
}
