// The commands for a directory with the backups of several stores, and for a node without a majority.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { sep } from "node:path";
import { findingsOf } from "@raftkv/core/api/findings";
import { listScheduled } from "@raftkv/server/backup-files";
import { IDS, InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";
import { until } from "../../../support/harness/until.ts";
import { foundStore, withTls } from "../../../server/membership/volumes.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";
import { filesBelow } from "./backed_up_store.ts";
import { heavy } from "../../../support/heavy.ts";

const [A, B] = ["a".repeat(16), "b".repeat(16)];

/** Returns the name of a backup that was taken on a day of one month. */
function nameOf(day: number, rest: string): string {
  return `raftkv-2000010${day}T000000Z-${rest}.backup`;
}

/** A directory with a backup of each day. */
function folderWith(...backups: readonly string[]): TemporaryDirectory {
  const folder = new TemporaryDirectory();
  backups.forEach((rest, at) => folder.write(nameOf(at + 1, rest), ""));
  return folder;
}

const LAST_LINES: readonly (readonly [string, readonly string[], number])[] = [
  ["backups from before and after an upgrade that added the store id", ["9-c1", `9-c1-${A}`], 1],
  ["backups from before and after a restore", [`9-c1-${A}`, `1000000009-c2-${B}`], 1],
  ["a store that was empty, and its successor", [`1-c1-${A}`, `5-c1-${B}`], 1],
];

for (const [name, backups, last] of LAST_LINES) {
  Deno.test(`snapshot list puts the backup with the highest revision last, given ${name}`, async () => {
    using folder = folderWith(...backups);
    const { stdout, stderr } = await raftkv(["snapshot", "list", folder.path]);
    assertEquals(stdout.trimEnd().split(sep).at(-1), nameOf(last + 1, backups[last]!));
    assertMatch(
      stderr,
      /of 2 stores.* --store\n.*: \d backups? from 2000-.*\n.* the last of revision \d+\n$/,
    );
  });
}

Deno.test("snapshot list --store shows one store's backups, and names the known stores for an unknown id", async () => {
  using folder = folderWith("3-c1", `9-c1-${A}`);
  const list = (store: string) =>
    raftkv(["snapshot", "list", folder.path, "--store", store, "--json"]);
  assertEquals(JSON.parse((await list("unknown-c1")).stdout).length, 1);
  const { code, stdout, stderr } = await list(B);
  assertEquals(code, 4);
  assertStringIncludes(stdout + stderr, `unknown-c1, ${A}`);
});

Deno.test("snapshot remove deletes a store's backups only if confirmed, and needs --force unless a later backup remains", async () => {
  using folder = folderWith(`8-c1-${A}`, `9-c1-${A}`, `2-c1-${B}`);
  const remove = async (...args: string[]) => {
    const { code } = await raftkv(["snapshot", "remove", folder.path, ...args]);
    return [code, (await listScheduled(folder.path)).map(({ revision }) => revision)];
  };
  assertEquals(await remove("--yes"), [2, [2, 8, 9]]);
  assertEquals(await remove("--store", A), [2, [2, 8, 9]]);
  assertEquals(await remove("--store", B, "--yes"), [1, [2, 8, 9]]);
  assertEquals(await remove("--store", A, "--yes"), [0, [2]]);
  assertEquals(await remove("--store", B, "--yes", "--force"), [0, []]);
});

Deno.test("rollback --from prefers backups of the current store, and falls back to those of the previous store", () =>
  withNode(async ({ kv, command }) => {
    using folder = new TemporaryDirectory();
    const { clusterId, storeId } = await until("the id", async () => {
      const status = await kv.status();
      return status.storeId !== undefined && status;
    });
    const save = async (day: number, rest: string) => {
      await kv.put("k", day);
      await command(`snapshot save ${folder.path}/${nameOf(day, `${rest}`)}`);
    };
    const rolledBack = async () => {
      await kv.delete("k");
      const { code, stderr } = await command(`rollback --all --from ${folder.path} --yes`);
      return code === 0 ? (await kv.get("k"))?.value : stderr;
    };
    await save(1, `900-${clusterId}-${A}`);
    assertEquals(await rolledBack(), 1);
    await save(2, `800-${clusterId}-${B}`);
    assertMatch(`${await rolledBack()}`, /Cannot choose a backup .* stores a+, b+; name a file/);
    await save(3, `5-${clusterId}-${storeId}`);
    assertEquals(await rolledBack(), 3);
    const line = `rollback --all --from ${folder.path} --dry-run`;
    assertMatch(
      (await command(line)).stderr,
      /passed over .* --store\n {2}b+: 1 backup.*\n {2}a+: /,
    );
    assertEquals(JSON.parse((await command(`${line} --json`)).stdout).otherStores, [B, A]);
    assertEquals((await command(`${line} --store ${A}`)).stderr.includes("passed over"), false);
  }));

Deno.test("health's advice after a restore removes the old store's backups and log, and clears the warning", async () => {
  await using site = new InProcessCluster();
  const flags = { "backup-dir": site.path("backups"), "backup-interval-ms": "1000" };
  const start = async (data: string, more = {}) => {
    const node = await site.start({ ...flags, ...more, data: site.path(data) });
    const kv = site.connect(node);
    const findings = async () => {
      const status = await until("a backup of this store", async () => {
        const status = await kv.status();
        return (status.nodes[0]?.host?.backups?.count ?? 0) > 0 && status;
      });
      // With this interval, a slow machine may also find the newest backup overdue.
      return findingsOf(status).filter(({ kind, problem }) =>
        kind === "backup" && !problem.startsWith("The newest backup is")
      );
    };
    return { node, kv, findings };
  };
  const lost = await start("lost");
  await lost.findings();
  const { storeId } = await lost.kv.status();
  await lost.kv.put("key", "precious");
  await lost.node.close();

  const restored = await start("restored", { restore: storeId });
  assertEquals((await restored.kv.get("key"))?.value, "precious");
  // The leader's first backup may come before its schedule has judged the other files.
  const [warning, ...more] = await until("a finding", async () => {
    const findings = await restored.findings();
    return findings.length > 0 && findings;
  });
  assertEquals([warning?.level, more], ["warning", []]);
  const remove = /raftkv (snapshot remove .*) on n1/.exec(warning!.remedy)![1]!.split(" ");
  assertEquals((await raftkv([...remove, "--yes"])).code, 0);
  assertEquals(filesBelow(site.path("backups")).filter((name) => name.includes(storeId!)), []);
  await until("no finding", async () => (await restored.findings()).length === 0);
});

Deno.test(
  "snapshot save --stale gets a backup marked as stale from a node without a quorum, given a valid token",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "key", IDS);
    await site.stop("n2", "n3");
    const file = site.path("last.backup");
    const save = (token: string, ...flags: string[]) =>
      raftkv(["snapshot", "save", file, "--node", site.url("n1"), ...flags], {
        env: { RAFTKV_CACERT: site.path("ca.crt"), RAFTKV_TOKEN: token },
      });
    const [fresh, denied] = await Promise.all([
      save(site.root, "--timeout", "300ms"),
      save("wrong", "--stale", "--timeout", "300ms"),
    ]);
    assertEquals([fresh.code, denied.code], [1, 1]);
    assertStringIncludes(fresh.stderr, "--stale saves what one node has");
    assertStringIncludes((await save(site.root, "--stale")).stdout, "possibly stale");
    const inspected = JSON.parse((await raftkv(["snapshot", "inspect", file, "--json"])).stdout);
    assertEquals([inspected.stale, inspected.keys], [true, 1]);
    const member = ["--id", "n1", "--cluster", `n1=${site.url("n1")}`];
    const restored = await raftkv([
      "snapshot",
      "restore",
      file,
      "--data",
      site.path("new"),
      ...member,
    ]);
    assertStringIncludes(restored.stderr, "the backup is possibly stale");
  },
);
