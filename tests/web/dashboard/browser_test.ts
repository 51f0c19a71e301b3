// The dashboard in a real browser, over a real cluster. All steps share the two.

import { assertEquals } from "@std/assert";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../../tools/harness/cluster.ts";
import { isInstalled } from "../../../tools/harness/installed.ts";
import { CLUSTER_STEPS } from "./cluster_steps.ts";
import { STORE_STEPS } from "./store_steps.ts";

const hasBrowser = await isInstalled("chromium");
if (!hasBrowser) console.log("Without chromium, the dashboard is not tested in a browser");

/** Long enough to keep the leader on a busy machine; the end of its process is detected at once. */
const FLAGS = ["--election-timeout-ms-min", "4000", "--election-timeout-ms-max", "4500"];

Deno.test("the dashboard of a follower", { ignore: !hasBrowser }, async (test) => {
  await using cluster = await Cluster.start(FLAGS);
  const leader = await cluster.leader();
  const node = cluster.nodes.find((each) => each !== leader)!;
  await using page = await BrowserPage.open(`${node.url}/`);
  await page.emulate({ width: 1440 });
  const show = (fragment: string) => page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
  for (const [name, step] of Object.entries({ ...STORE_STEPS, ...CLUSTER_STEPS })) {
    // A step begins where the one before it has ended.
    if (!await test.step(name, () => step({ cluster, node, page, show }))) return;
  }
  assertEquals(page.errors, []);
});
