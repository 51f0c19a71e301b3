// The drill of docs/operations.md#replace-a-member.

import { assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { bootHost, operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

/** A new host replaces the third, and later heals with the same settings. No write fails. */
export async function replaceThirdHost(cluster: ManualCluster): Promise<void> {
  await installFourthHost(cluster);
  await replaceAndHeal(cluster);
}

/** The same with certificate files, which the new host needs too. */
export async function replaceHostWithFiles(cluster: ManualCluster): Promise<void> {
  await installFourthHost(cluster);
  await operate(`raftkv certs own n4=10.0.0.4
    cat own/n4.crt own/n4.key | send 4 node.pem
    send 4 ca.crt < own/ca.crt`);
  await replaceAndHeal(cluster);
}

async function installFourthHost(cluster: ManualCluster): Promise<void> {
  await bootHost("10.0.0.4");
  await cluster.follow("docs/deployment.md", "useradd", (lines) => lines.replace("1 2 3", "4"));
}

async function replaceAndHeal(cluster: ManualCluster): Promise<void> {
  const load = await cluster.underLoad(async () => {
    await using kv = cluster.root();
    const { id } = (await kv.members()).members.find(({ url }) => url.includes("10.0.0.3"))!;
    const edit = (lines: string) => lines.replace("REPLACES=n3", `REPLACES=${id}`);
    const members = await cluster.follow("docs/operations.md", "RAFTKV_REPLACES=n3", edit);
    assertMatch(members, /https:\/\/10\.0\.0\.4:8001 +voter/);
    const before = await cluster.settled();
    assertNotMatch(await operate("raftkv member list"), /10\.0\.0\.3/);

    await cluster.loseVolume(4);
    await operate("ssh root@10.0.0.4 systemctl start raftkv; ready 4");
    assertNotEquals(await cluster.settled(), before);
  });
  assertEquals(load.failures, []);
  await cluster.assertKept(load);
}
