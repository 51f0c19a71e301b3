// The first minute after `deno task cluster`. Each wait fails after a minute.

import { assertEquals } from "@std/assert";
import { BrowserPage } from "../../process/browser_page.ts";
import { ClusterTask } from "../../process/cluster_task.ts";
import { until } from "../../support/harness/until.ts";
import { needs } from "../../support/needs.ts";

Deno.test(
  "[system] the dashboard explains which node leads and why, and links to a playground run that stops the leader",
  needs("chromium"),
  async () => {
    await using place = new ClusterTask();
    await place.up();
    await using page = await BrowserPage.open(`http://localhost:${place.ports()[0]}/`);
    await page.click("How this cluster works");
    await page.shows(
      "main",
      /^Healthy: (n\d) leads[^]*Why \1 leads[^]*A majority voted for \1 in term \d+: its log/,
    );
    await page.emulate({ width: 1440, isMotionReduced: true });
    // The leader may change at any time on a busy machine.
    const leader = await until("the link to the playground", () =>
      page.evaluate<string>(`{
      const [, id] = /^Why (n.) leads/.exec(document.querySelector("#leader").innerText);
      [...document.links].find(({ text }) => text === "What if " + id + " stops?").click();
      id;
    }`));
    await page.shows("#guide", new RegExp(`What if ${leader} stops`));
    await page.shows("#headline", new RegExp(`^${leader} leads`));
    await page.click("Start");
    await page.shows("#verdict", /^No acknowledged write is lost[^]*majority/);
    assertEquals(page.errors, []);
  },
);
