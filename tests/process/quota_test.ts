// The quota of a cluster whose members differ.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { KvError } from "@raftkv/client";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { raftkv } from "./raftkv.ts";
import { until } from "../support/harness/until.ts";
import { slow } from "../support/needs.ts";

const MIB = 2 ** 20;

Deno.test(
  "[system] the smallest member quota applies to the cluster while that member is down, until it is removed",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const [small, ...others] = cluster.nodes;
    const { client, url } = others[0]!;
    const quotaBytes = async () => (await client.status()).memory!.quotaBytes;
    await small!.stop();
    small!.start(["--quota-bytes", `${MIB}`]);
    await until("the small quota", async () => await quotaBytes() === MIB);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    // Their new quotas make the next leader write all quotas again.
    for (const node of others) node.start(["--quota-bytes", `${99 * MIB}`]);
    await cluster.leader();

    await client.put("large", "v".repeat(MIB - 2));
    for (const node of others) {
      await assertRejects(() => node.client.put("a", 1), KvError, "memory quota");
    }
    assertStringIncludes(
      (await raftkv(["status"], { endpoints: url })).stdout,
      "the store is full",
    );

    assertEquals((await raftkv(["member", "remove", small!.id], { endpoints: url })).code, 0);
    await until("the quota to lift", async () => await quotaBytes() > MIB);
    await client.put("a", 1);
  },
);
