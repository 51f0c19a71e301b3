/**
 * The measurements in their order.
 *
 * @module
 */

import { largeStoreRows } from "./bulk.ts";
import { keyOf, KEYS, type Load, type LoadResult, VALUE } from "./load.ts";
import { writeSteadily } from "./memory.ts";
import { openLoop } from "./open_loop.ts";
import { failover, handOver } from "./outage.ts";
import { Samples } from "./samples.ts";
import { lastWatcher } from "./socket_loop.ts";
import { type ByColumn, type Column, memoryOf, type System, type SystemName } from "./system.ts";
import type { Row } from "./table.ts";

/** The amount of measurements. */
export interface Scale {
  /** Rounds of each load, the systems in turn. */
  readonly rounds: number;
  /** Seconds of each load. */
  readonly seconds: number;
  /** Leaders to kill. */
  readonly kills: number;
  /** Seconds of writes before memory is measured; 0 to leave it out. */
  readonly memory: number;
  /** Keys of the large store; 0 for none. */
  readonly keys: number;
}

/** The systems to compare. */
export interface Field {
  /** Start a new cluster of each system, that of RaftKV first. */
  readonly starts: readonly (() => Promise<System>)[];
  readonly scale: Scale;
  /** Whether nothing but outages is measured. */
  readonly onlyOutages?: boolean;
  /** Called before each step. */
  readonly onStep: (what: string) => void;
}

interface Measurement {
  readonly work: string;
}

/** A load whose rate counts, or its median latency. */
interface LoadMeasurement extends Measurement, Omit<Load, "seconds"> {
  readonly figure: "rate" | "p50Ms";
}

/** Anything else that gives one figure of a system. */
interface EventMeasurement extends Measurement {
  readonly unit: string;
  /** The systems that can do it; all if absent. */
  readonly only?: readonly SystemName[];
  /** Rounds, if they are others than those of the loads. */
  readonly rounds?: (scale: Scale) => number;
  readonly measure: (system: System, scale: Scale) => Promise<number>;
}

const PUTS = { operation: "put", inFlight: 1, figure: "rate" } as const;

const LOADS: readonly LoadMeasurement[] = [
  {
    ...PUTS,
    work: "PUT throughput, 64 clients",
    clients: 64,
  },
  { ...PUTS, work: "PUT throughput, 256 clients", clients: 256 },
  { ...PUTS, work: "PUT throughput, 512 clients", clients: 512 },
  {
    ...PUTS,
    work: "PUT throughput, 512 in flight on a connection",
    clients: 1,
    inFlight: 512,
  },
  {
    ...PUTS,
    work: "PUT latency p50, one client",
    clients: 1,
    figure: "p50Ms",
  },
  {
    ...PUTS,
    work: "GET throughput, 64 clients",
    operation: "get",
    clients: 64,
  },
];

const WATCHES: EventMeasurement = {
  work: "One PUT to the last of 10,000 watches",
  unit: "ms",
  only: ["RaftKV"],
  measure: async (system) => lastWatcher((await system.leader()).url, 10_000),
};

const OUTAGES: readonly EventMeasurement[] = [
  {
    work: "PUT latency p99 at 1,000 writes per second",
    unit: "ms",
    measure: p99At1000,
  },
  {
    work: "Failover: leader killed, next write",
    unit: "ms",
    rounds: ({ kills }) => kills,
    measure: failover,
  },
  {
    work: "Leadership transfer, longest write gap (∞: a write failed)",
    unit: "ms",
    // Redis's replicas refuse writes.
    only: ["RaftKV", "etcd"],
    rounds: ({ kills }) => Math.ceil(kills / 4),
    measure: handOver,
  },
];

/** Measures everything, row by row. */
export async function* measure(field: Field): AsyncGenerator<Row> {
  yield* clusterRows(field);
  if (field.scale.memory > 0 && field.onlyOutages !== true) yield* memoryRows(field);
}

/** Measures clusters that run side by side, so that the systems take turns. */
async function* clusterRows({ starts, ...field }: Field): AsyncGenerator<Row> {
  await using clusters = new AsyncDisposableStack();
  const systems: System[] = [];
  for (const start of starts) systems.push(clusters.use(await start()));
  const running = { ...field, systems };
  if (field.onlyOutages !== true) {
    for (const system of systems) {
      const leader = await system.leader();
      for (let first = 0; first < KEYS; first += 100) {
        await leader.putAll(numbers(100).map((at) => [keyOf(first + at), VALUE] as const));
      }
    }
    for (const load of LOADS) yield await loadRow(running, load);
    yield await eventRow(running, WATCHES);
  }
  for (const event of OUTAGES) yield await eventRow(running, event);
  const { keys, seconds } = field.scale;
  if (keys > 0 && field.onlyOutages !== true) {
    yield* largeStoreRows(systems, { keys, seconds, onStep: field.onStep });
  }
}

/** Running clusters in place of their starts. */
interface Running extends Omit<Field, "starts"> {
  readonly systems: readonly System[];
}

async function loadRow({ systems, scale, onStep }: Running, load: LoadMeasurement): Promise<Row> {
  const { work, figure } = load;
  const figures = new Samples();
  const cores = new Samples();
  for (let round = 1; round <= scale.rounds; round++) {
    onStep(`${work}, round ${round} of ${scale.rounds}`);
    for (const system of systems) {
      const results = await system.load({ ...load, seconds: scale.seconds })
        .catch((error: Error): ByColumn<LoadResult> => {
          // A rate with failures in it says nothing. The other systems and rounds still count.
          onStep(`${system.name}: discarded: ${error.message}`);
          return {};
        });
      for (const [column, result] of Object.entries(results)) {
        figures.add(column as Column, result[figure]);
        cores.add(column as Column, result.generatorCores);
      }
    }
  }
  return figures.row({ work, unit: figure === "rate" ? "1/s" : "ms" }, cores);
}

async function eventRow(
  { systems, scale, onStep }: Running,
  event: EventMeasurement,
): Promise<Row> {
  const { work, only, rounds = () => scale.rounds } = event;
  const figures = new Samples();
  for (let round = 1; round <= rounds(scale); round++) {
    onStep(`${work}, round ${round} of ${rounds(scale)}`);
    for (const system of systems) {
      if (only?.includes(system.name) === false) continue;
      figures.add(system.name, await event.measure(system, scale));
    }
  }
  return figures.row(event);
}

async function p99At1000(system: System, { seconds }: Scale): Promise<number> {
  const leader = await system.leader();
  const write = (number: number) => leader.put(keyOf(number % KEYS), VALUE);
  const { p99Ms, failed } = await openLoop(write, { rate: 1_000, seconds });
  if (failed > 0) throw new Error(`Cannot use a load: ${failed} writes failed`);
  return p99Ms;
}

/** Measures memory of new clusters, which no other load has touched. */
async function* memoryRows({ starts, scale: { memory: seconds }, onStep }: Field) {
  const [idle, loaded] = [new Samples(), new Samples()];
  for (const start of starts) {
    await using system = await start();
    idle.add(system.name, await memoryOf(system));
    onStep(`${system.name}: writing for ${seconds} s before memory is measured`);
    await writeSteadily(system, seconds);
    loaded.add(system.name, await memoryOf(system));
  }
  yield idle.row({ work: "Memory of a node after its start", unit: "MiB" });
  const work = `Memory of a node after ${seconds} s of writes to 20,000 keys`;
  yield loaded.row({ work, unit: "MiB" });
}

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at);
}
