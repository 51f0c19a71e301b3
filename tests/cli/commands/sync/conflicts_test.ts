// A sync beside other writers, who act while a person reads its plan.

import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { type Client, type Kv, put, rawJson } from "@raftkv/client";
import { planSync } from "../../../../cli/commands/sync/plan.ts";
import { undoRevertsOthersWarning } from "../../../../cli/commands/sync/undo.ts";
import { FakeSink } from "../../fake_surroundings.ts";
import { withNode } from "../../in_process_node.ts";
import { answering, contentsOf, folderOf, manyFiles } from "./sources.ts";
import { heavy } from "../../../support/heavy.ts";

const WRITES: Readonly<Record<string, (kv: Kv) => Promise<unknown>>> = {
  "changes a key that already matched the source": (kv) => kv.put("shop/k0", "theirs"),
  "deletes a key that already matched the source": (kv) => kv.delete("shop/k0"),
  "adds a key that --delete would delete": (kv) => kv.put("shop/new", "theirs"),
};

for (const [what, write] of Object.entries(WRITES)) {
  Deno.test(`sync fails without suggesting a rollback if another client ${what}`, () =>
    withNode(async ({ kv, command }) => {
      for (const [count, says] of [[3, /Nothing was changed/], [200, /199 of 199/]] as const) {
        using folder = folderOf(manyFiles(count));
        await kv.deleteRange({ prefix: "shop/" });
        await kv.put("shop/k0", "v");
        const person = answering("yes", () => write(kv));
        const { code, stderr } = await command(
          `sync ${folder.path} shop/ --delete --allow-non-atomic`,
          person,
        );
        assertEquals([code, await kv.get("shop/k1") === null], [1, count === 3]);
        assertMatch(stderr, says);
        assertNotMatch(stderr, /roll ?back/);
      }
    }));
}

Deno.test("sync detects a concurrent change even if the prefix is too large to compare in one transaction", () =>
  withNode(async ({ kv, command }) => {
    for (let at = 0; at < 17; at++) {
      const keys = Array.from({ length: 128 }, (_, n) => `shop/extra/${at}/${n}`);
      await kv.txn().then(...keys.map((key) => put(key, 0))).commit();
    }
    await kv.put("shop/k0", "v");
    using folder = folderOf(manyFiles(2));
    const line = `sync ${folder.path} shop/`;
    const failed = await command(line, answering("yes", () => kv.put("shop/k0", "theirs")));
    assertEquals([failed.code, await kv.get("shop/k1")], [1, null]);
    assertEquals([(await command(line)).code, (await kv.get("shop/k0"))?.value], [0, "v"]);
  }));

Deno.test("concurrent writes to keys that sync does not manage cause no conflict, and are reported", () =>
  withNode(async ({ kv, command }) => {
    for (const count of [3, 200]) {
      using folder = folderOf({ ...manyFiles(count), ".env": "" });
      const line = `sync ${folder.path} p${count}/ --allow-non-atomic`;
      const person = answering("yes", async () => {
        await kv.put(`p${count}/.env`, "theirs");
        await kv.put(`p${count}/alive`, "theirs", { ttl: 600 });
      });
      const { code, stdout } = await command(`${line} --delete`, person);
      assertEquals([code, stdout.match(/^skip \S+/gm)?.length], [0, 2], stdout);

      await kv.delete(`p${count}/k0`);
      const added = await command(line, answering("yes", () => kv.put(`p${count}/new`, 1)));
      assertEquals(added.code, 0);
      assertMatch(added.stderr, /lacks 1 key.*\/new\n/);
    }
  }));

Deno.test(
  "two concurrent syncs of the same source both succeed, and the later one prints no undo command",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      for (const count of [3, 200]) {
        using folder = folderOf(manyFiles(count));
        await kv.put(`p${count}/old`, 1);
        const line = `sync ${folder.path} p${count}/ --delete --allow-non-atomic`;
        const { code, stdout, stderr } = await command(
          line,
          answering("yes", () => command(`${line} --yes`)),
        );
        assertEquals([code, stderr.includes("rollback")], [0, false], stderr);
        assertMatch(stdout, /changed 0 keys/);
      }
    }),
);

Deno.test("a large sync deletes only after every put has succeeded", () =>
  withNode(async ({ kv, command }) => {
    using folder = folderOf(manyFiles(200));
    const line = `sync ${folder.path} shop/ --delete --allow-non-atomic`;
    await kv.put("shop/a", "old");
    for (const lifetime of [{}, { ttl: 600 }]) {
      const person = answering("yes", () => kv.put("shop/k7", "theirs", lifetime));
      const failed = await command(line, person);
      assertEquals([failed.code, (await contentsOf(kv))["shop/a"]], [1, '"old"']);
      await kv.deleteRange({ prefix: "shop/k" });
    }

    const last = JSON.parse((await command(`${line} --yes --json`)).stdout).revision;
    const countAt = (revision: number) => kv.count({ prefix: "shop/", revision });
    assertEquals([await countAt(last - 1), await countAt(last)], [201, 200]);
  }));

Deno.test("a large sync stops sending batches soon after a conflict", () =>
  withNode(async ({ kv, command }) => {
    const files = { "all.json": JSON.stringify(manyFiles(1_500)) };
    const person = answering("yes", () => kv.put("shop/k0", "theirs"));
    const { stderr } = await command("sync all.json shop/ --allow-non-atomic", {
      ...person,
      files,
    });
    assertMatch(stderr, /1023 of 1500/);
  }));

Deno.test("undoRevertsOthersWarning lists keys that other clients wrote between the transactions of a large sync", () =>
  withNode(async ({ kv }) => {
    const entries = Object.keys(manyFiles(200)).sort().map((key) => ({ key, raw: rawJson("1") }));
    const source = { prefix: "", entries, emptyFolders: [], warnings: [], leavesOut: () => false };
    const context = { client: kv as Client, stderr: new FakeSink() };
    const plan = await planSync({ source, mayDelete: false }, context);
    await kv.put("theirs", 1);
    const { revision: until } = await context.client.applyRollback({
      ...plan,
      until: 1,
      skipped: [],
    });
    const last = await planSync(plan, context);
    const warningSince = (to: number) =>
      undoRevertsOthersWarning(context.client, {
        plan,
        synced: { written: 200, to, until, hasOtherWriter: false, last },
      });
    assertMatch(await warningSince(plan.revision) ?? "", /others wrote meanwhile: theirs$/);
    assertEquals(await warningSince(plan.revision + 1), null);
  }));
