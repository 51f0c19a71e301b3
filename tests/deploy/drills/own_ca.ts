// The drills of docs/security.md#your-own-ca.

import { assertEquals, assertNotMatch, assertRejects } from "@std/assert";
import { ask } from "../ask.ts";
import {
  assertSecondRefused,
  clientsWithoutRetry,
  untilAllUse,
  whileCalling,
} from "../credentials.ts";
import { HOSTS, logOf, operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

const PAGE = "docs/security.md";
/** A text of each step's block. */
const STEPS = { trust: "> both.crt", use: "cp both.crt", refuse: "cp own/ca.crt" };

/**
 * Moves the cluster from derived certificates to files.
 *
 * @param underLoad Runs steps while clients that trust the CA file `ca` write.
 */
export async function moveToOwnCa(
  cluster: ManualCluster,
  underLoad = (_ca: string, work: () => Promise<unknown>): Promise<unknown> => work(),
): Promise<void> {
  const derived = cluster.read("pki/ca.crt");
  await underLoad("pki/ca.crt", () => cluster.follow(PAGE, STEPS.trust));
  await underLoad("both.crt", async () => {
    await cluster.follow(PAGE, STEPS.use);
    await untilAllUse(["certificates"], () => cluster.follow(PAGE, STEPS.refuse));
  });
  await assertReplaced(cluster, derived);
}

/** The same steps, without their restarts, change one CA for another. No request fails. */
export async function changeOwnCa(cluster: ManualCluster): Promise<void> {
  const caller = { ca: cluster.read("pki/ca.crt"), token: cluster.read("pki/root.token") };
  const clients = clientsWithoutRetry(caller);
  const step = (text: string) =>
    untilAllUse(
      ["certificates"],
      () => cluster.follow(PAGE, text, (lines) => lines.replace(/^.*\| restart \$n$/m, "")),
    );
  const before = HOSTS.map((host) => logOf(host).length);
  await operate("mv own old");
  await whileCalling(clients, async () => {
    await step(STEPS.trust);
    caller.ca = cluster.read("both.crt");
  });
  await whileCalling(clients, async () => {
    await step(STEPS.use);
    await step(STEPS.refuse);
    caller.ca = cluster.read("pki/ca.crt");
  });
  for (const [at, host] of HOSTS.entries()) {
    assertNotMatch(logOf(host).slice(before[at]), /keeps the old/);
  }
  await assertReplaced(cluster, cluster.read("old/ca.crt"));
  await checkPeersNeedBoth();
}

async function assertReplaced(cluster: ManualCluster, old: string): Promise<void> {
  const caller = { ca: cluster.read("own/ca.crt"), token: cluster.read("pki/root.token") };
  for (const url of HOSTS.map((host) => `https://${host}:8001/v1/kv?limit=1`)) {
    await assertRejects(() => ask(url, { ca: old }), TypeError);
    assertEquals((await ask(url, caller)).status, 200);
  }
}

/** n2 trusts both authorities and has one wrong credential at a time, so the others must refuse it. */
async function checkPeersNeedBoth(): Promise<void> {
  const cases = [
    ["old", "pki", /no connection.*(?:: 401|certificate)/i],
    ["own", "old", /bad_proof/],
  ] as const;
  for (const [certificate, secret, reason] of cases) {
    await operate(`
      send 2 ca.crt < both.crt
      cat ${certificate}/n2.crt ${certificate}/n2.key | send 2 node.pem
      send 2 secret < ${secret}/secret`);
    await assertSecondRefused(reason);
  }
  await operate("send 2 secret < pki/secret; send 2 ca.crt < own/ca.crt; ready 2");
}
