// The stores that begin with a backup file.

import { assertEquals, assertMatch, assertNotEquals, assertRejects } from "@std/assert";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { heavy } from "../../../support/heavy.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";

/** A backup of a store with one key. */
async function siteWithBackup() {
  const site = new InProcessCluster({ security: "none" });
  const file = site.path("backup");
  await withNode(async ({ kv, command }) => {
    await kv.put("k", 1);
    await command(`snapshot save ${file}`);
  });
  const restore = (name: string, { id = "n1", cluster = `n1=${site.url(name)}` } = {}) =>
    raftkv([
      ...["snapshot", "restore", file, "--cluster-name", name.split("/")[0]!],
      ...["--data", site.path(name), "--id", id, "--cluster", cluster],
    ]);
  return { site, file, restore, [Symbol.asyncDispose]: () => site[Symbol.asyncDispose]() };
}

for (const size of [1, 2]) {
  Deno.test(
    `two restores of one backup give different lease ids in a cluster of ${size}`,
    heavy,
    async () => {
      await using scene = await siteWithBackup();
      const { site, restore } = scene;
      const ids = ["n1", "n2"].slice(0, size);
      const firstLeaseOf = async (name: string) => {
        for (const id of ids) await restore(`${name}/${id}`, { id, cluster: site.list(ids) });
        const nodes = await Promise.all(
          ids.map((id) => site.startAt(id, { data: site.path(`${name}/${id}`) })),
        );
        const lease = await site.connect(nodes[0]!).lease({ ttl: 600 });
        await lease.revoke();
        await site.stop(...ids);
        return lease.id;
      };
      assertNotEquals(await firstLeaseOf("one"), await firstLeaseOf("two"));
    },
  );
}

Deno.test("snapshot restore prints only the revision of the backup, and its lone store refuses --join", async () => {
  await using scene = await siteWithBackup();
  const { site, restore } = scene;
  assertEquals((await restore("new")).stdout.match(/revision \d+/g), ["revision 2"]);
  const start = () => site.startAt("new", { join: site.url("other") });
  await assertRejects(start, Error, "has no other member");
});

Deno.test("raftkv cluster gives a secret to directories from snapshot restore, unless they have run without", async () => {
  await using scene = await siteWithBackup();
  const { site, restore } = scene;
  await restore("data/n1", { cluster: site.list(["n1"]) });
  const secretOfFirstNode = async () => {
    let secretFile;
    await raftkv(["cluster", "--data", site.path("data"), "--nodes", "1"], {
      spawnNode(node) {
        ({ secretFile = null } = node);
        throw new Error("This test starts no process");
      },
    });
    return secretFile;
  };
  assertEquals(await secretOfFirstNode(), site.path("data/secret"));
  await (await site.startAt("n1", { data: site.path("data/n1") })).close();
  assertEquals(await secretOfFirstNode(), null);
});

Deno.test("serve --restore exits 5 for a damaged backup", async () => {
  await using scene = await siteWithBackup();
  const { site, file } = scene;
  Deno.truncateSync(file, Deno.statSync(file).size - 1);
  const node = ["--data", site.path("n1"), "--listen", site.address("n1")];
  const { code, stderr } = await raftkv(["serve", ...node, "--restore", file]);
  assertEquals(code, 5);
  assertMatch(stderr, /Cannot read backup/);
});

Deno.test("a bucket in the place of a local path is refused", async () => {
  const lines = [
    "snapshot save s3://b/monday.backup",
    "snapshot restore f --data s3://b/p --id n1 --cluster n1=http://127.0.0.1:1",
    "pull shop/ s3://b/p",
    "certs S3://b/p",
    "export --deno-kv s3://b/p",
    "serve --backup-dir s3://b/p",
  ];
  for (const line of lines) {
    const { code, stderr } = await raftkv(line.split(" "));
    assertEquals(code, 2, line);
    assertMatch(stderr, /Cannot use a bucket as (FILE|FOLDER|DIR|--[a-z-]+): /);
  }
  await withNode(async ({ command }) => assertEquals((await command("put s3://k s3://v")).code, 0));
});
