// The upgrade that raises the default quota of a small machine, and the way back.

import { assertEquals, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { findingsOf } from "@raftkv/core/api/findings";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { MAIN, type ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";
import { historyOf, TENTH_RELEASE, withRelease } from "./release.ts";

const MIB = 2 ** 20;
const MEMORY = `${460 * MIB}`;
const VALUE = "v".repeat(MIB / 2);

Deno.test(
  `[system] a cluster of ${TENTH_RELEASE} on 460 MiB gets the larger quota with its last upgrade, and can go back`,
  needs(historyOf(TENTH_RELEASE)),
  () =>
    withRelease(TENTH_RELEASE, async ({ main: old }) => {
      await using cluster = await Cluster.start(["--memory-share", MEMORY], { main: old });
      const [first, second, third] = cluster.nodes as [ServedNode, ServedNode, ServedNode];
      const quotaMiB = async () => (await third.client.status()).memory!.quotaBytes! / MIB;
      const restart = async (node: ServedNode, main: string, flags: string[] = []) => {
        await node.stop();
        node.main = main;
        node.start(flags);
        await node.client.get("any");
      };
      for (const node of cluster.nodes) {
        assertEquals(await quotaMiB(), 8);
        await restart(node, MAIN);
      }
      await until("the new quota", async () => await quotaMiB() === 19);
      for (let at = 0; at < 24; at++) await third.client.put(`large/${at}`, VALUE);

      const learner = cluster.join(undefined, [], old);
      await until("the learner to wait", async () => (await learner.status()).waitsFor === "quota");

      // A node that derives its quota keeps room for the store.
      await restart(first, old);
      await until("the finding", async () => {
        const findings = findingsOf(await third.client.status());
        return findings.some(({ problem }) => problem.includes("n1 is too small for the store"));
      });
      await third.client.put("large/more", VALUE);

      // One that is told its memory does not.
      await restart(second, old, ["--memory-bytes", MEMORY]);
      await until("the old quota", async () => await quotaMiB() === 8);
      const refusal = await assertRejects(() => third.client.put("large/last", VALUE), KvError);
      assertEquals(refusal.code, "quota_exceeded");
    }),
);
