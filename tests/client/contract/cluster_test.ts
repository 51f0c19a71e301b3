import { assert, assertEquals } from "@std/assert";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../../tools/harness/cluster.ts";
import type { ServedNode } from "../../../tools/harness/served_node.ts";
import { bundle } from "./bundle.ts";
import { CASES } from "./cases.ts";
import { type Errand, runEverywhere } from "./everywhere.ts";
import { Hearing } from "./results_server.ts";
import { needs } from "../../support/needs.ts";

const EVERYWHERE = new URL("./everywhere.ts", import.meta.url);

/** Runs all cases with three nodes, whose leader is killed meanwhile and restarted later. */
async function withDyingLeader(
  flags: readonly string[],
  run: (errand: Errand, hearing: Hearing) => Promise<void>,
): Promise<void> {
  let killed: ServedNode | null = null;
  let cluster: Cluster | null = null;
  await using hearing = new Hearing(async (count) => {
    if (count === 5) {
      killed = await cluster!.leader();
      await killed.kill();
    }
    if (count === 12) killed?.start();
  });
  const origin = flags.map((flag) => flag.replace("ORIGIN", hearing.origin));
  await using started = await Cluster.start(origin);
  cluster = started;
  await run({ endpoints: started.urls, prefix: "case", reportUrl: hearing.reportUrl }, hearing);
  await hearing.heard(CASES.length);
  assertEquals(hearing.reports, CASES.map(({ name }) => ({ name, error: null })));
  assert(killed !== null);
}

Deno.test("the contract holds in Deno, at a cluster whose leader dies", () =>
  withDyingLeader([], (errand) => runEverywhere(errand)));

needs("node").test(
  "the contract holds in Node, at a cluster whose leader dies",
  () =>
    withDyingLeader([], async (errand) => {
      const directory = await Deno.makeTempDir();
      const script = `${directory}/cases.mjs`;
      await Deno.writeTextFile(
        script,
        `${await bundle(EVERYWHERE)}\nawait globalThis.runEverywhere(${JSON.stringify(errand)});\n`,
      );
      const node = new Deno.Command("node", { args: [script] });
      const { success, stderr } = await node.output();
      assert(success, new TextDecoder().decode(stderr));
      await Deno.remove(directory, { recursive: true });
    }),
);

needs("chromium").test(
  "the contract holds in a browser, at a cluster whose leader dies",
  () =>
    withDyingLeader(["--cors-origin", "ORIGIN"], async (errand, hearing) => {
      hearing.serve(await bundle(EVERYWHERE), `await runEverywhere(${JSON.stringify(errand)});`);
      await using _page = await BrowserPage.open(hearing.origin);
      await hearing.heard(CASES.length);
    }),
);
