// The speed of the playground, which a busy machine cannot judge.

import { assertLess } from "@std/assert";
import { BrowserPage } from "../process/browser_page.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { isInstalled } from "../../tools/harness/installed.ts";

const hasBrowser = await isInstalled("chromium");
if (!hasBrowser) console.log("Without chromium, the speed of the playground is not measured");

Deno.test({
  name: "the playground shows its first picture within a second",
  ignore: !hasBrowser,
  fn: async () => {
    await using cluster = await Cluster.start();
    await using page = await BrowserPage.open("about:blank");
    // The first visit includes the start of the browser and the build. The browser has no cache.
    await page.goto(`${cluster.nodes[0]!.url}/playground`);
    await page.goto(`${cluster.nodes[0]!.url}/playground`);
    await page.shows("#headline", /leads/);
    const shownMs = await page.evaluate<number>("performance.now()");
    console.log(`First picture after ${shownMs.toFixed()} ms`);
    assertLess(shownMs, 1_000);
  },
});
