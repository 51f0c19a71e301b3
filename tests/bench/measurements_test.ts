import { assert, assertEquals, assertRejects } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { writeSteadily } from "../../bench/compare/memory.ts";
import { failover } from "../../bench/compare/outage.ts";
import { clusterRows } from "../../bench/compare/suite.ts";
import { fakeNode, fakeSystem } from "./fake_system.ts";

Deno.test("the failover measurement ends at the first write that another node accepts", async () => {
  let attempts = 0;
  const never = () => new Promise<void>(() => {});
  // Only the third attempt succeeds; the second is never answered.
  const outcomes = [() => Promise.reject(new Error("no leader")), never, () => Promise.resolve()];
  const leader = fakeNode("leader", never);
  const successor = fakeNode("successor", () => (outcomes[attempts++] ?? never)());
  const gapMs = await failover(fakeSystem([leader, successor, fakeNode("third", never)]), "killed");
  assert(gapMs > 0);
  assertEquals(attempts, 3);
  assertEquals(leader.calls, ["kill", "start"]);
});

Deno.test("the failover measurement kills a paused leader only after another node has accepted a write", async () => {
  const leader = fakeNode("leader");
  const successor = fakeNode(
    "successor",
    () => Promise.resolve(void leader.calls.push("accepted")),
  );
  await failover(fakeSystem([leader, successor]), "silent");
  assertEquals(leader.calls, ["pause", "accepted", "kill", "start"]);
});

Deno.test("writeSteadily writes distinct keys with 400-byte values, compacts, and rejects if a write fails", async () => {
  const keys: string[] = [];
  const kept: number[] = [];
  const leader = fakeNode("leader", (key, value) => {
    assertEquals(value.length, 400);
    keys.push(key);
    return Promise.resolve();
  });
  const compact = (revisions: number) => Promise.resolve(void kept.push(revisions));
  await writeSteadily(fakeSystem([leader], compact), 0.01);
  assertEquals([keys.length >= 20, new Set(keys).size], [true, keys.length]);
  assertEquals(kept, [100_000]);
  const broken = fakeNode("leader", () => Promise.reject(new Error("full")));
  await assertRejects(() => writeSteadily(fakeSystem([broken]), 0.01), Error, "full");
});

Deno.test("writeSteadily sends every write to a lagging system, with at most 64 in flight", async () => {
  let [nowMs, sent, inFlight, inFlightMax] = [0, 0, 0, 0];
  const leader = fakeNode("leader", async () => {
    sent += 1;
    inFlightMax = Math.max(inFlightMax, ++inFlight);
    await setImmediate();
    inFlight -= 1;
  });
  const { now } = performance;
  // Every write is overdue.
  performance.now = () => nowMs += 1_000;
  try {
    await writeSteadily(fakeSystem([leader]), 1);
  } finally {
    performance.now = now;
  }
  assertEquals({ sent, inFlightMax }, { sent: 2_000, inFlightMax: 64 });
});

Deno.test("a benchmark round with failed requests is discarded and logged, and the other rounds still count", async () => {
  const steps: string[] = [];
  const result = { rate: 100, p50Ms: 1, p99Ms: 2, generatorCores: 0.5 };
  let loads = 0;
  const system = {
    ...fakeSystem([fakeNode("leader")]),
    load: () =>
      // Two loads warm up.
      ++loads === 3
        ? Promise.reject(new Error("3 requests failed"))
        : Promise.resolve({ ...result, rate: loads }),
  };
  const rows = clusterRows({
    starts: [() => Promise.resolve(system)],
    scale: { rounds: 3, seconds: 0.01, kills: 0, memory: 0, idle: 0, imported: 0, keys: 0 },
    onStep: (what) => steps.push(what),
  }, ["loads"]);
  const { value: first } = await rows.next();
  assertEquals(first?.figures, { etcd: { median: 4.5, min: 4, max: 5 } });
  assertEquals(first?.generatorCores, { etcd: 0.5 });
  assertEquals(steps.filter((step) => step.includes("discarded")), [
    "etcd: discarded: 3 requests failed",
  ]);
  await rows.return(undefined);
});
