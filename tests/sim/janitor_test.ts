// The simulator's janitor must be able to free a full store. Otherwise a correct node, which keeps
// refusing writes, is reported for breaking I38.

import { assert, assertEquals } from "@std/assert";
import type { KvStateMachine } from "@raftkv/core/kv";
import { FAULT_CLASSES, KV, runSeed } from "@raftkv/sim";
import { isWithin } from "../../sim/history/kv_operation.ts";
import { readPages } from "../../sim/workload/client_requests.ts";
import { DELETABLE_RANGES } from "../../sim/workload/janitor.ts";
import { ALL_KEYS_RANGE } from "../../sim/workload/keyspace.ts";
import { heavy } from "../support/heavy.ts";

/** Keys whose values are small, or whose lease ends within seconds. */
const HARMLESS = /^(bank\/|count\/|lock\/|probe$)/;

Deno.test(
  "the janitor deletes every simulated key that can keep a large value",
  heavy,
  async () => {
    const without = FAULT_CLASSES.map(({ name }) => name);
    const kept = new Set<string>();
    let hasSeenGuarded = false;
    const record = (machine: KvStateMachine) => {
      for (const { key } of readPages(machine, { ...ALL_KEYS_RANGE, limit: Infinity })) {
        hasSeenGuarded ||= key.startsWith("guarded/");
        const isDeleted = DELETABLE_RANGES.some((range) => isWithin(range, key));
        if (!isDeleted && !HARMLESS.test(key)) kept.add(key);
      }
    };
    for (let seed = 1; seed <= 3 || (!hasSeenGuarded && seed <= 20); seed++) {
      await runSeed(seed, {
        workload: KV,
        without,
        stormMsMax: 10_000,
        onCluster(cluster) {
          const sample = () => {
            for (const { isLeader, machine } of cluster.nodes) {
              if (isLeader) record(machine as KvStateMachine);
            }
            cluster.queue.after(500, sample);
          };
          sample();
        },
      });
    }
    assert(hasSeenGuarded, "no client wrote under a lock");
    assertEquals([...kept], []);
  },
);
