// The largest things that a node hands out or accepts, against the bounds of those that read them.

import { assertEquals, assertGreater, assertRejects, assertThrows } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { LIMITS } from "@raftkv/core";
import { openKv } from "@raftkv/denokv";
import { defineStateMachine, RaftKV } from "@raftkv/embed";
import { checkMembersFitInSnapshot } from "../../../server/service/requests/refusals.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { Ports } from "../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("list and search accept the cursors that they return for maximum-length keys", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  await using database = await openKv({ endpoints: [node.url], timeoutMs: 60_000 });
  const client = site.connect(node, { webSocket: false });
  const long = "é".repeat(1_023);
  for (const last of [false, true]) {
    // No part has a longer text for its one byte.
    await database.set([...Array(2_047).fill(0n), last], 1);
    await client.put(`${long}${Number(last)}`, 1);
  }
  const get = async (path: string, query: Record<string, string>) => {
    const response = await fetch(`${node.url}${path}?limit=1&${new URLSearchParams(query)}`);
    const page = await response.json();
    assertEquals([page.error, page.items?.length], [undefined, 1]);
    return page;
  };
  for (const range of [{ start: "deno/", end: long }, { start: long, end: `${long}z` }]) {
    await get("/v1/kv", { ...range, cursor: (await get("/v1/kv", range)).cursor });
  }
  const { next } = await get("/v1/search", { contains: "0n" });
  assertGreater(next.length, 14_000);
  await get("/v1/search", { contains: "0n", startAfter: next });
});

Deno.test("a transaction of the maximum request size is applied and survives a restart", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  // The command has each of these keys twice: as the start and as the end of a range.
  const key = (at: number) => `${at}`.padEnd(LIMITS.keyBytesMax, "k");
  const compare = Array.from(
    { length: 128 },
    (_, at) => ({ key: key(at), target: "mod", value: 0 }),
  );
  const ranges = compare.slice(1).map(({ key }) => ({ range: { key } }));
  const bodyOf = (value: string) =>
    JSON.stringify({ compare, success: [...ranges, { put: { key: "a", value } }] });
  const value = "v".repeat(LIMITS.requestBytesMax - bodyOf("").length);
  await site.connect(node).put("a", "");
  const response = await fetch(`${node.url}/v1/txn?timeout=60s`, {
    method: "POST",
    body: bodyOf(value),
  });
  assertEquals((await response.json()).succeeded, true);
  await node.close();
  assertEquals((await site.connect(await site.start()).get("a"))?.value === value, true);
});

Deno.test("oversized commands and results of a custom machine crash no node", heavy, async () => {
  using directory = new TemporaryDirectory();
  using ports = new Ports();
  await using owned = new AsyncDisposableStack();
  const machine = defineStateMachine({
    initial: () => 0,
    apply: (count: number, command: string | number) => ({
      state: count + 1,
      result: "r".repeat(typeof command === "number" ? command : 0),
    }),
    query: (count: number) => count,
  });
  const addresses = ports.numbers.slice(0, 2).map((port) => `127.0.0.1:${port}`);
  const members = Object.fromEntries(addresses.map((each, at) => [`n${at}`, `http://${each}`]));
  const nodes = await Promise.all(addresses.map(async (listen, at) => {
    const own = { id: `n${at}`, directory: `${directory.path}/${at}`, listen };
    return owned.use(await RaftKV.openMachine(machine, { ...own, members, timeoutMs: 60_000 }));
  }));
  const largest = "c".repeat(LIMITS.payloadBytesMax - '""'.length);
  for (const node of nodes) {
    await node.propose(largest);
    await assertRejects(() => node.propose(`${largest}c`), ApiError, "The command is larger");
    // The follower's outcome is unknown.
    await outcomeOf(node.propose(LIMITS.messageBytesMax));
  }
  for (const node of nodes) assertEquals(await node.query(), 4);
});

Deno.test("checkMembersFitInSnapshot rejects additions once the member list would not fit in a snapshot header", () => {
  const members = Array.from({ length: 2_000 }, (_, at) => ({ url: `http://127.0.0.1:${at}` }));
  const one = members.slice(0, 1);
  checkMembersFitInSnapshot(members.slice(0, 100), one);
  checkMembersFitInSnapshot(members, []);
  assertThrows(() => checkMembersFitInSnapshot(members, one), ApiError, "too long");
});
