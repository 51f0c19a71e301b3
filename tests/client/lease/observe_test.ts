// A program follows who leads an election, at a real node.

import { assertEquals, assertRejects } from "@std/assert";
import { type Client, connect } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { until } from "../../support/harness/until.ts";

const PATIENT = { timeoutMs: 60_000 };
const QUEUE = "raftkv/elections/cron/";

const next = async (leaders: ReturnType<Client["observe"]>) => (await leaders.next()).value;

Deno.test("observe yields each election leader and each change of its value, but no waiting candidate", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const stop = new AbortController();
  const leaders = kv.observe("cron", { signal: stop.signal });
  assertEquals(await next(leaders), null);
  const first = await kv.elect("cron", { value: "a", ttl: 3_600 });
  const waiting = kv.elect("cron", { value: "b", ttl: 3_600 });
  await until("the candidate", async () => await kv.count({ prefix: QUEUE }) === 2);
  await kv.update(first.key, () => "a2");
  await first.release();
  const second = await waiting;
  await kv.put(`${QUEUE}last`, "never leads");
  await kv.deleteRange({ prefix: QUEUE });
  const seen = [await next(leaders), await next(leaders), await next(leaders), await next(leaders)];
  assertEquals(seen, [
    { value: "a", token: first.token },
    { value: "a2", token: first.token },
    { value: "b", token: second.token },
    null,
  ]);
  stop.abort(new RangeError("Enough"));
  await assertRejects(() => leaders.next(), RangeError, "Enough");
});

Deno.test("observe continues after a restart and a compaction, and ends when the client closes", async () => {
  using directory = new TemporaryDirectory();
  const options = { ...PATIENT, directory: directory.path };
  let store = await RaftKV.open(options);
  const kv = connect({
    ...PATIENT,
    endpoints: [store.node.url],
    discover: false,
    fetch: (url, init) => store.node.fetch(new Request(url, init)),
  });
  await store.put(`${QUEUE}1`, "a");
  const leaders = kv.observe("cron");
  assertEquals((await next(leaders))?.value, "a");
  await store.put(`${QUEUE}1`, "a2");
  assertEquals((await next(leaders))?.value, "a2");
  await store.close();
  await using restarted = store = await RaftKV.open(options);
  await restarted.delete(`${QUEUE}1`);
  await restarted.put(`${QUEUE}2`, "b");
  await restarted.compact((await restarted.put("later", 1)).revision);
  assertEquals((await next(leaders))?.value, "b");
  const last = leaders.next();
  await kv.close();
  assertEquals((await last).done, true);
});
