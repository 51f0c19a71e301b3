// An upgrade after which the nodes find less memory than their store needs.

import { assertEquals, assertGreater, assertLess, assertStringIncludes } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { NODE_MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { raftkv } from "../process/raftkv.ts";
import { needs } from "../support/needs.ts";
import { historyOf, LAST_RELEASE, withRelease } from "./release.ts";

const MIB = 2 ** 20;
/** Its default quota is 8 MiB. */
const SMALL = ["--memory-share", `${340 * MIB}`];
const VALUE = "v".repeat(MIB / 2);

Deno.test(
  "[system] a store of the last release larger than the new default quota accepts writes during the upgrade",
  needs(historyOf(LAST_RELEASE)),
  () => withRelease(LAST_RELEASE, ({ main }) => upgrade(main)),
);

async function upgrade(main: string): Promise<void> {
  await using cluster = await Cluster.start(["--snapshot-log-bytes-min", "1000000"], { main });
  const leader = await cluster.leader();
  const [behind, other] = cluster.nodes.filter((node) => node !== leader);
  await leader.client.put("first", 1);
  await cluster.settled();
  // It knows only an empty store, and gets the rest as a snapshot.
  await behind!.stop();
  for (let at = 0; at < 24; at++) await leader.client.put(`large/${at}`, VALUE);

  for (const node of [behind!, other!, leader]) {
    await node.stop();
    node.main = NODE_MAIN;
    node.start(SMALL);
    await until(`${node.id} to keep its quota`, async () => {
      // A refusal must fail the test, and not only this attempt.
      const refusal = await node.client.put("probe", 1).then(() => null, (error) => error);
      if (refusal?.code === "quota_exceeded") node.stray.push(refusal.message);
      const { host, quotaBytes = Infinity } = await node.status();
      return host?.fittingQuotaBytes === 8 * MIB && quotaBytes < 24 * MIB;
    });
    await node.client.put(`after/${node.id}`, VALUE);
  }
  const status = await until("all findings", async () => {
    const status = await leader.client.status();
    const critical = findingsOf(status).filter(({ level }) => level === "critical");
    return critical.length === 3 && status;
  });
  assertGreater(status.memory!.quotaBytes, 18 * MIB);
  assertLess(status.memory!.quotaBytes, 24 * MIB);
  const { stdout } = await raftkv(["health"], { endpoints: leader.url });
  assertStringIncludes(stdout, "The host of n1 is too small for the store");

  // A new node has no store to keep, also after a restart.
  const small = cluster.join(undefined, SMALL);
  for (let starts = 0; starts < 2; starts++) {
    await until("the learner to wait", async () => (await small.status()).waitsFor === "quota");
    assertEquals((await small.status()).quotaBytes, 8 * MIB);
    await leader.client.put("last", 1);
    await small.stop();
    if (starts === 0) small.start(SMALL);
  }
}
