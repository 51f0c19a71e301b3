import { assertAlmostEquals, assertEquals } from "@std/assert";
import { ENTRIES_AT_START, EntryLimit } from "../../../server/flow/entry_limit.ts";
import { ManualClock } from "../../support/host.ts";

/** Returns the limit after many turns that each apply so many entries. */
function limitAfter(
  { entries, entryMs, diskSyncMs = 1 }: { entries: number; entryMs: number; diskSyncMs?: number },
  restMs = 0,
): number {
  const clock = new ManualClock();
  const replica = { lastApplied: { index: 0 } };
  const limit = new EntryLimit({ replica, disk: { diskSyncMs }, clock });
  for (let turn = 0; turn < 500; turn++) {
    // The time between two turns may be that of a slow disk.
    clock.advance(1_000);
    const startMs = clock.nowMs();
    replica.lastApplied.index += entries;
    clock.advance(entries * entryMs);
    limit.onTurn(startMs);
  }
  limit.onTurn(clock.nowMs() + restMs);
  return limit.entriesMax;
}

Deno.test("a processor of half the speed has half as many writes under way", () => {
  const [fast, slow] = [0.02, 0.04].map((entryMs) => limitAfter({ entries: 100, entryMs }));
  assertAlmostEquals(fast! / slow!, 2, 0.01);
});

Deno.test("the limit stays between 128 and 8,000", () => {
  assertEquals([100, 0].map((entryMs) => limitAfter({ entries: 100, entryMs })), [128, 8_000]);
});

Deno.test("on a slow disk the limit grows with the time of a sync", () => {
  const limits = [5, 30, 300, 5_000].map((diskSyncMs) =>
    limitAfter({ entries: 100, entryMs: 1, diskSyncMs })
  );
  assertEquals(limits, [128, 128, 1_280, 8_000]);
});

Deno.test("a processor that applies only a few entries in a turn gets the lowest limit", () => {
  assertEquals(limitAfter({ entries: 3, entryMs: 1 }), 128);
});

Deno.test("short turns and single entries leave the limit alone, and a quiet time resets it", () => {
  assertEquals(limitAfter({ entries: 3, entryMs: 0.5 }), ENTRIES_AT_START);
  assertEquals(limitAfter({ entries: 1, entryMs: 50 }), ENTRIES_AT_START);
  assertEquals(limitAfter({ entries: 100, entryMs: 1 }, 60_000), ENTRIES_AT_START);
});
