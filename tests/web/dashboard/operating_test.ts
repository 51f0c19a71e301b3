// An operator opens the dashboard after something has gone wrong.

import { assert, assertEquals, assertFalse, assertLess, assertMatch } from "@std/assert";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { assertAccessible } from "../../process/accessibility.ts";
import { BrowserPage, type Screen } from "../../process/browser_page.ts";
import { needs } from "../../support/needs.ts";
import { CLOSED } from "./scene.ts";

const DESKTOP: Screen = { width: 1360, height: 700 };
const PHONE: Screen = { width: 390, height: 700, colorScheme: "dark" };

/** Checks that the first trouble, its time, its action and the latest event need no scrolling. */
async function assertFirstScreen(page: BrowserPage, action: string): Promise<void> {
  for (const screen of [DESKTOP, PHONE]) {
    await page.emulate(screen);
    for (const selector of [".problem b", ".problem time", ".primary", "#events li"]) {
      const bottom = `document.querySelector("${selector}").getBoundingClientRect().bottom`;
      assertLess(await page.evaluate<number>(bottom), screen.height!, selector);
    }
    await assertAccessible(page);
  }
  const actions = `[...document.querySelectorAll(".primary")].map((each) => each.innerText)`;
  assertEquals(await page.evaluate(actions), [action]);
}

Deno.test(
  "[system] the dashboard shows since when a former leader has been down, and how to bring it back or replace it",
  needs("chromium"),
  async (test) => {
    await using cluster = await Cluster.startSteady();
    const dead = await cluster.leader();
    const [node, other] = cluster.nodes.filter((each) => each !== dead);
    await until("a link to the leader", async () => {
      return (await node!.client.status()).nodes.every(({ reachable }) => reachable);
    });
    const beforeMs = Date.now();
    await dead.kill();
    await cluster.leader();
    const afterMs = Date.now();
    await using page = await BrowserPage.open(`${node!.url}/`);
    const health = async (...nodes: readonly { readonly url: string }[]) =>
      (await raftkv(["health", "--endpoints", nodes.map(({ url }) => url).join()])).stdout;
    const EXACT = new RegExp(`${dead.id} does not respond\\. Since (\\S+) \\(\\d+ \\w+\\)`);

    await test.step("the first screen shows since when the node is down, matching raftkv health", async () => {
      await page.shows("#summary", /^Degraded/);
      await page.shows("#summary", EXACT);
      const since = await page.evaluate<string>(`document.querySelector(".problem time").dateTime`);
      assert(beforeMs <= Date.parse(since) && Date.parse(since) <= afterMs, since);
      assertEquals(EXACT.exec(await health(node!))?.[1], since.replace(/\.\d+/, ""));
      await page.shows("#events", new RegExp(`lost its link to ${dead.id}`));
      await assertFirstScreen(page, `Bring ${dead.id} back…`);
      assertFalse(/What if|Why n\d leads|majority/.test(await page.textOf("main")));
    });

    await test.step("the primary button opens the recovery steps, which link to replacing the node", async () => {
      await page.click(`Bring ${dead.id} back…`);
      await page.shows("dialog", new RegExp(`Start it[^]*raftkv health --node ${dead.url}`));
      await assertAccessible(page);
      await page.click(`Replace ${dead.id}…`);
      await page.shows("dialog", /is removed once the new node has caught up/);
      await page.click("Cancel");
      await page.waitFor(CLOSED);
    });

    await test.step("on other pages the status is one line, which leads to the details", async () => {
      await page.click("Leases");
      await page.shows("#summary", /^Degraded.*\s+Details$/);
      assertLess(
        await page.evaluate<number>(`document.querySelector("#summary").offsetHeight`),
        36,
      );
      await page.click("Details");
      await page.shows("#summary", EXACT);
    });

    await test.step("a node restarted after the outage began shows the downtime as a lower bound", async () => {
      await node!.kill();
      node!.start();
      await page.shows("#summary", /does not respond\. Since \S+ or earlier \(at least \d+ \w+\)/);
      await until("both to respond", async () => !/no response/.test(await health(node!, other!)));
      assertMatch(await health(node!, other!), EXACT);
    });
    assertEquals(page.errors, []);
  },
);

Deno.test(
  "[system] the dashboard warns as the store nears its quota, and links to the largest keys once it is full",
  needs("chromium"),
  async (test) => {
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.closed, "quota-bytes": `${2 ** 20}` });
    const client = site.connect(node, { token: site.root });
    const { token } = await client.auth.createToken("ada", { roles: ["root"] });
    await using page = await BrowserPage.open(`${node.url}/`);
    await page.fill("Token", token);
    await page.click("Sign in");

    await test.step("the header says who is signed in", async () => {
      await page.shows("header", /Signed in as ada/);
    });

    await test.step("an idle chart has a scale and keeps showing the latest latency", async () => {
      await until("a sampled request", async () => {
        await client.put("small", 1);
        return /Latest latency\s+[\d.]+ ms/.test(await page.textOf("#charts"));
      });
      await page.shows(
        "#charts",
        /Requests to n1\s+0\/s[^]*Latest latency\s+[\d.]+ ms\s+Peak [\d.]+ ms\s+[125],?0+ ms\s+5 min/,
      );
    });

    await test.step("memory use near the quota is labelled Nearly full", async () => {
      assertFalse(/full/i.test(await page.textOf("#store")));
      await client.put("large", "v".repeat(880_000));
      await page.shows("#store", /Memory\s+[\d.]+ KiB of 1 MiB\s+Nearly full: 8\d%/);
    });

    await test.step("the main action of a full store leads to the largest keys", async () => {
      await client.put("more", "v".repeat(160_000));
      await page.shows("#summary", /^Full[^]*store is full.* Since \S+ or earlier[^]*raftkv du/);
      await page.shows("#store", /Full: \d+%/);
      await page.shows("#events", /^Recent events\s+n1 found the store full/);
      await assertFirstScreen(page, "Find the largest keys");
      await page.click("Find the largest keys");
      assertEquals(await page.evaluate("location.hash"), "#keys?sort=size");
    });
    assertEquals(page.errors, []);
  },
);
