// Steps of the browser test on the page of the cluster. The last ones destroy the cluster.

import { assertEquals, assertFalse } from "@std/assert";
import { assertAccessible } from "../../process/accessibility.ts";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";
import { CLOSED, type Steps } from "./scene.ts";

export const CLUSTER_STEPS: Steps = {
  async "the cluster page shows health, rates and a traced write"({ page }) {
    await page.click("Cluster");
    await page.shows("#summary", /^Healthy: n\d leads, and the cluster can lose 1 node\./);
    await page.shows("#charts", /^Writes applied\s+[\d.]+\/s\s+Peak (?!0\/)/);
    await page.shows("#store", /Memory\s+[\d.]+ \wiB of[^]*Keys\s+5,0\d\d[^]*Version\s+\d+\.\d/);
    await assertAccessible(page);
    await page.click("How this cluster works");
    const before = await page.textOf("#write");
    await page.click("Trace a write");
    await page.waitFor(`document.querySelector("#write").innerText !== ${JSON.stringify(before)}`);
    await page.shows("#write", /Queue[^]*of leader[^]*of peer[^]*of peer[^]*Quorum[^]*Apply/);
    await assertAccessible(page);
    await page.click("Back to the cluster");
  },

  async "a membership change needs confirmation, and is rejected if the membership changed meanwhile"(
    { node, page },
  ) {
    using ports = new Ports();
    const [url, moved] = ports.numbers.map((port) => `http://127.0.0.1:${port}`);
    await page.click("Add member");
    await page.click("Add learner");
    await page.fill("URL", url!);
    await page.click("Confirm");
    const [, learner = ""] = await page.shows("#nodes", /(\S+)\s+\S+\s+unreachable\s+no vote/);
    const remove = async (id: string) => {
      await page.click("Remove");
      await page.fill(`Type ${learner} to confirm`, id);
      await page.click("Confirm");
    };
    await page.click(`Manage ${learner}`);
    await remove("n3");
    await page.shows("dialog", /Nothing was changed/);
    await assertAccessible(page);
    await node.client.changeMembers({ move: [{ id: learner, url: moved! }] });
    await remove(learner);
    await page.shows("dialog", /membership has changed/);
    await page.click("Cancel");
    await page.waitFor(CLOSED);
    await page.shows("#nodes", new RegExp(new URL(moved!).host));
    await page.click(`Manage ${learner}`);
    await remove(learner);
    await page.waitFor(CLOSED);
    assertEquals((await node.client.members()).members.length, 3);
  },

  async "the page transfers leadership, and shows the failover when the new leader is killed"(
    { cluster, node, page },
  ) {
    const former = await cluster.leader();
    const next = cluster.nodes.find((each) => each !== former && each !== node)!;
    // On a busy machine the node may have missed the last poll.
    await until("the page to offer the move", async () => {
      await page.press("Escape");
      await page.waitFor(CLOSED);
      await page.click(`Manage ${next.id}`);
      return await page.offers("Make leader");
    });
    await page.click("Make leader");
    await page.click("Confirm");
    await page.waitFor(CLOSED);
    await page.click("How this cluster works");
    await page.shows("#leader", new RegExp(`^Why ${next.id} leads[^]*stepped down`));
    await next.kill();
    await page.shows("#leader", new RegExp(`${next.id} led term \\d+, until the link to it broke`));
    await page.click("Cluster");
    await page.shows(
      "#summary",
      new RegExp(`^Degraded.*no voter to spare.\\s+${next.id} does not respond`),
    );
    await page.shows("#events", new RegExp(`leads term[^]*lost its link to ${next.id}`));
    await page.emulate({ width: 390, colorScheme: "dark" });
    await assertAccessible(page);
  },

  async "without a quorum the page still opens and shows keys"({ cluster, node, page }) {
    await cluster.running.find((each) => each !== node)!.kill();
    await page.shows(
      "#summary",
      /^No quorum[^]*does not respond\. Since[^]*does not respond\. Since/,
    );
    assertFalse(await page.offers("Add member"));
    await page.click("How this cluster works");
    await page.shows("#leader", /^Why nobody leads/);
    await page.goto(`${node.url}/#keys?prefix=app/&key=app/id`);
    await page.shows("main", /^No quorum: n\d reaches 1 of 3 voters[^]*12345678901234567890/);
    await page.emulate({ width: 768, colorScheme: "dark" });
    await assertAccessible(page);
  },

  async "when its own node is down, the page links to the other nodes"({ node, page }) {
    await node.kill();
    await page.shows("#summary", /^The node does not respond[^]*Open n\d\s*Open n\d$/);
  },
};
