// The times at which `lock` signals the processes that a stopped program leaves behind.

import { assertEquals } from "@std/assert";
import { SigtermDelayPolicy } from "../../cli/child/stop_delays.ts";
import type { ProcessStat } from "../../cli/process_table.ts";

/** A tick is 10 ms. */
const STOP_TICKS = 1_000;

function step(pid: number, fields: Partial<ProcessStat> = {}): ProcessStat {
  return { pid, parent: 1, startTicks: 0, catchesSigterm: false, ...fields } as ProcessStat;
}

/** Returns a function that records a scan at a time, and returns the ids that are due. */
function scanner(delays = new SigtermDelayPolicy()) {
  return (nowTicks: number, ...steps: ProcessStat[]) => {
    delays.onScan(steps);
    return delays.due(steps, { nowTicks, stopTicks: STOP_TICKS }).map(({ pid }) => pid);
  };
}

Deno.test("only an orphan process started after the stop request gets a one-second delay before it is signalled", () => {
  const dueAt = scanner();
  const orphan = step(3, { startTicks: 1_010 });
  assertEquals(dueAt(1_020, step(2, { startTicks: 999 }), orphan), [2]);
  assertEquals([dueAt(1_109, orphan), dueAt(1_110, orphan)], [[], [3]]);
});

Deno.test("an orphan process started late in a long shutdown still gets a delay before it is signalled", () => {
  const dueAt = scanner();
  dueAt(1_000, step(2));
  dueAt(5_000, step(2));
  assertEquals(dueAt(5_020, step(3, { startTicks: 5_010 })), []);
});

Deno.test("orphan processes that keep respawning cannot delay the stop forever", () => {
  const dueAt = scanner();
  const times = [1_000, 1_100, 1_200, 1_300];
  const due = times.map((ticks) => dueAt(ticks, step(2, { startTicks: ticks })));
  assertEquals(due, [[], [], [], [2]]);
});

Deno.test("leftover processes that catch SIGTERM share one two-second grace period after the program exits", () => {
  const dueAt = scanner();
  const first = step(2, { catchesSigterm: true });
  const later = step(3, { catchesSigterm: true, startTicks: 2_050 });
  assertEquals(dueAt(2_000, first, step(4)), [4]);
  assertEquals([dueAt(2_199, first, later), dueAt(2_200, first, later)], [[], [2, 3]]);
});

Deno.test("a process keeps its grace period after removing its SIGTERM handler, but a reused pid gets none", () => {
  const delays = new SigtermDelayPolicy();
  delays.onScan([step(2, { catchesSigterm: true }), step(3, { catchesSigterm: true })]);
  assertEquals(scanner(delays)(1_000, step(2), step(3, { startTicks: 500 })), [3]);
});

Deno.test("descendants of a script with a grace period are signalled at the same time as the script", () => {
  const dueAt = scanner();
  const steps = [step(2, { catchesSigterm: true }), step(3, { parent: 2 }), step(4, { parent: 3 })];
  assertEquals([dueAt(1_000, ...steps), dueAt(1_200, ...steps)], [[], [2, 3, 4]]);
});
