// The contract in each runtime, at three nodes with a private CA and tokens.

import { assertEquals } from "@std/assert";
import { runOrThrow } from "../../../tools/run.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { Ports } from "../../support/harness/ports.ts";
import type { ServedNode } from "../../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { needs, slow } from "../../support/needs.ts";
import { bundle } from "./bundle.ts";
import { CASES } from "./cases.ts";
import { ALL_PASSED, runEverywhere, type RunOptions } from "./everywhere.ts";
import { ResultsServer } from "./results_server.ts";

const EVERYWHERE = new URL("./everywhere.ts", import.meta.url);

/** Runs all cases with three nodes, whose leader is killed meanwhile and restarted later. */
async function withDyingLeader(
  run: (options: RunOptions, results: ResultsServer) => Promise<void>,
): Promise<void> {
  let killed: ServedNode;
  await using results = new ResultsServer(async (count) => {
    if (count === 5) {
      killed = await cluster.leader();
      await killed.kill();
    }
    if (count === 12) killed.start();
    // A request of an operator is not repeated, so it must not meet a node that is starting.
    if (count === CASES.length) await cluster.settled();
  });
  await using site = new InProcessCluster();
  using ports = new Ports();
  const settings = { ...site.tls, ...site.closed, "secret-file": site.path("secret") };
  const flags = Object.entries({ ...settings, "cors-origin": results.origin })
    .flatMap(([name, value]) => [`--${name}`, value]);
  const credentials = { token: site.root, tls: { ca: site.read("ca.crt") } };
  await using cluster = await Cluster.startSteady(flags, {
    hasTls: true,
    credentials,
    runtimeFlagsOf: () => [`--allow-read=${site.files.path}`],
  });
  const vacantUrl = `https://127.0.0.1:${ports.numbers[0]}`;
  await run({ client: { endpoints: cluster.urls, ...credentials }, vacantUrl }, results);
  assertEquals(results.reports, ALL_PASSED);
}

/** Returns the statement that starts the bundle. */
function callOf(options: RunOptions, { reportUrl }: ResultsServer): string {
  return `await globalThis.runEverywhere(${JSON.stringify(options)}, "${reportUrl}");`;
}

function runInNode(): Promise<void> {
  return withDyingLeader(async (options, results) => {
    using directory = new TemporaryDirectory();
    const script = `${await bundle(EVERYWHERE)}\n${callOf(options, results)}\n`;
    await runOrThrow("node", [directory.write("cases.mjs", script)]);
  });
}

Deno.test(
  "[system] the client contract suite passes in Deno while the cluster's leader is killed and restarted",
  slow,
  () => withDyingLeader((options, { reportUrl }) => runEverywhere(options, reportUrl)),
);

Deno.test(
  "[system] the client contract suite passes in Node while the cluster's leader is killed and restarted",
  needs("node"),
  runInNode,
);

Deno.test(
  "[system] the client contract suite passes in a browser while the cluster's leader is killed and restarted",
  needs("chromium"),
  () =>
    withDyingLeader(async ({ client: { tls: _, ...client }, vacantUrl }, results) => {
      results.serve(await bundle(EVERYWHERE), callOf({ client, vacantUrl }, results));
      // A page cannot name a CA.
      await using _page = await BrowserPage.open(results.origin, { ignoreHTTPSErrors: true });
      await results.received(ALL_PASSED.length);
    }),
);
