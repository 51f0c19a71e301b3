// The rate and the count of writes, when the revision moves for another reason.

import { assertEquals, assertGreater } from "@std/assert";
import type { Kv } from "@raftkv/client";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";
import { scrape } from "./scrape.ts";

async function write(kv: Kv, count: number): Promise<void> {
  for (let at = 0; at < count; at++) await kv.put("key", at);
}

/** Returns the count of a node that has caught up, and has applied all writes so far. */
async function writesOf(site: InProcessCluster, name: string): Promise<number | undefined> {
  const kv = site.connect(site.node(name));
  await kv.get("key", { consistency: "stale" });
  await kv.get("key");
  return (await scrape(site.node(name))).raftkv_mvcc_writes_total;
}

Deno.test(
  "neither the replay of the log nor a raise of the revision shows as writes",
  heavy,
  async () => {
    await using site = new InProcessCluster({ security: "none" });
    await write(site.connect(await site.startAt("n1")), 5);
    await site.stop("n1");

    const kv = site.connect(await site.startAt("n1"));
    await kv.raiseRevision(1_000_000);
    const rates = async () => (await kv.samples()).samples.map((each) => each.revisionsPerSecond);
    const { length } = await rates();
    await until("the next sample", async () => (await rates()).length > length);
    assertEquals(Math.max(...await rates()), 0);
    assertEquals(await writesOf(site, "n1"), 0);

    await write(kv, 3);
    assertEquals(await writesOf(site, "n1"), 3);
    await until("a sample with the writes", async () => Math.max(...await rates()) > 0);
  },
);

Deno.test("a new member counts only the writes that follow its start", heavy, async () => {
  await using site = new InProcessCluster();
  const kv = site.connect(await site.startAt("n1", { cluster: site.list(["n1"]) }));
  await write(kv, 5);
  await site.startAt("n2", { join: site.url("n1") });
  assertEquals(await writesOf(site, "n2"), 0);
  await write(kv, 3);
  assertEquals(await writesOf(site, "n2"), 3);
});

Deno.test("a snapshot from the leader does not count as writes", heavy, async () => {
  await using site = new InProcessCluster();
  await site.startMembers();
  const kv = site.connect(site.node("n1"));
  await write(kv, 1);
  await writesOf(site, "n3");
  await site.stop("n3");
  // A node keeps its log back to the snapshot before the last.
  for (let round = 0; round < 2; round++) {
    await write(kv, 5);
    for (const name of ["n1", "n2"]) {
      await writesOf(site, name);
      await site.connect(site.node(name)).takeSnapshot();
    }
  }

  await site.startMember("n3");
  assertEquals(await writesOf(site, "n3"), 0);
  assertGreater(site.events.filter(({ kind }) => kind === "snapshot_installed").length, 0);
  await write(kv, 3);
  assertEquals(await writesOf(site, "n3"), 3);
});
