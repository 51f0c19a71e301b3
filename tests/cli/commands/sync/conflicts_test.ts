// A sync beside other writers, who act while a person reads its plan.

import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { type Kv, put } from "@raftkv/client";
import { withNode } from "../../in_process_node.ts";
import { answering, contentsOf, folderOf, manyFiles } from "./sources.ts";

const WRITES: Readonly<Record<string, (kv: Kv) => Promise<unknown>>> = {
  "changes a key that was equal": (kv) => kv.put("shop/k0", "theirs"),
  "deletes a key that was equal": (kv) => kv.delete("shop/k0"),
  "adds a key that --delete would delete": (kv) => kv.put("shop/new", "theirs"),
};

for (const [what, write] of Object.entries(WRITES)) {
  Deno.test(`a sync fails if somebody ${what}, and advises no rollback`, () =>
    withNode(async ({ kv, command }) => {
      for (const [count, says] of [[3, /Nothing was changed/], [200, /199 of 199/]] as const) {
        using folder = folderOf(manyFiles(count));
        await kv.deleteRange({ prefix: "shop/" });
        await kv.put("shop/k0", "v");
        const person = answering("yes", () => write(kv));
        const { code, stderr } = await command(`sync ${folder.path} shop/ --delete`, person);
        assertEquals([code, await kv.get("shop/k1") === null], [1, count === 3]);
        assertMatch(stderr, says);
        assertNotMatch(stderr, /roll ?back/);
      }
    }));
}

Deno.test("a prefix that is too large to compare is still guarded", () =>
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

Deno.test("writes to keys that a sync leaves alone are no conflict, and are named", () =>
  withNode(async ({ kv, command }) => {
    for (const count of [3, 200]) {
      using folder = folderOf({ ...manyFiles(count), ".env": "" });
      const line = `sync ${folder.path} p${count}/`;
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

Deno.test("two jobs of one commit both succeed, and the later offers no undo", () =>
  withNode(async ({ kv, command }) => {
    for (const count of [3, 200]) {
      using folder = folderOf(manyFiles(count));
      await kv.put(`p${count}/old`, 1);
      const line = `sync ${folder.path} p${count}/ --delete`;
      const { code, stdout, stderr } = await command(
        line,
        answering("yes", () => command(`${line} --yes`)),
      );
      assertEquals([code, stderr.includes("rollback")], [0, false], stderr);
      assertMatch(stdout, /changed 0 keys/);
    }
  }));

Deno.test("a large sync deletes only after every put has succeeded", () =>
  withNode(async ({ kv, command }) => {
    using folder = folderOf(manyFiles(200));
    const line = `sync ${folder.path} shop/ --delete`;
    const { revision } = await kv.put("shop/a", "old");
    const failed = await command(line, answering("yes", () => kv.put("shop/k7", "theirs")));
    assertEquals([failed.code, (await contentsOf(kv))["shop/a"]], [1, '"old"']);

    await command(`rollback shop/ --to ${revision} --yes`);
    const last = JSON.parse((await command(`${line} --yes --json`)).stdout).revision;
    const countAt = (revision: number) => kv.count({ prefix: "shop/", revision });
    assertEquals([await countAt(last - 1), await countAt(last)], [201, 200]);
  }));
