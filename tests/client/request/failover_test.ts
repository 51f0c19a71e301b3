import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { connect, type ConnectOptions, type Kv, KvError } from "@raftkv/client";
import { FAILURES } from "@raftkv/core/api";
import { pcg32 } from "../../../core/random.ts";
import { failure, FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

interface Setting {
  readonly cluster: FakeCluster;
  readonly time: VirtualTime;
  readonly kv: Kv;
}

/** Runs a test in virtual time, and checks that the client leaves no timers. */
async function during(
  options: Partial<ConnectOptions>,
  work: (setting: Setting) => Promise<void>,
): Promise<void> {
  const cluster = new FakeCluster();
  const time = new VirtualTime();
  const kv = connect({
    endpoints: cluster.urls,
    fetch: cluster.fetch,
    fetchOnce: cluster.fetch,
    timers: time,
    random: firstZero(),
    timeoutMs: 5_000,
    discover: false,
    ...options,
  });
  await work({ cluster, time, kv });
  await kv.close();
  assertEquals(time.pending, 0, "timers are left behind");
}

/** Selects the first endpoint, then waits half of the maximum. */
function firstZero(): () => number {
  let asked = 0;
  return () => asked++ === 0 ? 0 : 0.5;
}

const N1 = "http://n1.test:8001";
const NO_LEADER = FAILURES.no_leader.meaning;
const writesOf = (cluster: FakeCluster) =>
  cluster.arrivals.filter((arrival) => arrival.method === "PUT");

Deno.test("reads and writes fail over at once from an endpoint that refuses connections", () =>
  during({}, async ({ cluster, time, kv }) => {
    cluster.fault = ({ node }) => node.id === "n1" ? "refuse" : null;
    await time.run(kv.put("x", 1));
    assertEquals((await time.run(kv.get("x")))?.value, 1);
    assert(time.nowMs() < 50, `${time.nowMs()} ms`);
    assertEquals(cluster.arrivals.filter(({ node }) => node.id === "n1").length, 1);
  }));

Deno.test("a read fails over from a hanging node well before its timeout", () =>
  during({}, async ({ cluster, time, kv }) => {
    cluster.fault = ({ node }) => node.id === "n1" ? "hang" : null;
    await time.run(kv.get("x"));
    assert(time.nowMs() < 2_000, `${time.nowMs()} ms`);
  }));

/** Lets the client learn that n1 leads, and then silences n1. Returns the time of that. */
async function silenceLeader({ cluster, time, kv }: Setting): Promise<number> {
  await time.run(kv.put("x", 1));
  await time.settle();
  cluster.arrivals.length = 0;
  cluster.fault = ({ node }) => node.id === "n1" ? "hang" : null;
  return time.nowMs();
}

Deno.test("requests that wait for a silent leader go to its successor soon after the election", () =>
  during({ timeoutMs: 10_000 }, async (setting) => {
    const { cluster, time, kv } = setting;
    const startMs = await silenceLeader(setting);
    time.after(600, () => cluster.leader = "n3");
    await time.run(Promise.all([kv.put("x", 2), kv.put("y", 3), kv.get("x")]));
    assert(time.nowMs() - startMs < 750, `${time.nowMs() - startMs} ms`);
    assertEquals(writesOf(cluster).map(({ node }) => node.id), ["n1", "n1", "n3", "n3"]);
    assertEquals(new Set(writesOf(cluster).map((each) => each.idempotencyKey)).size, 2);
  }));

Deno.test("requests keep waiting for a slow leader that stays leader, and only rarely probe the other nodes", () =>
  during({ timeoutMs: 10_000 }, async (setting) => {
    const { cluster, time, kv } = setting;
    await silenceLeader(setting);
    let sent: readonly string[] = [];
    time.after(3_000, () => sent = cluster.arrivals.map(({ node, path }) => `${node.id}${path}`));
    await time.run(Promise.all(Array.from({ length: 20 }, () => kv.get("x"))));
    const count = (request: string) => sent.filter((each) => each === request).length;
    assertEquals([count("n1/v1/kv/x"), count("n2/health"), count("n3/health")], [20, 8, 8]);
    assertEquals(sent.length, 36);
  }));

Deno.test("an administrative request keeps waiting for a leader that was replaced", () =>
  during({}, async (setting) => {
    const { cluster, time, kv } = setting;
    const startMs = await silenceLeader(setting);
    cluster.leader = "n3";
    const transfer = assertRejects(() => kv.moveLeader("n2"), KvError);
    await time.run(Promise.all([transfer, kv.get("x")]));
    assertEquals(time.nowMs() - startMs, 5_000);
  }));

Deno.test("a client given one URL discovers the other nodes and fails over to them", () =>
  during({ endpoints: [N1], discover: true }, async ({ cluster, time, kv }) => {
    await time.run(kv.put("x", 1));
    await time.settle();
    assertEquals(kv.endpoints, cluster.urls);
    cluster.fault = ({ node }) => node.id === "n1" ? "refuse" : null;
    cluster.leader = "n2";
    assertEquals((await time.run(kv.get("x")))?.value, 1);
  }));

Deno.test("without discovery only the given URLs are used", () =>
  during({ endpoints: [N1] }, async ({ cluster, time, kv }) => {
    cluster.leader = "n2";
    await time.run(kv.put("x", 1));
    await time.settle();
    assertEquals(kv.endpoints, [N1]);
    assertEquals(cluster.arrivals.some(({ path }) => path === "/cluster/members"), false);
  }));

Deno.test("requests go to the leader once it is known, and follow it", () =>
  during({ discover: true }, async ({ cluster, time, kv }) => {
    cluster.leader = "n3";
    await time.run(kv.put("x", 1));
    await time.settle();
    await time.run(kv.put("x", 2));
    assertEquals(writesOf(cluster).at(-1)?.node.id, "n3");
    cluster.leader = "n2";
    await time.run(kv.put("x", 3));
    await time.run(kv.put("x", 4));
    assertEquals(writesOf(cluster).at(-1)?.node.id, "n2");
  }));

Deno.test("a write retried on another endpoint keeps its idempotency key, and is applied once", () =>
  during({}, async ({ cluster, time, kv }) => {
    let losses = 1;
    cluster.fault = ({ method }) => method === "PUT" && losses-- > 0 ? "lose_reply" : null;
    const answer = await time.run(kv.put("x", 1));
    assertEquals(answer.version, 1);
    const [first, second] = writesOf(cluster);
    assertEquals(first?.idempotencyKey, "s1/1");
    assertEquals(second?.idempotencyKey, "s1/1");
    assert(first?.node.id !== second?.node.id);
    assertEquals(cluster.applied.length, 1);
  }));

Deno.test("a session that expired before the first attempt is replaced", () =>
  during({}, async ({ cluster, time, kv }) => {
    await time.run(kv.put("x", 1));
    cluster.sessions.clear();
    await time.run(kv.put("x", 2));
    assertEquals(writesOf(cluster).map((each) => each.idempotencyKey), ["s1/1", "s1/2", "s2/1"]);
    assertEquals(cluster.applied.length, 2);
  }));

Deno.test("a write is retried in a new session after idempotency_key_reused", () =>
  during({}, async ({ cluster, time, kv }) => {
    await time.run(kv.put("x", 1));
    const faults = [failure("idempotency_key_reused")];
    cluster.fault = ({ method }) => method === "PUT" ? faults.shift() ?? null : null;
    await time.run(kv.put("x", 2));
    assertEquals(writesOf(cluster).map((each) => each.idempotencyKey), ["s1/1", "s1/2", "s2/1"]);
    assertEquals(cluster.applied.length, 2);
  }));

Deno.test("session_expired after an attempt without a response makes a write's outcome unknown", () =>
  during({}, async ({ cluster, time, kv }) => {
    await time.run(kv.put("x", 1));
    cluster.fault = ({ method }) => {
      cluster.fault = () => null;
      cluster.sessions.clear();
      return method === "PUT" ? "lose_request" : null;
    };
    const error = await assertRejects(() => time.run(kv.put("x", 2)), KvError);
    assertEquals([error.code, error.outcome], ["session_expired", "unknown"]);
    assertEquals(cluster.applied.length, 1);
  }));

Deno.test("a write whose connections are all refused times out with outcome not_applied", () =>
  during({}, async ({ cluster, time, kv }) => {
    cluster.fault = () => "refuse";
    const error = await assertRejects(() => time.run(kv.put("x", 1)), KvError);
    assertEquals([error.code, error.outcome, error.retryable], ["timeout", "not_applied", true]);
    assert(error.message.startsWith("Gave up after 5000 ms and "), error.message);
  }));

Deno.test("a timeout error reports the last response from a node, not the later unanswered attempts", () =>
  during({}, async ({ cluster, time, kv }) => {
    const answers = [failure("no_leader")];
    cluster.fault = () => answers.shift() ?? "hang";
    const { message } = await assertRejects(() => time.run(kv.get("x")), KvError);
    assertEquals(
      message.replace(/^.* attempts, /, ""),
      `the last response from ${N1}: ${NO_LEADER}`,
    );
  }));

Deno.test("a timeout error reports a refused connection, not the later unanswered attempts", () =>
  during({}, async ({ cluster, time, kv }) => {
    const faults = ["refuse" as const];
    cluster.fault = () => faults.shift() ?? "hang";
    const { message } = await assertRejects(() => time.run(kv.get("x")), KvError);
    assertMatch(message, / attempts, the last at \S+: .*refused/i);
  }));

Deno.test("a write fails by its deadline under each network fault, with outcome not_applied or unknown", async () => {
  const faults = ["hang", "refuse", "lose_request", "lose_reply"] as const;
  for (const fault of faults) {
    await during({ random: pcg32(7) }, async ({ cluster, time, kv }) => {
      cluster.fault = ({ method }) => method === "PUT" ? fault : null;
      const error = await assertRejects(() => time.run(kv.put("x", 1)), KvError);
      assertEquals(error.outcome, fault === "refuse" ? "not_applied" : "unknown");
      assert(time.nowMs() <= 5_000, `${fault}: ${time.nowMs()} ms`);
    });
  }
});

Deno.test("a write that times out is not_applied after no_leader, and unknown after leadership_lost", async () => {
  for (const code of ["no_leader", "leadership_lost"] as const) {
    await during({ random: pcg32(7) }, async ({ cluster, time, kv }) => {
      cluster.fault = ({ method }) => method === "PUT" ? failure(code) : null;
      const error = await assertRejects(() => time.run(kv.put("x", 1)), KvError);
      const outcome = code === "no_leader" ? "not_applied" : "unknown";
      assertEquals([error.code, error.outcome], ["timeout", outcome]);
    });
  }
});

Deno.test("a non-retryable error is thrown after one attempt, with the server's error code", () =>
  during({}, async ({ cluster, time, kv }) => {
    cluster.fault = ({ method }) => method === "PUT" ? failure("value_too_large") : null;
    const error = await assertRejects(() => time.run(kv.put("x", 1)), KvError);
    assertEquals([error.code, error.outcome, error.retryable], [
      "value_too_large",
      "not_applied",
      false,
    ]);
    assertEquals(writesOf(cluster).length, 1);
  }));

Deno.test("aborting the signal rejects a request with its reason, during an attempt or a backoff", async () => {
  for (const fault of ["hang", "refuse"] as const) {
    await during({ random: () => 0.9 }, async ({ cluster, time, kv }) => {
      cluster.fault = () => fault;
      const controller = new AbortController();
      time.after(700, () => controller.abort(new Error("Enough")));
      const put = kv.put("x", 1, { signal: controller.signal });
      await assertRejects(() => time.run(put), Error, "Enough");
      assertEquals(time.nowMs(), 700);
    });
  }
});

Deno.test("a request with an already aborted signal is not sent", () =>
  during({}, async ({ cluster, kv }) => {
    const signal = AbortSignal.abort(new Error("Enough"));
    await assertRejects(() => kv.get("x", { signal }), Error, "Enough");
    await assertRejects(() => kv.put("x", 1, { signal }), Error, "Enough");
    assertEquals(cluster.arrivals, []);
  }));

Deno.test("close rejects pending requests and all later ones", () =>
  during({ discover: true }, async ({ cluster, time, kv }) => {
    cluster.fault = ({ path }) => path === "/cluster/members" ? "hang" : null;
    await time.run(kv.get("x"));
    cluster.fault = () => "hang";
    const reading = kv.get("x");
    await kv.close();
    await assertRejects(() => reading, DOMException, "closed");
    await assertRejects(() => kv.get("x"), DOMException, "closed");
  }));

Deno.test("300 concurrent writes, more than the session's window, all succeed in one session", () =>
  during({}, async ({ cluster, time, kv }) => {
    const keys = Array.from({ length: 300 }, (_, index) => `k${index}`);
    await time.run(Promise.all(keys.map((key) => kv.put(key, key))));
    assertEquals(cluster.applied.length, 300);
    assertEquals(cluster.sessions.size, 1);
  }));

Deno.test("in a browser, the error for a request without a response suggests --cors-origin", () =>
  during({}, async ({ cluster, time, kv }) => {
    cluster.fault = () => "lose_request";
    const message = async () => (await assertRejects(() => time.run(kv.get("x")), KvError)).message;
    assert(!(await message()).includes("--cors-origin"));
    const { location } = globalThis;
    Reflect.set(globalThis, "location", new URL("http://localhost:5173/app"));
    try {
      assert((await message()).endsWith("--cors-origin http://localhost:5173"));
    } finally {
      Reflect.set(globalThis, "location", location);
    }
  }));
