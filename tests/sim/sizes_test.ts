// The sizes that simulated clients draw.

import { assert, assertEquals } from "@std/assert";
import { LIMITS, pcg32 } from "@raftkv/core";
import { RandomSizeSource } from "../../sim/workload/sizes.ts";

const LIMIT = LIMITS.valueBytesMax;

const many = (draw: () => number) => new Set(Array.from({ length: 5_000 }, draw));

Deno.test("Sizes draws every power-of-two magnitude from 1 to the limit, and sizes right around the limit", () => {
  for (let seed = 1; seed <= 4; seed++) {
    const sizes = new RandomSizeSource(pcg32(seed), 1);
    const drawn = many(() => sizes.upTo(LIMIT, 10));
    assertEquals([Math.min(...drawn), Math.max(...drawn)], [1, LIMIT]);
    assertEquals(new Set(drawn.values().map(Math.clz32)).size, Math.log2(LIMIT) + 1);
    assert(
      many(() => sizes.around(LIMIT, 10)).isSupersetOf(new Set([LIMIT - 1, LIMIT, LIMIT + 1])),
    );
  }
});

Deno.test("Sizes draws only small sizes once its byte budget is spent", () => {
  const sizes = new RandomSizeSource(pcg32(1), 100);
  sizes.spend(100);
  assertEquals(Math.max(...many(() => sizes.around(LIMIT, 10))), 10);
});
