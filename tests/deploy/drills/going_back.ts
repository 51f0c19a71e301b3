// The drills of docs/backup.md: a deletion by mistake, the loss of everything, and a wrong moment.

import { assert, assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { put } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import { HOSTS, logOf, operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

const KEYS = 50_000;
const BATCH_KEYS = 125;

/** Somebody deletes 50,000 keys, which a rollback brings back exactly. No other write fails. */
export async function deletedByMistake(cluster: ManualCluster): Promise<void> {
  await using kv = cluster.root();
  for (let first = 0; first < KEYS; first += BATCH_KEYS) {
    const puts = Array.from({ length: BATCH_KEYS }, (_, at) => first + at).map((id) =>
      put(`shop/orders/${id}`, { id, note: "n".repeat(200) })
    );
    await kv.txn().then(...puts).commit();
  }
  const digest = () => operate("raftkv export shop/ | sha256sum");
  const before = await digest();
  const load = await cluster.underLoad(async () => {
    const time = new Date().toISOString();
    assertStringIncludes(await operate("raftkv del --prefix shop/"), `deleted ${KEYS} keys`);
    const output = await cluster.follow(
      "docs/backup.md",
      "--to 10m --yes",
      (lines) => lines.replaceAll("10m", time),
    );
    assert(output.includes(`rolled back ${KEYS} keys and skipped 0`), output.slice(-500));
  });
  assertEquals([await digest(), load.failures], [before, []]);
  await cluster.assertKept(load);
  await fromScheduledBackups(cluster);
  // Later drills need not carry them.
  await kv.compact((await kv.deletePrefix("shop/")).revision);
}

/** A key that the history has lost comes back from the backups of a host. */
async function fromScheduledBackups(cluster: ManualCluster): Promise<void> {
  await using kv = cluster.root();
  await kv.compact((await kv.deletePrefix("shop/")).revision);
  const { revision } = await kv.put("shop/open", true);
  await backUpFirstHost(revision);
  await kv.compact((await kv.delete("shop/open")).revision);
  const edit = (lines: string) => lines.replace("5h", `${revision} --yes`);
  await cluster.follow("docs/backup.md", "--to 5h", edit);
  assertEquals((await kv.get("shop/open"))?.value, true);
}

async function backUpFirstHost(revision: number): Promise<void> {
  // Without a backup of this hour, the node writes one.
  await operate("ssh root@10.0.0.1 'rm -f /var/lib/raftkv-backups/*.backup'");
  // The status names only the cluster's newest backup, and other hosts write their own.
  await until("a new backup on the first host", async () => {
    const files = await operate("ssh root@10.0.0.1 'ls /var/lib/raftkv-backups'");
    return Number(/Z-(\d+)-[\w-]+\.backup$/m.exec(files)?.[1]) >= revision;
  });
}

/** All hosts lose their data. They found no empty store, and the setting brings the old one back. */
export async function allVolumes(cluster: ManualCluster): Promise<void> {
  const storeId = await leadFromFirstHost(cluster);
  let backedUp = 0;
  const load = await cluster.underLoad(async () => {
    await using kv = cluster.root();
    await kv.auth.createToken("leaked", { roles: [] });
    await kv.auth.revokeToken("leaked");
    backedUp = (await kv.revisionAt({})).revision;
    await untilBackedUp(cluster);
    await Promise.all([1, 2, 3].map((host) => cluster.loseVolume(host)));
  });
  await operate("for n in 1 2 3; do ssh root@10.0.0.$n systemctl start raftkv; done");
  await until("a refusal", () => HOSTS.some((host) => logOf(host).includes("has backups of")));

  // The third host has the settings of one that joined, and the second a volume of its own.
  await operate(`ssh root@10.0.0.3 "sed -i -e /^RAFTKV_ID=/d \\
      -e 's|^RAFTKV_CLUSTER=.*|RAFTKV_JOIN=https://10.0.0.1:8001|' /etc/raftkv.env"
    ssh root@10.0.0.2 mount --bind /var/lib/raftkv /var/lib/raftkv`);
  await restore(cluster, storeId);
  await cluster.assertKept(load, backedUp);
  assertNotMatch(await operate("raftkv token list"), /leaked/);
  await removeEarlierStore(cluster, storeId);
}

/** After a drill, the operator restores a moment of the running store, and then takes that back. */
export async function wrongMoment(cluster: ManualCluster): Promise<void> {
  const storeId = await leadFromFirstHost(cluster);
  const valueNow = () => operate("raftkv get moment --raw");
  await operate("raftkv put moment before");
  await untilBackedUp(cluster);
  const moment = new Date().toISOString();
  await operate("raftkv put moment after");
  await untilBackedUp(cluster);

  await operate(
    "mkdir drill; ssh root@10.0.0.1 tar -C /var/lib -cf - raftkv-backups | tar -C drill -xf -",
  );
  const edit = (lines: string) =>
    `store=${storeId}\n${lines.replaceAll("s3://bucket/prefix", "drill/raftkv-backups")}`;
  await cluster.follow("docs/backup.md", "--data copy", edit);

  await forEachHost("rm -f /var/lib/raftkv/*.before-*");
  await restore(cluster, `${storeId}@${moment}`);
  assertEquals(await valueNow(), "before");
  const restoredId = await leadFromFirstHost(cluster);

  await forEachHost("systemctl stop raftkv");
  await forEachHost(`sed -i /^RAFTKV_RESTORE=/d /etc/raftkv.env && cd /var/lib/raftkv &&
    find . -type f ! -name "*.before-*" -delete &&
    for file in *.before-*; do mv $file \${file%.before-*}; done && systemctl start raftkv`);
  await operate("for n in 1 2 3; do ready $n; done");
  assertEquals(await valueNow(), "after");
  await forEachHost(`! ls /var/lib/raftkv-backups | grep ${restoredId} ||
    raftkv snapshot remove /var/lib/raftkv-backups --store ${restoredId} --force --yes`);
}

function forEachHost(command: string): Promise<string> {
  return operate(`for n in 1 2 3; do ssh root@10.0.0.$n '${command}'; done`);
}

async function restore(cluster: ManualCluster, value: string): Promise<void> {
  await cluster.follow(
    "docs/backup.md",
    ">> /etc/raftkv.env",
    (lines) => `store=${value}\n${lines}`,
  );
  await cluster.settled();
}

/** Makes the log go to the directory of the first host, and returns the id of the store. */
async function leadFromFirstHost(cluster: ManualCluster): Promise<string> {
  await using kv = cluster.root();
  const { nodes, leaderId } = await kv.status();
  const { id } = nodes.find(({ url }) => url.includes(HOSTS[0]))!;
  if (id !== leaderId) await operate(`raftkv move-leader ${id}`);
  return await until("the id of the store", async () => (await kv.status()).storeId);
}

/** Waits until the first host, which leads, reports that its directory has all writes from before this call. */
async function untilBackedUp(cluster: ManualCluster): Promise<void> {
  await using kv = cluster.root({ endpoints: [`https://${HOSTS[0]}:8001`], discover: false });
  const startMs = performance.now();
  await until("the log to follow", async () => {
    const waitedMs = performance.now() - startMs;
    // Only a node's report on itself is current. Those of the others may be from before the writes.
    const { nodes, nodeId } = await kv.status();
    return (nodes.find(({ id }) => id === nodeId)?.host?.backups?.behindMs ?? Infinity) < waitedMs;
  });
}

/** The first host reports the backups of the lost store until the operator removes them. */
async function removeEarlierStore(cluster: ManualCluster, storeId: string): Promise<void> {
  await using kv = cluster.root();
  const directory = async () =>
    (await kv.status()).nodes.find(({ url }) => url.includes(HOSTS[0]))?.host?.backups;
  const kindOfOld = async () =>
    (await directory())?.others.find(({ store }) => store === storeId)?.kind;
  await until("a backup of the restored store", async () => ((await directory())?.count ?? 0) > 0);
  assertEquals(await until("the earlier store", kindOfOld), "other");
  await cluster.follow(
    "docs/backup.md",
    "snapshot remove",
    (lines) => `store=${storeId}\n${lines}`,
  );
  await until("the first host to notice", async () => await kindOfOld() === undefined);
}
