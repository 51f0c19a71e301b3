// The drills of docs/operations.md for lost volumes.

import {
  assert,
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { until } from "../../support/harness/until.ts";
import { ask } from "../ask.ts";
import { HOSTS, logOf, operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

const PAGE = "docs/operations.md";

/** The second host loses its volume twice, the first time as the leader. No write fails. */
export async function oneVolumeTwice(cluster: ManualCluster): Promise<void> {
  await operate("raftkv move-leader n2");
  const load = await cluster.underLoad(async () => {
    for (const _loss of [1, 2]) {
      const [, before] = await cluster.settled();
      await cluster.loseVolume(2);
      assertMatch(await cluster.follow(PAGE, "ready 2"), /^n2\.[\da-f]{8} +https:\/\/10\.0\.0\.2/m);
      assertNotEquals((await cluster.settled())[1], before);
    }
  });
  assertEquals(load.failures, []);
  await cluster.assertKept(load);
}

/** Two hosts lose their volumes and wait. One command on the third brings all of them back. */
export async function twoVolumes(cluster: ManualCluster): Promise<void> {
  const load = await cluster.underLoad(async () => {
    await Promise.all([2, 3].map((host) => cluster.loseVolume(host)));
    await operate("for n in 2 3; do ssh root@10.0.0.$n systemctl start raftkv; done");
    for (const host of HOSTS.slice(1)) {
      await until(`${host} to name recover`, () => logOf(host).includes("raftkv recover"));
      assertEquals((await ask(`http://${host}:8001/readyz`)).status, 503);
    }
  });
  const save = "raftkv snapshot save last.backup --stale --node https://10.0.0.1:8001";
  assertStringIncludes(await operate(save), "possibly stale");
  const output = await cluster.follow(PAGE, "recover --force-new-cluster");
  const [, last] = /the last revision kept is (\d+); later writes may be gone/.exec(output) ?? [];
  assert(last !== undefined, output);
  assertEquals((await cluster.settled()).map((id) => id.split(".")[0]), ["n1", "n2", "n3"]);
  await cluster.assertKept(load, Number(last));
}
