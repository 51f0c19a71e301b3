import { assertEquals } from "@std/assert";
import { MemoryObserver } from "../../../server/monitor/memory_level.ts";

const memory = (level: "ok" | "high" | "full", usedBytes: number) => ({
  level,
  usedBytes,
  historyBytes: 0,
  leaseBytes: 0,
  quotaBytes: 100,
});

Deno.test("MemoryObserver emits memory_full at once when a new write fills the store", () => {
  assertEquals(new MemoryObserver(() => 5).observe(memory("full", 100), 0)?.kind, "memory_full");
});

Deno.test("MemoryObserver skips transient levels while old entries replay and reports the level that persists", () => {
  const observer = new MemoryObserver(() => 60_000);
  const turns = [
    [memory("high", 85), 0],
    [memory("full", 100), 900],
    [memory("full", 101), 1_800],
    [memory("ok", 10), 2_700],
    [memory("high", 90), 3_000],
    [memory("high", 90), 4_000],
  ] as const;
  assertEquals(turns.flatMap(([now, nowMs]) => observer.observe(now, nowMs) ?? []), [
    { kind: "memory_high", usedBytes: 90, quotaBytes: 100 },
  ]);
});
