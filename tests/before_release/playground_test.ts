// The time from opening the playground to its first picture.

import { BrowserPage } from "../process/browser_page.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "[system] the playground page renders a cluster with a leader, and its load time is logged",
  needs("chromium"),
  async () => {
    await using cluster = await Cluster.start();
    await using page = await BrowserPage.open("about:blank");
    await page.loadFromNode();
    // The start of the browser is not the time of the page.
    await page.goto(`${cluster.nodes[0]!.url}/reference`);
    await page.goto(`${cluster.nodes[0]!.url}/playground#`);
    await page.shows("#headline", /leads/);
    const shownMs = await page.evaluate<number>("performance.now()");
    console.log(`First picture after ${shownMs.toFixed()} ms`);
  },
);
