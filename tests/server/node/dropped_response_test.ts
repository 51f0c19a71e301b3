// A retry whose response the store has dropped, and the warning of keys that it forgets early.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { KvError, NodeConnection } from "@raftkv/client/node-connection";
import { findingsOf } from "@raftkv/core/api/findings";
import { RaftKV } from "@raftkv/embed";
import { heavy } from "../../support/heavy.ts";
import { until } from "../../support/harness/until.ts";

Deno.test(
  "a retry whose response is gone fails with an unknown outcome, and health reports forgotten keys",
  heavy,
  async () => {
    await using kv = await RaftKV.open({
      directory: ":memory:",
      listen: "127.0.0.1:0",
      quotaBytes: 1_048_576,
    });
    async function send(path: string, key: string, body: object) {
      const init = {
        method: "POST",
        headers: { "idempotency-key": key },
        body: JSON.stringify(body),
      };
      const response = await fetch(kv.node.url + path, init);
      return { status: response.status, ...await response.json() };
    }
    const pay = (key: string) => send("/v1/increment", key, { key: "paid" });
    const findings = async () =>
      findingsOf(await kv.status()).map(({ problem }) => problem).filter((problem) =>
        problem.includes("Idempotency-Key")
      );
    await kv.put("document", "x".repeat(20_000));
    await pay("payment");
    let others = 0;
    const { status, error } = await until("the response to be dropped", async () => {
      const success = [{ get: { key: "document" } }, { put: { key: "read", value: 1 } }];
      await Promise.all([1, 2, 3, 4].map(() => send("/v1/txn", `read-${others++}`, { success })));
      const retry = await pay("payment");
      assertEquals((await kv.get("paid"))?.value, 1);
      return retry.status !== 200 && retry;
    });
    assertEquals(
      [status, error.code, error.retryable, error.outcome],
      [409, "response_dropped", false, "unknown"],
    );
    const fields = { key: "paid", idempotencyKey: "payment" };
    const connection = new NodeConnection(kv.node.url, { timeoutMs: 60_000 });
    const thrown = await assertRejects(() => connection.send("increment", fields), KvError);
    assertEquals([thrown.code, thrown.retryable, thrown.outcome], [error.code, false, "unknown"]);
    assertEquals(await errorOverWebSocket(kv.node.url, { op: "increment", ...fields }), error);
    assertEquals([(await kv.get("paid"))?.value, await findings()], [1, []]);

    for (let batch = 0; batch < 20; batch++) {
      const keys = Array.from({ length: 20 }, (_, at) => `${batch}-${at}`.padEnd(255, "k"));
      for (const { status } of await Promise.all(keys.map(pay))) assertEquals(status, 200);
    }
    assertMatch((await findings()).join(), /forgotten an Idempotency-Key after only/);
  },
);

async function errorOverWebSocket(url: string, request: object): Promise<unknown> {
  const socket = new WebSocket(`${url.replace("http", "ws")}/v1/ws`, "raftkv.v1");
  let error: unknown;
  socket.onopen = () => socket.send(JSON.stringify({ id: 1, ...request }));
  socket.onmessage = ({ data }) => {
    const response = [JSON.parse(data)].flat().find(({ id }) => id === 1);
    if (response === undefined) return;
    error = response.error;
    socket.close();
  };
  await new Promise((resolve) => socket.onclose = resolve);
  return error;
}
