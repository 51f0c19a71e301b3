// The plans that a sync refuses, and what it says of its undo.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { outcomeOf } from "../../../support/harness/in_process_cluster.ts";
import { withNode } from "../../in_process_node.ts";
import { answering, folderOf, manyFiles, revisionOf } from "./sources.ts";
import { heavy } from "../../../support/heavy.ts";

const SMALL_STORE = { "quota-bytes": "4MiB" };

Deno.test("sync rejects a plan with more deletions than --max-delete, even in a dry run", () =>
  withNode(async ({ kv, command }) => {
    for (const key of ["shop/a", "shop/b"]) await kv.put(key, 1);
    await kv.put("shop/leased", 1, { ttl: 600 });
    using folder = folderOf({ c: "" });
    const before = await revisionOf(kv);
    const sync = (flags: string) => command(`sync ${folder.path} shop/ --yes ${flags}`);
    for (const flags of ["1", "0", "1 --dry-run"]) {
      const { code, stderr } = await sync(`--delete --max-delete ${flags}`);
      assertMatch(stderr, /deletes 2 keys, and --max-delete allows [01]/);
      assertEquals(code, 1);
    }
    for (const flags of ["--max-delete 2", "--delete --max-delete many"]) {
      assertEquals((await sync(flags)).code, 2);
    }
    assertEquals(await revisionOf(kv), before);
    assertEquals([(await sync("--delete --max-delete 2")).code, await kv.count()], [0, 2]);
  }));

Deno.test("sync refuses a plan that is not atomic without --allow-non-atomic, even if confirmed", () =>
  withNode(async ({ kv, command }) => {
    using folder = folderOf(manyFiles(129));
    const line = `sync ${folder.path} shop/`;
    const review = await command(`${line} --dry-run`);
    assertEquals([review.code, review.stderr.includes("add --allow-non-atomic")], [0, true]);
    for (
      const { code, stderr } of [
        await command(line),
        await command(`${line} --yes`),
        await command(line, answering("yes", () => Promise.resolve())),
      ]
    ) {
      assertMatch(stderr, /Nothing was changed: .* not atomic; add --allow-non-atomic/);
      assertEquals([code, await kv.count()], [1, 0]);
    }
    assertEquals(JSON.parse((await command(`${line} --json`)).stderr).error.code, "not_atomic");
    assertEquals([(await command(`${line} --allow-non-atomic`)).code, await kv.count()], [0, 129]);
  }));

Deno.test(
  "sync writes nothing if the plan would exceed the store's quota",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      using large = folderOf(manyFiles(11, "x".repeat(400_000)));
      const review = await command(`sync ${large.path} shop/ --dry-run`);
      assertEquals([review.code, review.stderr.includes("beyond its quota")], [0, true]);
      const { code, stderr } = await command(`sync ${large.path} shop/ --json`);
      assertEquals([code, JSON.parse(stderr).error.code, await kv.count()], [1, "storage_full", 0]);

      // In JSON these are twice as large as the quota allows.
      using escaped = folderOf(manyFiles(9, "\n".repeat(400_000)));
      assertEquals(
        [(await command(`sync ${escaped.path} shop/ --allow-non-atomic`)).code, await kv.count()],
        [0, 9],
      );
    }, SMALL_STORE),
);

Deno.test(
  "sync deletes first, and says so, if old and new keys together would exceed the quota",
  heavy,
  () =>
    withNode(async ({ kv, command }) => {
      const value = "x".repeat(400_000);
      for (let at = 0; at < 7; at++) await kv.put(`shop/old${at}`, value);
      using folder = folderOf(manyFiles(7, value));
      const { code, stderr } = await command(
        `sync ${folder.path} shop/ --delete --yes --allow-non-atomic`,
      );
      assertStringIncludes(stderr, "the deletions come first");
      assertEquals([code, await kv.count({ prefix: "shop/k" }), await kv.count()], [0, 7, 7]);
    }, SMALL_STORE),
);

Deno.test("sync correctly reports whether its undo is atomic, and how long the undo stays available", () =>
  withNode(async ({ kv, command }) => {
    for (const [size, isAtomic] of [[90_000, true], [110_000, false]] as const) {
      for (const key of ["shop/k0", "shop/k1"]) await kv.put(key, "x".repeat(size));
      using folder = folderOf(manyFiles(2));
      const { stderr } = await command(`sync ${folder.path} shop/`);
      const terms = `is ${isAtomic ? "atomic" : "not atomic"}, and works for up to 60 min; to undo`;
      assertStringIncludes(stderr, terms);
      const before = await revisionOf(kv);
      const undone = await command(`${/to undo this: raftkv (.*)/.exec(stderr)![1]} --yes`);
      assertEquals(await revisionOf(kv) === before + 1, isAtomic);
      assertEquals(undone.stderr.includes("so it is not atomic"), !isAtomic);
      const { undoAtomic, undoMsMax } = JSON.parse(
        (await command("del --prefix shop/ --json")).stdout,
      );
      assertEquals([undoAtomic, undoMsMax], [isAtomic, 3_600_000]);
    }
  }));

Deno.test("sync deletes no keys if the store would still be too full for its puts", () =>
  withNode(async ({ kv, command }) => {
    await kv.put("shop/old", "x".repeat(100_000));
    const value = "x".repeat(1_040_000);
    for (let at = 0; await outcomeOf(kv.put(`other/${at}`, value)) === "ok";) at++;
    using folder = folderOf(manyFiles(200));
    const { code } = await command(
      `sync ${folder.path} shop/ --delete --yes --allow-non-atomic --timeout 1s`,
    );
    assertEquals([code > 0, await kv.count({ prefix: "shop/" })], [true, 1]);
  }, SMALL_STORE));
