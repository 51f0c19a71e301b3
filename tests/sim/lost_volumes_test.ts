import { assertEquals } from "@std/assert";
import { FAULT_CLASSES, KV, planOf, runSeed } from "@raftkv/sim";
import { slow } from "../support/needs.ts";

/** Runs seeds with one class of faults until they have reached all these marks. */
async function reach(
  fault: string,
  stormMsMax: number,
  expected: readonly string[],
): Promise<void> {
  const without = FAULT_CLASSES.map(({ name }) => name).filter((name) => name !== fault);
  const missing = new Set(expected);
  for (let seed = 1; seed <= 500 && missing.size > 0; seed++) {
    if (planOf(seed, { without }).faults.length === 0) continue;
    const { violation, marks } = await runSeed(seed, { workload: KV, without, stormMsMax });
    assertEquals(violation, null, `seed ${seed}`);
    for (const mark of marks.keys()) missing.delete(mark);
  }
  assertEquals([...missing], []);
}

Deno.test("minorities and majorities that lose their volumes end, and so does a second store", () =>
  reach("lost_volumes", 15_000, [
    "a minority lost its volumes and ended",
    "a majority lost its volumes and ended",
    "a second store served until a member with data returned",
  ]));

slow.test("a minority heals as often as it loses its volumes, and a majority waits", () =>
  reach("healed_volumes", 60_000, [
    "a member healed after a loss",
    "a member healed after two losses",
    "a member was replaced only once silent, and returned in vain",
    "a majority lost its volumes and waited",
  ]));
