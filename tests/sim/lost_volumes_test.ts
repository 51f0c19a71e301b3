import { assertEquals } from "@std/assert";
import { FAULT_CLASSES, KV, planOf, runSeed } from "@raftkv/sim";

Deno.test("minorities and majorities that lose their volumes end, and so does a second store", async () => {
  const without = FAULT_CLASSES.map(({ name }) => name).filter((name) => name !== "lost_volumes");
  const missing = new Set([
    "a minority lost its volumes and ended",
    "a majority lost its volumes and ended",
    "a second store served until a member with data returned",
  ]);
  for (let seed = 1; seed <= 500 && missing.size > 0; seed++) {
    if (planOf(seed, { without }).faults.length === 0) continue;
    const { violation, marks } = await runSeed(seed, { workload: KV, without, stormMsMax: 15_000 });
    assertEquals(violation, null, `seed ${seed}`);
    for (const mark of marks.keys()) missing.delete(mark);
  }
  assertEquals([...missing], []);
});
