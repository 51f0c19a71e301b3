// The choice of a file in a directory with damaged backups, or with those of several stores.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "node:path";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { withNode } from "../../in_process_node.ts";

const OTHER = "a".repeat(16);

type Node = Parameters<Parameters<typeof withNode>[0]>[0];

/** Sets the key `k` to a day, and saves a backup under that day's name. Returns its path. */
async function save(
  { kv, command }: Node,
  { folder, day, store }: { folder: TemporaryDirectory; day: number; store?: string },
): Promise<string> {
  const storeId = store ?? await until("the id", async () => (await kv.status()).storeId);
  const { clusterId } = await kv.status();
  const { revision } = await kv.put("k", day);
  await command(`compact ${revision}`);
  const name = `raftkv-2000010${day}T000000Z-${revision}-${clusterId}-${storeId}.backup`;
  const path = join(folder.path, name);
  await command(`snapshot save ${path}`);
  return path;
}

Deno.test("snapshot list --latest and rollback skip and report damaged backups, and exit 5 if all are damaged", () =>
  withNode(async (node) => {
    using folder = new TemporaryDirectory();
    const paths: string[] = [];
    for (const day of [1, 2, 3, 4]) paths.push(await save(node, { folder, day }));
    Deno.truncateSync(paths[3]!, Deno.statSync(paths[3]!).size - 1);
    Deno.truncateSync(paths[2]!);
    const list = `snapshot list ${folder.path} --latest`;
    const rollback = `rollback --all --from ${folder.path} --yes`;
    for (const line of [list, rollback]) {
      const { code, stderr } = await node.command(line);
      assertEquals(code, 0);
      assertMatch(stderr, /skipped.*20000104T.*\n.*skipped.*20000103T/);
      const { damaged } = JSON.parse((await node.command(`${line} --json`)).stdout);
      assertEquals(damaged, [paths[3], paths[2]]);
    }
    assertEquals((await node.command(list)).stdout, `${paths[1]}\n`);
    assertEquals((await node.kv.get("k"))?.value, 2);

    for (const path of paths) Deno.truncateSync(path);
    for (const line of [list, rollback]) assertEquals((await node.command(line)).code, 5);
  }));

Deno.test("snapshot list --latest and rollback use a newer backup of a different store only with --store", () =>
  withNode(async (node) => {
    using folder = new TemporaryDirectory();
    const other = await save(node, { folder, day: 3, store: OTHER });
    const revision = /Z-(\d+)-/.exec(other)![1];
    await save(node, { folder, day: 2 });
    const list = `snapshot list ${folder.path} --latest`;
    const rollback = `rollback --all --from ${folder.path} --to ${revision} --yes`;
    for (const line of [list, rollback]) {
      const { code, stdout, stderr } = await node.command(line);
      assertEquals([code, stdout], [1, ""]);
      assertStringIncludes(stderr, `\n  ${OTHER}: 1 backup from 2000-01-03`);
    }
    for (const source of [`--from ${other}`, "--to now"]) {
      assertEquals((await node.command(`rollback --all ${source} --store ${OTHER} --yes`)).code, 2);
    }
    assertEquals((await node.kv.get("k"))?.value, 2);

    assertEquals((await node.command(`${list} --store ${OTHER}`)).stdout, `${other}\n`);
    await node.command(`${rollback} --store ${OTHER}`);
    assertEquals((await node.kv.get("k"))?.value, 3);
  }));

Deno.test("rollback --from can use a backup of the store that preceded the current store", () =>
  withNode(async (node) => {
    using folder = new TemporaryDirectory();
    const earlier = await save(node, { folder, day: 1, store: OTHER });
    const revision = /Z-(\d+)-/.exec(earlier)![1];
    await save(node, { folder, day: 2 });
    await node.command(`rollback --all --from ${folder.path} --to ${revision} --yes`);
    assertEquals((await node.kv.get("k"))?.value, 1);
  }));
