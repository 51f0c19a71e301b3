// The time from opening the playground to its first picture.

import { BrowserPage } from "../process/browser_page.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { needs } from "../support/needs.ts";

needs("chromium").test(
  "the playground shows its first picture, and the time is printed",
  async () => {
    await using cluster = await Cluster.start();
    await using page = await BrowserPage.open("about:blank");
    // The first visit includes the start of the browser and the build. The browser has no cache.
    await page.goto(`${cluster.nodes[0]!.url}/playground`);
    await page.goto(`${cluster.nodes[0]!.url}/playground`);
    await page.shows("#headline", /leads/);
    const shownMs = await page.evaluate<number>("performance.now()");
    console.log(`First picture after ${shownMs.toFixed()} ms`);
  },
);
