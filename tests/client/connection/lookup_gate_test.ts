import { assertEquals, assertRejects } from "@std/assert";
import { connect, KvError } from "@raftkv/client";
import { LookupGate } from "../../../client/connection/lookup_gate.ts";
import { UnansweredLookupError } from "../../../client/connection/network_failure.ts";
import { FakeCluster } from "../fake_cluster.ts";
import { VirtualTime } from "../virtual_time.ts";

/** Returns a client of one silent node, with lookups that end when the test says so. */
function behindSilentDns({ url = "http://n1.test", lookupsPerRequest = 1 } = {}) {
  const cluster = new FakeCluster(1);
  cluster.nodes[0]!.url = url;
  const time = new VirtualTime();
  const lookups: ((hasAnswer: boolean) => void)[] = [];
  const gate = new LookupGate(
    () => new Promise((resolve) => lookups.push(resolve)),
    lookupsPerRequest,
  );
  const fetch = gate.guard(cluster.fetch);
  const endpoints = cluster.urls;
  const kv = connect({ endpoints, fetch, fetchOnce: fetch, timers: time, discover: false });
  cluster.fault = () => "hang";
  const fails = (text: string) => assertRejects(() => time.run(kv.get("a")), KvError, text);
  return { cluster, time, lookups, kv, fails };
}

Deno.test("one request goes out for each unanswered lookup, and the error names DNS", async () => {
  const { cluster, lookups, fails } = behindSilentDns();
  for (let count = 0; count < 5; count++) await fails("DNS has not answered the lookup of n1.test");
  assertEquals([cluster.arrivals.length, lookups.length], [2, 1]);
  lookups[0]!(false);
  await fails("DNS");
  assertEquals([cluster.arrivals.length, lookups.length], [3, 2]);
});

Deno.test("where threads are few, most lookups have no request beside them", async () => {
  const { cluster, lookups, fails } = behindSilentDns({ lookupsPerRequest: 3 });
  for (const sent of [2, 2, 2, 3]) {
    await fails("DNS");
    assertEquals(cluster.arrivals.length, sent);
    lookups.pop()!(false);
  }
});

Deno.test("Node's timeout for a connection is no answer of DNS", async () => {
  let sent = 0;
  const cause = Object.assign(new Error("Timeout"), { code: "UND_ERR_CONNECT_TIMEOUT" });
  const fetch = new LookupGate(() => new Promise(() => {}), 1).guard(() => {
    sent++;
    return Promise.reject(new TypeError("fetch failed", { cause }));
  });
  const callers = new AbortController();
  const request = () => fetch("http://n1.test", { signal: callers.signal });
  await assertRejects(request, TypeError);
  const [admitted, ...waiting] = [request(), request(), request()];
  await assertRejects(() => admitted, UnansweredLookupError);
  callers.abort();
  await Promise.allSettled(waiting);
  assertEquals(sent, 2);
});

Deno.test("the requests that wait go on as soon as DNS answers", async () => {
  const { cluster, time, lookups, kv, fails } = behindSilentDns();
  await fails("DNS");
  const waiting = Promise.all([kv.get("a"), kv.get("b")]);
  await time.settle();
  cluster.fault = () => null;
  lookups[0]!(true);
  assertEquals(await waiting, [null, null]);
});

Deno.test("a name that only a proxy knows stays usable after a timeout and a refusal", async () => {
  const { cluster, time, lookups, kv } = behindSilentDns();
  const faults = ["hang", "refuse"] as const;
  cluster.fault = () => faults[cluster.arrivals.length - 1] ?? null;
  assertEquals(await time.run(kv.get("a")), null);
  assertEquals([await Promise.all([kv.get("a"), kv.get("b")]), lookups.length], [[null, null], 1]);
});

Deno.test("a write that has passed the gate is unknown, and one that has not is not applied", async () => {
  const { cluster, time, kv } = behindSilentDns();
  cluster.fault = () => null;
  await time.run(kv.put("a", 1));
  cluster.fault = () => "hang";
  for (const outcome of ["unknown", "unknown", "not_applied"]) {
    const error = await assertRejects(() => time.run(kv.put("a", 2, { timeoutMs: 900 })), KvError);
    assertEquals(error.outcome, outcome);
  }
});

Deno.test("the gate looks up no address", async () => {
  for (const url of ["http://127.0.0.9:1", "http://[::1]:1"]) {
    const { lookups, fails } = behindSilentDns({ url });
    await fails("no response");
    assertEquals(lookups, []);
  }
});
