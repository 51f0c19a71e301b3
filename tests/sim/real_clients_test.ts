/**
 * The production client in a cluster with faults: its answers to writes, reads, watches and locks
 * are what the store held.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { runSeed } from "@raftkv/sim";
import { CLIENTS } from "../support/clients/workload.ts";
import { slow } from "../support/needs.ts";

/** The programs know the first members alone. */
const without = ["membership", "wipe"];
/** Number of runs; more by `deno task test:only tests/sim/real_clients_test.ts -- 500`. */
const SEEDS = Number(Deno.args[0] ?? 12);

slow.test("programs are told the truth by their client, and no lock or watch stands still", async () => {
  const missing = new Set(CLIENTS.marks);
  for (let seed = 1; seed <= SEEDS; seed++) {
    const report = await runSeed(seed, { workload: CLIENTS, stormMsMax: 30_000, without });
    const broken = report.violation === null ? null : { ...report };
    assertEquals(broken, null, `seed ${seed}`);
    for (const mark of report.marks.keys()) missing.delete(mark);
    if (seed > 1) continue;
    const { digest } = await runSeed(seed, { workload: CLIENTS, stormMsMax: 30_000, without });
    assertEquals(digest, report.digest, "a seed is one run");
  }
  assertEquals([...missing], [], "what was never seen");
});
