// Runs in which a node has had an I/O error, but has not halted when the faults end.

import { assert, assertEquals, assertThrows } from "@std/assert";
import type { CommandResult } from "@raftkv/core/kv";
import { type Cluster, FAULT_CLASSES, FileStorage, KV, planOf, runSeed } from "@raftkv/sim";
import { heavy } from "../support/heavy.ts";

const LIMITS = {
  without: FAULT_CLASSES.map(({ name }) => name).filter((name) => name !== "io_error"),
  stormMsMax: 10_000,
};

/** Yields the seeds up to 500 whose nodes use files that fail. */
function* failingSeeds(): Generator<number> {
  for (let seed = 1; seed <= 500; seed++) {
    const { faults, segmentBytesMax, isHeavy } = planOf(seed, LIMITS);
    if (faults.includes("io_error") && segmentBytesMax !== undefined && !isHeavy) yield seed;
  }
}

/** Runs a seed, and calls `onLine` with each line of its trace. Returns the violation, or null. */
async function run(seed: number, onLine: (line: string, cluster: Cluster<CommandResult>) => void) {
  const { violation } = await runSeed(seed, {
    ...LIMITS,
    workload: KV,
    onCluster: (cluster) => cluster.trace.onLine = (line) => onLine(line, cluster),
  });
  return violation;
}

Deno.test("a node that halts for an I/O error after the faults is restarted", heavy, async () => {
  for (const seed of failingSeeds()) {
    let isOver = false;
    const stopped = new Set<string>();
    let lateCount = 0;
    const violation = await run(seed, (line, cluster) => {
      // The store reports the error only when its other operations have ended.
      const failed = line.match(/\* io_error: (\w+)/)?.[1];
      if (failed !== undefined) cluster.node(failed).storage.hang();
      isOver ||= line.includes("* all faults end");
      const [, id, event] = line.match(/(\w+) (cannot go on|starts)/) ?? [];
      if (!isOver || id === undefined) return;
      if (event === "starts") return void stopped.delete(id);
      stopped.add(id);
      lateCount++;
    });
    assertEquals([violation, [...stopped]], [null, []], `seed ${seed}`);
    if (lateCount > 0) return;
  }
  assert(false, "no node halted after the faults");
});

Deno.test("a node that never halts after an I/O error is reported", heavy, async () => {
  const [seed] = failingSeeds();
  const violation = await run(seed!, (line, cluster) => {
    if (!line.includes("* all faults end")) return;
    const { storage } = cluster.nodes.find(({ isUp }) => isUp)!;
    assert(storage instanceof FileStorage);
    storage.beforeOperation = () => {
      throw new Error("Input/output error");
    };
    // The store never sees this error, like one that swallows it.
    assertThrows(() => storage.vfs.beforeOperation({ kind: "sync", name: "log" }));
  });
  assertEquals(violation?.invariant, "a node halts after an I/O error, within 60000 virtual ms");
});
