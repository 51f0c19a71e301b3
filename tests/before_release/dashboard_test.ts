// The time from opening the dashboard to its first picture, over large stores.

import { formatInteger } from "../../web/dashboard/format.ts";
import { fill } from "../web/dashboard/scene.ts";
import { BrowserPage } from "../process/browser_page.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { needs } from "../support/needs.ts";

for (const keys of [100_000, 1_000_000]) {
  Deno.test(
    `[system] the dashboard's views load on a store with ${formatInteger(keys)} keys`,
    needs("chromium"),
    async () => {
      await using cluster = await Cluster.start();
      const node = await cluster.leader();
      // The browser finishes its own start while the store fills.
      await using page = await BrowserPage.open(`${node.url}/livez`);
      await fill(node, keys);
      const { revision } = await node.client.put("many/100/0", "");
      await node.client.put("other", "");
      await cluster.settled();
      await page.loadFromNode();

      async function printTimes(fragment: string, text: RegExp): Promise<void> {
        const times: number[] = [];
        while (times.length < 5) {
          await page.goto(`${node.url}/#${fragment}`);
          await page.shows("main", text);
          times.push(Math.round(await page.evaluate("performance.now()")));
        }
        console.log(`#${fragment}: ${times.sort((a, b) => a - b).join(", ")} ms`);
      }

      const counts = new RegExp(
        `${formatInteger(keys)} keys in all[^]*\\s100/\\s+${formatInteger(keys / 200)} keys`,
      );
      await printTimes("cluster", /Nodes[^]*leader/);
      await printTimes("keys?prefix=many/", counts);
      await printTimes(`keys?prefix=many/&revision=${revision}`, counts);
      // These read every key.
      await printTimes("keys?prefix=many/&sort=size", /MiB of memory/);
      await printTimes("keys?search=other", /1 match/);
      await printTimes(
        `keys?prefix=many/&revision=${revision / 2}`,
        new RegExp(`${formatInteger(keys / 2)} keys in all`),
      );
    },
  );
}
