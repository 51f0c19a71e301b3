// The dashboard in a real browser, over a real cluster. All steps share the two.

import { assertEquals } from "@std/assert";
import { BrowserPage } from "../../process/browser_page.ts";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { CLUSTER_STEPS } from "./cluster_steps.ts";
import { DATA_STEPS } from "./data_steps.ts";
import { STORE_STEPS } from "./store_steps.ts";
import { needs } from "../../support/needs.ts";

/** Long enough to keep the leader on a busy machine; the end of its process is detected at once. */
const FLAGS = ["--election-timeout-ms-min", "4000", "--election-timeout-ms-max", "4500"];

Deno.test(
  "[system] the dashboard served by a follower shows and manages the store and the cluster in a real browser",
  needs("chromium"),
  async (test) => {
    await using cluster = await Cluster.start(FLAGS);
    const leader = await cluster.leader();
    const node = cluster.nodes.find((each) => each !== leader)!;
    await using page = await BrowserPage.open(`${node.url}/`);
    await page.emulate({ width: 1440 });
    const show = (fragment: string) => page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
    for (
      const [name, step] of Object.entries({ ...STORE_STEPS, ...DATA_STEPS, ...CLUSTER_STEPS })
    ) {
      // A step begins where the one before it has ended.
      if (!await test.step(name, () => step({ cluster, node, page, show }))) return;
    }
    assertEquals(page.errors, []);
  },
);
