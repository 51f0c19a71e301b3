// What a client tells of the failures that its calls outlast, in virtual time.

import { assertEquals, assertMatch } from "@std/assert";
import { type ConnectedClient, KvError } from "@raftkv/client";
import { createRetryErrorReporter } from "../../../client/request/reporter.ts";
import { failure } from "../../support/client/fake_cluster.ts";
import { FakeNetwork, TRANSPORTS } from "../../support/client/fake_network.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

const CALLS: Readonly<Record<string, (kv: ConnectedClient) => Promise<unknown>>> = {
  watch: (kv) => kv.watch({ key: "a" }).next(),
  lock: (kv) => kv.lock("a"),
  election: (kv) => kv.elect("a"),
  mirror: (kv) => kv.mirror("a"),
  registration: (kv) => kv.register("a", 1),
  request: (kv) => kv.put("a", 1, { timeoutMs: Infinity }),
};

function listener() {
  const errors: KvError[] = [];
  return { errors, onError: (error: Error) => void errors.push(error as KvError) };
}

for (const [name, call] of Object.entries(CALLS)) {
  Deno.test(`a waiting ${name} reports refused connections to onError once`, async () => {
    const network = new FakeNetwork();
    network.cluster.fault = () => "refuse";
    const { errors, onError } = listener();
    const kv = network.connect("HTTP", { onError });
    call(kv).catch(() => {});
    await network.time.pass(2_500);
    assertEquals(errors, []);
    await network.time.pass(90_000);
    assertEquals(errors.map((error) => error instanceof KvError), [true], errors.join("\n"));
    assertMatch(errors[0]!.message, /^Cannot use http:\/\/n\d\.test:8001: connect ECONNREFUSED/);
    await network.time.run(kv.close());
  });
}

Deno.test("a watch reports a failed TLS handshake to onError with the hint that the node may expect http", async () => {
  const network = new FakeNetwork(1);
  const cause = new Error("received corrupt message of type InvalidContentType");
  const { errors, onError } = listener();
  const fetch = () => Promise.reject(new TypeError("fetch failed", { cause }));
  const kv = network.connect("HTTP", { onError, fetch });
  void kv.watch().next();
  await network.time.pass(10_000);
  assertMatch(errors[0]!.message, /the node may expect http$/);
  await network.time.run(kv.close());
});

Deno.test("a mirror reports refused connections to onError even with a short request timeout", async () => {
  const network = new FakeNetwork();
  network.cluster.fault = () => "refuse";
  const { errors, onError } = listener();
  const kv = network.connect("HTTP", { onError, timeoutMs: 500 });
  kv.mirror("a").catch(() => {});
  await network.time.pass(10_000);
  assertMatch(errors[0]!.message, /ECONNREFUSED/);
  await network.time.run(kv.close());
});

for (const transport of TRANSPORTS) {
  Deno.test(`a request waiting at a leaderless node reports no_leader to onError (${transport})`, async () => {
    const network = new FakeNetwork();
    network.set({ lacksLeader: true });
    const { errors, onError } = listener();
    const kv = network.connect(transport, { onError });
    kv.lock("a").catch(() => {});
    await network.time.pass(10_000);
    assertEquals(errors.map(({ code }) => code), ["no_leader"]);
    await network.time.run(kv.close());
  });
}

Deno.test("onError is not called for a short failover, is called once per long outage, and may throw", async () => {
  const network = new FakeNetwork();
  const { time, cluster } = network;
  let calls = 0;
  const onError = () => {
    if (++calls === 1) throw new Error("A fault of the program");
    return Promise.reject(new Error("Another one"));
  };
  const kv = network.connect("HTTP", { onError });
  for (const [outageMs, expected] of [[2_000, 0], [6_000, 1], [6_000, 2]] as const) {
    const endMs = time.nowMs() + outageMs;
    cluster.fault = () => time.nowMs() < endMs ? failure("no_leader") : null;
    await time.run(kv.put("a", 1));
    assertEquals(calls, expected);
    await time.pass(61_000);
  }
});

Deno.test("a lease reports rejected renewals to onError once", async () => {
  const network = new FakeNetwork();
  const lease = { lease: "1", ttl: 9, grantedTtl: 9, keys: [], revision: 1 };
  network.cluster.fault = () => Response.json(lease);
  const { errors, onError } = listener();
  const kv = network.connect("HTTP", { onError });
  await network.time.run(kv.adoptLease("1"));
  network.cluster.fault = () => failure("unauthenticated");
  await network.time.pass(8_000);
  assertEquals(errors.map(({ code }) => code), ["unauthenticated"]);
  await network.time.run(kv.close());
});

Deno.test("without onError, a permanent error is logged once and a timeout is not logged", () => {
  const { report } = createRetryErrorReporter(new VirtualTime());
  const { warn } = console;
  const lines: string[] = [];
  console.warn = (line) => lines.push(line);
  try {
    for (const code of ["precondition_failed", "timeout", "precondition_failed"] as const) {
      report(new KvError(code, { code, retryable: true, outcome: "not_applied" }));
    }
  } finally {
    console.warn = warn;
  }
  assertEquals(lines, ["RaftKV: precondition_failed"]);
});
