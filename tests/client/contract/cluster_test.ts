import { assert, assertEquals } from "@std/assert";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../support/harness/cluster.ts";
import { runOrThrow } from "../../../tools/run.ts";
import type { ServedNode } from "../../support/harness/served_node.ts";
import { bundle } from "./bundle.ts";
import { CASES } from "./cases.ts";
import { runEverywhere, type RunOptions } from "./everywhere.ts";
import { ResultsServer } from "./results_server.ts";
import { needs } from "../../support/needs.ts";

const EVERYWHERE = new URL("./everywhere.ts", import.meta.url);

/** Runs all cases with three nodes, whose leader is killed meanwhile and restarted later. */
async function withDyingLeader(
  flags: readonly string[],
  run: (options: RunOptions, results: ResultsServer) => Promise<void>,
): Promise<void> {
  let killed: ServedNode | null = null;
  let cluster: Cluster | null = null;
  await using results = new ResultsServer(async (count) => {
    if (count === 5) {
      killed = await cluster!.leader();
      await killed.kill();
    }
    if (count === 12) killed?.start();
  });
  const origin = flags.map((flag) => flag.replace("ORIGIN", results.origin));
  await using started = await Cluster.start(origin);
  cluster = started;
  await run({ endpoints: started.urls, prefix: "case", reportUrl: results.reportUrl }, results);
  await results.received(CASES.length);
  assertEquals(results.reports, CASES.map(({ name }) => ({ name, error: null })));
  assert(killed !== null);
}

Deno.test("the contract holds in Deno, at a cluster whose leader dies", () =>
  withDyingLeader([], (options) => runEverywhere(options)));

needs("node").test(
  "the contract holds in Node, at a cluster whose leader dies",
  () =>
    withDyingLeader([], async (options) => {
      const directory = await Deno.makeTempDir();
      const script = `${directory}/cases.mjs`;
      await Deno.writeTextFile(
        script,
        `${await bundle(EVERYWHERE)}\nawait globalThis.runEverywhere(${
          JSON.stringify(options)
        });\n`,
      );
      await runOrThrow("node", [script]);
      await Deno.remove(directory, { recursive: true });
    }),
);

needs("chromium").test(
  "the contract holds in a browser, at a cluster whose leader dies",
  () =>
    withDyingLeader(["--cors-origin", "ORIGIN"], async (options, results) => {
      results.serve(await bundle(EVERYWHERE), `await runEverywhere(${JSON.stringify(options)});`);
      await using _page = await BrowserPage.open(results.origin);
      await results.received(CASES.length);
    }),
);
