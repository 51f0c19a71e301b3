import { assertEquals } from "@std/assert";
import { RequestDeduplicator } from "../../../core/replica/requests/request_deduplicator.ts";

// [P-3]
Deno.test("isFirst is true exactly once per sender and request id, in any arrival order", () => {
  const seen = new RequestDeduplicator();
  const arrivals = [["a", 3], ["a", 1], ["b", 1], ["a", 3], ["a", 2], ["a", 1]] as const;
  assertEquals(arrivals.map(([sender, number]) => seen.isFirst(sender, number)), [
    true,
    true,
    true,
    false,
    true,
    false,
  ]);
});

// [P-3]
Deno.test("a request id that is no longer stored counts as a duplicate", () => {
  const seen = new RequestDeduplicator();
  for (let number = 1; number <= 5_000; number++) seen.isFirst("a", number);
  assertEquals([1, 2_000, 5_000].map((number) => seen.isFirst("a", number)), [false, false, false]);
  assertEquals(seen.isFirst("a", 5_001), true);
});

Deno.test("an active sender's request ids are not evicted by thousands of short-lived senders", () => {
  const seen = new RequestDeduplicator();
  for (let run = 1; run <= 3_000; run++) {
    seen.isFirst("steady", run);
    seen.isFirst(`run ${run}`, 1);
  }
  assertEquals(seen.isFirst("steady", 2_999), false);
});
