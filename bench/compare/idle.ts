// The memory and the CPU time of a cluster that has nothing to do.

import { setTimeout as sleep } from "node:timers/promises";
import { cpuShareOf } from "./cpu_time.ts";
import { Samples } from "./samples.ts";
import type { Field } from "./suite.ts";
import { memoryOf } from "./system.ts";
import type { Row } from "./table.ts";

/** Measures a new cluster of each system, one at a time. */
export async function* idleRows({ starts, scale, onStep }: Field): AsyncGenerator<Row> {
  const [memory, idle, afterLoad] = [new Samples(), new Samples(), new Samples()];
  for (const start of starts) {
    await using system = await start();
    onStep(`${system.name}: idling for twice ${scale.idle} s`);
    await sleep(1_000 * scale.idle);
    memory.add(system.name, await memoryOf(system));
    idle.add(system.name, await cpuShareOf(system, scale.idle));
    await system.load({ operation: "put", clients: 64, inFlight: 1, seconds: scale.seconds });
    afterLoad.add(system.name, await cpuShareOf(system, scale.seconds));
  }
  yield memory.row({ work: "Memory of an idle node", unit: "MiB" });
  yield idle.row({ work: "CPU of an idle cluster", unit: "ms/s" });
  yield afterLoad.row({ work: "CPU of a cluster in the seconds after a load", unit: "ms/s" });
}
