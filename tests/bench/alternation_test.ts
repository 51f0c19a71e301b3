import { assertAlmostEquals, assertEquals } from "@std/assert";
import { alternate } from "../../bench/compare/alternation.ts";

Deno.test("Alternating loads show a loss of 10% on a machine that halves its speed meanwhile", async () => {
  let nowSeconds = 0;
  const loadOf = (fullRate: number) => ({
    run(seconds: number) {
      const rate = nowSeconds < 2.05 ? fullRate : fullRate / 2;
      nowSeconds += seconds;
      return Promise.resolve({ rate, count: rate * seconds, generatorCores: 0 });
    },
  });
  const [slower, faster] = await alternate([loadOf(900), loadOf(1_000)], 2);
  assertAlmostEquals(slower!.rate / faster!.rate, 0.9, 0.04);
});

Deno.test("A turn in which a cluster stalls counts with its whole time", async () => {
  const turns = [
    { count: 100, rate: 400, generatorCores: 1 },
    { count: 3, rate: 4, generatorCores: 0 },
  ];
  const results = await alternate([{ run: () => Promise.resolve(turns.shift()!) }], 1);
  assertEquals(results, [{ count: 103, rate: 103, generatorCores: 0.25 }]);
});
