// The writes of a session over HTTP, as a client in another language sends them.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";

async function openSession() {
  const kv = await RaftKV.open({ directory: ":memory:" });
  const send = async (path: string, init: RequestInit) =>
    await (await kv.node.fetch(new Request(kv.node.url + path, init))).json();
  const { session } = await send("/sessions", { method: "POST" });
  const put = (sequence: string | number, query = "timeout=60s") =>
    send(`/v1/kv/a?${query}`, {
      method: "PUT",
      headers: { "idempotency-key": `${session}/${sequence}` },
      body: JSON.stringify({ value: parseInt(`${sequence}`) }),
    });
  return { kv, put, [Symbol.asyncDispose]: () => kv.close() };
}

Deno.test("a write that names earlier ones takes effect after them, and its retry needs no names", async () => {
  await using session = await openSession();
  const { kv, put } = session;
  const [third, second, first] = await Promise.all(
    ["3;after=2,1", "2;after=1", "1"].map((key) => put(key)),
  );
  assertEquals([first.version, second.version, third.version], [1, 2, 3]);
  assertEquals([(await put(3)).version, (await put("4;after=3")).version], [3, 4]);
  assertEquals((await kv.get("a"))?.value, 4);
});

Deno.test("a write whose earlier one is missing, or that names a wrong one, changes nothing", async () => {
  await using session = await openSession();
  const { kv, put } = session;
  const { code, retryable, outcome } = (await put("2;after=1", "timeout=20ms")).error;
  assertEquals([code, retryable, outcome], ["earlier_write_missing", true, "not_applied"]);
  for (
    const key of ["2;after=2", "2;after=0", "2;after=", "2;after=1,", "70;after=6", "2;before=3"]
  ) {
    assertEquals((await put(key)).error.code, "invalid_session", key);
  }
  assertEquals(await kv.get("a"), null);
});

Deno.test("the late retry of an applied write fails with an unknown outcome", async () => {
  await using session = await openSession();
  const { put } = session;
  await put(1);
  await put(65);
  const { code, outcome } = (await put(1)).error;
  assertEquals([code, outcome], ["session_expired", "unknown"]);
});
