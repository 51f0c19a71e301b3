// The loads of the client libraries, their aims, and the rounds that measure them.

import { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";
import { settle } from "../compare/cpu_time.ts";
import { startEtcd } from "../compare/etcd_system.ts";
import { startRaftKv } from "../compare/raftkv_system.ts";
import { inTurn, Samples } from "../compare/samples.ts";
import { CLIENTS, EVERYDAY_JOBS, type Setup } from "../compare/setup.ts";
import type { Field, Scale } from "../compare/suite.ts";
import type { Row } from "../compare/table.ts";
import { buildCaller, CallerProcess } from "./caller_process.ts";
import { JOBS } from "./jobs.ts";

/** The loads of one table. */
interface Part {
  readonly setup: Setup;
  readonly loads: readonly {
    readonly work: string;
    readonly load: string;
    readonly aims?: { readonly Deno: number; readonly Node: number };
  }[];
  /** The length of each load, as a share of the run's `seconds`. */
  readonly timeShare: number;
}

/** A `load` has the operation, the bytes of a value and the callers. */
const CALLS = [
  { work: "Puts of 4 KB, 1 caller", load: "put,4096,1", aims: { Deno: 1, Node: 1 } },
  { work: "Small puts, 16 callers", load: "put,100,16", aims: { Deno: 2, Node: 3 } },
  { work: "Small puts, 64 callers", load: "put,100,64", aims: { Deno: 2.5, Node: 4 } },
  { work: "Gets, 64 callers", load: "get,100,64", aims: { Deno: 3.5, Node: 5 } },
] as const;

/** The tables, by their names for `--only`. */
export const PARTS: Readonly<Record<"calls" | "jobs", Part>> = {
  calls: { setup: CLIENTS, loads: CALLS, timeShare: 1 },
  jobs: {
    setup: EVERYDAY_JOBS,
    loads: JOBS.map(({ work, name }) => ({ work, load: name })),
    timeShare: 0.5,
  },
};

/** The settings of a run. */
export interface ClientRun extends Pick<Scale, "rounds" | "seconds">, Pick<Field, "onStep"> {
  /** The program of Node. */
  readonly node: string;
}

/** Starts both systems, and measures each load in Deno and in Node. Rejects if a call fails. */
export async function clientRows(
  run: ClientRun,
  { setup, loads, timeShare }: Part = PARTS.calls,
): Promise<Row[]> {
  const { rounds, node, onStep } = run;
  const seconds = timeShare * run.seconds;
  onStep("Starting the clusters");
  await using site = new InProcessCluster();
  const [directory, caFile] = [site.files.path, site.path("ca.crt")];
  await buildCaller(directory);
  await using raftKv = await startRaftKv({ ...setup, site });
  await using etcd = await startEtcd({ ...setup, site });
  await using processes = new AsyncDisposableStack();
  const commands = { Deno: [Deno.execPath(), "run", "-qA", "--no-config"], Node: [node] } as const;
  const measurements = (["Deno", "Node"] as const).flatMap((runtime) => {
    const callers = [raftKv, etcd].map((system) =>
      processes.use(new CallerProcess(system, { command: commands[runtime], directory, caFile }))
    );
    return loads.map((load) => ({ ...load, runtime, callers, rates: new Samples() }));
  });

  for (let round = 0; round <= rounds; round++) {
    onStep(round === 0 ? "Warming up" : `Round ${round} of ${rounds}`);
    for (const { load, callers, rates } of measurements) {
      for (const caller of inTurn(callers, round)) {
        if (round > 0 && caller.system === etcd) await settle([raftKv]);
        const rate = await caller.run(`${load},${round === 0 ? 2 * seconds : seconds}`);
        if (round > 0) rates.add(caller.system.name, rate);
      }
    }
  }
  return measurements.map(({ runtime, work, aims, rates }) => ({
    ...rates.row({ work: `${runtime}: ${work}`, unit: "1/s" }),
    ...aims && { aim: aims[runtime] },
  }));
}
