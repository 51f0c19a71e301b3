// The memory and the CPU time of a cluster that has nothing to do.

import { setTimeout as sleep } from "node:timers/promises";
import { cpuShareOf } from "./cpu_time.ts";
import { inTurn, Samples } from "./samples.ts";
import type { Field } from "./suite.ts";
import { memoryOf, type System } from "./system.ts";
import type { Row } from "./table.ts";

/** Measures a new cluster of each system in each round. They idle side by side, and take the load in turn. */
export async function* idleRows({ starts, scale, onStep }: Field): AsyncGenerator<Row> {
  const [memory, idle, afterLoad] = [new Samples(), new Samples(), new Samples()];
  for (let round = 1; round <= scale.rounds; round++) {
    onStep(`Idling for twice ${scale.idle} s, round ${round} of ${scale.rounds}`);
    await using clusters = new AsyncDisposableStack();
    const systems: System[] = [];
    for (const start of inTurn(starts, round)) systems.push(clusters.use(await start()));
    await sleep(1_000 * scale.idle);
    await Promise.all(systems.map(async (system) => {
      memory.add(system.name, await memoryOf(system));
      idle.add(system.name, await cpuShareOf(system, scale.idle));
    }));
    for (const system of systems) {
      await system.load({ operation: "put", clients: 64, inFlight: 1, seconds: scale.seconds });
      afterLoad.add(system.name, await cpuShareOf(system, scale.seconds));
    }
  }
  yield memory.row({ work: "Memory of an idle node", unit: "MiB" });
  yield idle.row({ work: "CPU of an idle cluster", unit: "ms/s" });
  yield afterLoad.row({ work: "CPU of a cluster in the seconds after a load", unit: "ms/s" });
}
