// The time from opening the dashboard to its first picture, over large stores.

import { assertLess } from "@std/assert";
import { grouped } from "../../web/dashboard/format.ts";
import { fill } from "../web/dashboard/scene.ts";
import { BrowserPage } from "../process/browser_page.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { isInstalled } from "../../tools/harness/installed.ts";

const hasBrowser = await isInstalled("chromium");
if (!hasBrowser) console.log("Without chromium, the dashboard is not timed");

for (const keys of [100_000, 1_000_000]) {
  Deno.test(
    `the dashboard shows ${grouped(keys)} keys within a second`,
    { ignore: !hasBrowser },
    async () => {
      await using cluster = await Cluster.start();
      const node = await cluster.leader();
      // The browser finishes its own start while the store fills.
      await using page = await BrowserPage.open(`${node.url}/livez`);
      await fill(node, keys);
      const { revision } = await node.client.put("many/100/0", "");
      await node.client.put("other", "");
      await cluster.settled();

      async function medianMs(fragment: string, text: RegExp): Promise<number> {
        const times: number[] = [];
        while (times.length < 5) {
          await page.goto(`${node.url}/#${fragment}`);
          await page.shows("main", text);
          times.push(Math.round(await page.evaluate("performance.now()")));
        }
        console.log(`#${fragment}: ${times.sort((a, b) => a - b).join(", ")} ms`);
        return times[2]!;
      }

      const counts = new RegExp(
        `${grouped(keys)} keys in all\\s+100/\\s+${grouped(keys / 200)} keys`,
      );
      assertLess(await medianMs("cluster", /Why n\d leads/), 1_000);
      assertLess(await medianMs("keys?prefix=many/", counts), 1_000);
      assertLess(await medianMs(`keys?prefix=many/&revision=${revision}`, counts), 1_000);
      // These two read every key.
      await medianMs("keys?search=other", /1 match/);
      await medianMs(
        `keys?prefix=many/&revision=${revision / 2}`,
        new RegExp(`${grouped(keys / 2)} keys in all`),
      );
    },
  );
}
