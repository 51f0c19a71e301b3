// A pull that keeps running.

import { assertEquals } from "@std/assert";
import { until } from "../../../support/harness/until.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode, withToken } from "../../in_process_node.ts";
import { LateNode, startCommand } from "../../late_node.ts";
import { folderOf } from "../sync/sources.ts";
import { filesIn, putAll, Reloads } from "./folders.ts";

Deno.test("a watching pull leaves the files alone in an outage, and reloads whole revisions", async () => {
  await using node = new LateNode();
  using folder = folderOf({ a: "0", b: "0" });
  const line = `pull p/ ${folder.path} --delete`;
  const once = await raftkv(`${line} --timeout 50ms`.split(" "), { env: node.env });
  assertEquals(once.code, 1);

  const { runProgram, seen } = new Reloads(folder.path);
  await using pull = startCommand(`${line} --watch --settle 1ms -- reload`, {
    env: node.env,
    runProgram,
  });
  const { stderr } = pull.surroundings;
  await until("the cause of the wait", () => stderr.text.includes("no node is running"));
  const kv = await node.start();
  await until("the refusal to delete", () => stderr.text.includes("p/ has no keys"));
  assertEquals(filesIn(folder.path), { a: "0", b: "0" });
  await putAll(kv, { a: "1", b: "1", ".bad": "1" });
  await until("the first reload", () => seen.length > 0);
  await node.stop();
  await putAll(await node.start(), { a: "2", b: "2" });
  await until("the second reload", () => Object.keys(filesIn(folder.path)).length === 2 && seen[1]);
  pull.surroundings.stop("interrupt");
  assertEquals([await pull.code, seen], [0, [{ a: "1", b: "1" }, { a: "2", b: "2" }]]);
  assertEquals(stderr.text.match(/p\/\.bad/g)?.length, 1);
});

Deno.test("a watching pull runs a failed command again without a change", () =>
  withNode(async ({ env, kv }) => {
    using folder = folderOf({});
    await putAll(kv, { a: "1" });
    let runs = 0;
    const runProgram = () => Promise.resolve(++runs === 1 ? 1 : 0);
    await using _ = startCommand(`pull p/ ${folder.path} --watch -- reload`, { env, runProgram });
    await until("a success", () => runs > 1 && Object.keys(filesIn(folder.path)).length === 1);
  }));

Deno.test("a watching pull fails at its start if the token may not read the prefix", () =>
  withToken({ read: ["own/"], write: [] }, async ({ command }) => {
    using folder = folderOf({});
    assertEquals((await command(`pull p/ ${folder.path} --watch`)).code, 1);
  }));
