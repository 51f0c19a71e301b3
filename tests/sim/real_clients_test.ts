// The production client in a cluster with faults: its answers to writes, reads, watches and locks
// are what the store held.

import { assertEquals } from "@std/assert";
import { runSeed, type WorkloadKind } from "@raftkv/sim";
import type { CommandResult } from "@raftkv/core/kv";
import { QUEUES } from "../support/clients/queue_workload.ts";
import { CLIENTS } from "../support/clients/workload.ts";
import { slow } from "../support/needs.ts";
import { neverPause } from "../support/spent_budget.ts";

/** The programs know the first members alone. */
const without = ["membership", "wipe"];
/** Number of runs; more by `deno task test:only tests/sim/real_clients_test.ts -- 500`. */
const SEEDS = Number(Deno.args[0] ?? 12);

slow.test("programs are told the truth by their client, and no lock or watch stands still", () =>
  runSeeds(CLIENTS, SEEDS));

slow.test("a queue loses no message, and repeats one only after its lease may have ended", async () => {
  using _ = neverPause();
  await runSeeds(QUEUES, SEEDS / 2);
});

async function runSeeds(workload: WorkloadKind<CommandResult>, seeds: number): Promise<void> {
  const missing = new Set(workload.marks);
  for (let seed = 1; seed <= seeds; seed++) {
    const report = await runSeed(seed, { workload, stormMsMax: 30_000, without });
    const broken = report.violation === null ? null : { ...report };
    assertEquals(broken, null, `seed ${seed}`);
    for (const mark of report.marks.keys()) missing.delete(mark);
    if (seed > 1) continue;
    const { digest } = await runSeed(seed, { workload, stormMsMax: 30_000, without });
    assertEquals(digest, report.digest, "a seed is one run");
  }
  assertEquals([...missing], [], "what was never seen");
}
