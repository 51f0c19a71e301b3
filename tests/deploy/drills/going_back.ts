// The drills of docs/backup.md: a deletion by mistake, and the loss of everything.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { put } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import { operate } from "../hosts.ts";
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

/** All hosts lose their data and start an empty store. A scheduled backup brings the old one back. */
export async function allVolumes(cluster: ManualCluster): Promise<void> {
  let revokedAfter = 0;
  const { storeId } = JSON.parse(await operate("raftkv status --json"));
  const load = await cluster.underLoad(async () => {
    await using kv = cluster.root();
    await kv.auth.createToken("leaked", { roles: [] });
    const { revision } = await kv.revisionAt({});
    await backUpFirstHost(revision);
    revokedAfter = (await kv.revisionAt({})).revision;
    await kv.auth.revokeToken("leaked");
    await Promise.all([1, 2, 3].map((host) => cluster.loseVolume(host)));
  });
  await operate(`for n in 1 2 3; do ssh root@10.0.0.$n systemctl start raftkv; done
    until raftkv status | grep 'last backup'; do sleep 1; done
    until raftkv health | grep 'began empty'; do sleep 1; done
    if raftkv health --fail-on critical; then exit 1; fi`);

  const fetchBackup = (edit: (lines: string) => string) =>
    cluster.follow("docs/backup.md", "> latest.backup", edit);
  const refusal = await fetchBackup((lines) => `if {\n${lines}\n} 2>&1; then exit 1; fi`);
  assertStringIncludes(refusal, `${storeId}: `);
  await fetchBackup((lines) => lines.replace("--latest", `--latest --store ${storeId}`));
  // The third host has the settings of one that joined, and the second a volume of its own.
  await operate(`ssh root@10.0.0.3 "sed -i -e /^RAFTKV_ID=/d \\
      -e 's|^RAFTKV_CLUSTER=.*|RAFTKV_JOIN=https://10.0.0.1:8001|' /etc/raftkv.env"
    ssh root@10.0.0.2 mount --bind /var/lib/raftkv /var/lib/raftkv`);
  await restoreFailsOnSecondHost(cluster);
  const output = await cluster.follow("docs/backup.md", "< latest.backup");
  const [, last] = /the last revision kept is (\d+), .*later writes may be gone/.exec(output) ?? [];
  assert(last !== undefined, output);
  assertStringIncludes(output, "tokens revoked since are valid again");
  await cluster.settled();
  await cluster.assertKept(load, Number(last));
  // The next hour may have begun, with a backup after the revocation.
  if (Number(last) <= revokedAfter) {
    assertStringIncludes(await operate("raftkv token list"), "leaked");
  }
  await removeEarlierStores(cluster);
}

/** The second host gets a truncated backup, in a shell that goes on after errors. No node starts. */
async function restoreFailsOnSecondHost(cluster: ManualCluster): Promise<void> {
  const output = await cluster.follow("docs/backup.md", "< latest.backup", (lines) =>
    `(set +e
    ssh() {
      case "$*" in
        root@10.0.0.2*"snapshot restore"*) head -c 100 | command ssh "$@" ;;
        *) command ssh "$@" ;;
      esac
    }
    ${lines}
    echo "exit code $?")`);
  assertEquals(output.match(/as node n\d|exit code \d+/g), ["as node n1", "exit code 5"], output);
  await operate("for n in 1 2 3; do ssh root@10.0.0.$n flock --nonblock /var/log/lock true; done");
}

/** The backups of the lost store and of the empty one go, on each host, once the new store has its own. */
async function removeEarlierStores(cluster: ManualCluster): Promise<void> {
  await using kv = cluster.root();
  const directories = async () => (await kv.status()).nodes.map(({ host }) => host?.backups);
  const [first] = await until("a backup of the restored store on the first host", async () => {
    const all = await directories();
    return (all[0]?.count ?? 0) > 0 && all;
  });
  assertEquals(first!.others.map(({ kind }) => kind), ["other", "other"]);
  for (const { store } of first!.others) {
    // The other hosts write their first backup minutes later.
    const edit = (lines: string) => `store=${store}\n${lines.replace("1 2 3", "1")}`;
    await cluster.follow("docs/backup.md", "snapshot remove", edit);
  }
  await until(
    "the first host to notice",
    async () => (await directories())[0]?.others.length === 0,
  );
}
