// The dashboard of a restored cluster, whose indexes and revisions have sixteen digits.

import { assertEquals, assertGreater } from "@std/assert";
import { assertReadable } from "../../process/accessibility.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] each screen is readable with the numbers of a restored store, and survives the removal of its node",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const restore = site.path("old.backup");
    {
      const old = await site.startAt("old", { data: ":memory:" });
      const client = site.connect(old);
      await client.put("config/db", "postgres");
      await Deno.writeFile(restore, await client.backup());
      await old.close();
    }
    const nodes = await Promise.all(
      IDS.map((id) => site.startAt(id, { id, cluster: site.list(), restore })),
    );
    const kv = site.connect(nodes[0]!);
    const { revision } = await kv.put("config/db", "mysql");
    assertGreater(revision, 1e15);
    const lock = await kv.lock("nightly-report-of-all-open-invoices", {
      ttl: 600,
      holder: "process 7 on web-1",
    });
    await using page = await BrowserPage.open(`${nodes[0]!.url}/`);
    const screens = {
      "cluster": /Nodes[^]*Revision/,
      "cluster?view=explained": /leads/,
      "keys?prefix=config/&key=config/db": /mysql/,
      [`keys?prefix=config/&key=config/db&revision=${revision - 1}`]: /postgres/,
      [`changes?from=${revision - 1}&revision=${revision}`]: /1 key differs/,
      "leases": /process 7 on web-1[^]*of 10 min[^]*of 10 min/,
    };
    for (const width of [390, 1024, 1280]) {
      await test.step(`at ${width} px`, async () => {
        await page.emulate({ width });
        for (const [fragment, text] of Object.entries(screens)) {
          await page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
          await page.shows("main", text);
          await assertReadable(page, fragment);
        }
      });
    }
    await lock.release();

    await test.step("removing the node that serves the page says that it has worked", async () => {
      for (const name of ["Cluster", "Add member"]) await page.click(name);
      await page.shows("dialog", /RAFTKV_SECRET/);
      for (const name of ["Cancel", "Manage n1", "Remove"]) await page.click(name);
      await page.fill("Type n1 to confirm", "n1");
      await page.click("Confirm");
      await page.shows("dialog", /^Removed n1[^]*Open n2\s+Open n3/);
    });
    assertEquals(page.errors, []);
  },
);
