import { assertAlmostEquals, assertEquals } from "@std/assert";
import { setImmediate } from "node:timers/promises";
import { alternate } from "../../bench/compare/alternation.ts";
import { anyOf, connectLoop, type Extent } from "../../bench/compare/call_loop.ts";

const LATENCIES = { p50Ms: 1, p99Ms: 1 };

Deno.test("alternate() measures a 10% throughput difference correctly although the machine halves its speed mid-run", async () => {
  let nowSeconds = 0;
  const loadOf = (fullRate: number) => ({
    run(extent: Extent) {
      const rate = nowSeconds < 2.05 ? fullRate : fullRate / 2;
      const seconds = "count" in extent ? extent.count / rate : extent.seconds;
      nowSeconds += seconds;
      return Promise.resolve({ ...LATENCIES, rate, count: rate * seconds, generatorCores: 0 });
    },
  });
  const [slower, faster] = await alternate([loadOf(900), loadOf(1_000)], 2);
  assertAlmostEquals(slower!.rate / faster!.rate, 0.9, 0.04);
});

Deno.test("alternate() includes the full duration of a stalled turn in the average rate", async () => {
  const turns = [
    { ...LATENCIES, count: 100, rate: 400, generatorCores: 1 },
    { ...LATENCIES, count: 3, rate: 4, generatorCores: 0 },
  ];
  const results = await alternate([{ run: () => Promise.resolve(turns.shift()!) }], 1);
  assertEquals(results, [{ count: 103, rate: 103, generatorCores: 0.25 }]);
});

Deno.test("alternate() sends a slow and a fast cluster the same number of requests", async () => {
  const served = { slow: 0, fast: 0 };
  const caller = {
    async call(cluster: keyof typeof served) {
      served[cluster] += 1;
      if (cluster === "slow") await setImmediate();
      return new Uint8Array();
    },
    [Symbol.dispose]() {},
  };
  const clients = { clients: 3, inFlight: 2, connect: () => Promise.resolve(caller) };
  using slow = await connectLoop({ ...clients, calls: () => anyOf(["slow" as const]) });
  using fast = await connectLoop({ ...clients, calls: () => anyOf(["fast" as const]) });
  const results = await alternate([slow, fast], 0.01);
  assertEquals(served.fast, served.slow);
  assertEquals(results.map(({ count }) => count), [served.slow, served.slow]);
});
