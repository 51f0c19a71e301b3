// A pull that keeps running.

import { assertEquals } from "@std/assert";
import type { HealthAnswer } from "@raftkv/client";
import { StoreReplacementDetector } from "../../../../cli/commands/pull/deletion_guards.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { until } from "../../../support/harness/until.ts";
import { heavy } from "../../../support/heavy.ts";
import { raftkv } from "../../fake_surroundings.ts";
import { withNode, withToken } from "../../in_process_node.ts";
import { startCommand } from "../../started_command.ts";
import { folderOf } from "../sync/sources.ts";
import { filesIn, putAll, Reloads } from "./folders.ts";

Deno.test("pull --watch keeps its files during an outage, and reloads only after writing a complete revision", async () => {
  await using site = new InProcessCluster();
  const env = { RAFTKV_ENDPOINTS: site.url("n1") };
  using folder = folderOf({ a: "0", b: "0" });
  const line = `pull p/ ${folder.path} --delete`;
  const once = await raftkv(`${line} --timeout 50ms`.split(" "), { env });
  assertEquals(once.code, 1);

  const { runProgram, seen } = new Reloads(folder.path);
  await using pull = startCommand(`${line} --watch --settle 1ms -- reload`, {
    env,
    runProgram,
  });
  const { stderr } = pull.surroundings;
  await until("the cause of the wait", () => stderr.text.includes("no node is running"));
  const kv = site.connect(await site.startAt("n1"));
  await until("the refusal to delete", () => stderr.text.includes("p/ has no keys"));
  assertEquals(filesIn(folder.path), { a: "0", b: "0" });
  await putAll(kv, { a: "1", b: "1", ".bad": "1" });
  await until("the first reload", () => seen.length > 0);
  await site.stop("n1");
  await putAll(site.connect(await site.startAt("n1")), { a: "2", b: "2" });
  await until("the second reload", () => Object.keys(filesIn(folder.path)).length === 2 && seen[1]);
  pull.surroundings.stop("interrupt");
  assertEquals([await pull.code, seen], [0, [{ a: "1", b: "1" }, { a: "2", b: "2" }]]);
  assertEquals(stderr.text.match(/p\/\.bad/g)?.length, 1);
});

Deno.test("pull --watch retries a failed reload command without waiting for a change", () =>
  withNode(async ({ env, kv }) => {
    using folder = folderOf({});
    await putAll(kv, { a: "1" });
    let runs = 0;
    const runProgram = () => Promise.resolve(++runs === 1 ? 1 : 0);
    await using _ = startCommand(`pull p/ ${folder.path} --watch -- reload`, { env, runProgram });
    await until("a success", () => runs > 1 && Object.keys(filesIn(folder.path)).length === 1);
  }));

Deno.test("pull --watch exits 1 at startup if the token may not read the prefix", () =>
  withToken({ read: ["own/"], write: [] }, async ({ command }) => {
    using folder = folderOf({});
    assertEquals((await command(`pull p/ ${folder.path} --watch`)).code, 1);
  }));

Deno.test(
  "pull --watch --delete deletes nothing after the store is replaced by a fresh store with a higher revision",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const env = { RAFTKV_ENDPOINTS: site.url("n1") };
    using folder = folderOf({});
    const data = site.path("new-volume");
    const early = site.connect(await site.startAt("n1", { data }));
    for (const value of ["1", "2", "3"]) await putAll(early, { b: value });
    await site.stop("n1");
    await putAll(site.connect(await site.startAt("n1")), { a: "1" });
    const line = `pull p/ ${folder.path} --watch --delete --settle 1ms --json`;
    await using pull = startCommand(line, { env });
    await until("the first pull", () => filesIn(folder.path).a);
    await site.stop("n1");
    const kv = site.connect(await site.startAt("n1", { data }));
    await until("a key of the new store", () => filesIn(folder.path).b);
    await putAll(kv, { c: "4" });
    await until("another one", () => filesIn(folder.path).c);
    assertEquals(filesIn(folder.path), { a: "1", b: "3", c: "4" });
    assertEquals(pull.surroundings.stderr.text.match(/began empty/g)?.length, 1);
  },
);

Deno.test("StoreReplacementDetector detects a store that restarted empty by its id or a lower revision, but does not flag a restore", async () => {
  const cases: [states: [storeId: string | undefined, revision: number][], breaks: boolean][] = [
    [[["a", 5], ["a", 6]], false],
    [[[undefined, 1], ["a", 2]], false],
    [[["a", 5], ["b", 1e9 + 3]], false],
    [[["a", 1e9 + 9], ["b", 1e9 + 3]], false],
    [[["a", 1e9 + 9], ["b", 2]], true],
    [[[undefined, 5], [undefined, 2]], true],
  ];
  for (const [states, breaks] of cases) {
    const stores = states.map(([storeId]) => ({ clusterId: "c", storeId }) as HealthAnswer);
    const lineage = new StoreReplacementDetector({
      health: () => Promise.resolve(stores.shift()!),
    });
    const { signal } = new AbortController();
    const found = [];
    for (const [, revision] of states) found.push(await lineage.isReplacedAt({ revision }, signal));
    assertEquals(found, [false, breaks], `${states}`);
  }
});
