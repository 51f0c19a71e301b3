// The measurements in their order.

import { watchThreads } from "../isolation/thread_times.ts";
import { keyOf, KEYS, type Load, VALUE } from "./load.ts";
import { writeSteadily } from "./memory.ts";
import { openLoop } from "./open_loop.ts";
import { failover, handOver } from "./outage.ts";
import { inTurn, Samples } from "./samples.ts";
import { spreadOf } from "./statistics.ts";
import { memoryOf, type System } from "./system.ts";
import type { Row } from "./table.ts";

/** The amount of measurements. */
export interface Scale {
  /** Rounds of each load, the systems in turn. */
  readonly rounds: number;
  /** Seconds of each load. */
  readonly seconds: number;
  /** Leaders to end in each way. */
  readonly kills: number;
  /** Seconds of writes, in whose second half memory is measured; 0 to leave it out. */
  readonly memory: number;
  /** Seconds until a new cluster counts as idle, and for which it is then measured. */
  readonly idle: number;
  /** Keys of the import. */
  readonly imported: number;
  /** Keys of the large store; 0 for none. */
  readonly keys: number;
}

/** The systems to compare. */
export interface Field {
  /** Start a new cluster of each system, that of RaftKV first. */
  readonly starts: readonly (() => Promise<System>)[];
  readonly scale: Scale;
  /** Called before each step. */
  readonly onStep: (what: string) => void;
}

interface Measurement {
  readonly work: string;
}

/** A load whose rate counts. */
interface LoadMeasurement extends Measurement, Omit<Load, "seconds"> {
  /** The row for the time of the leader's main thread, if the load has one. */
  readonly cost?: string;
}

/** Anything else that gives one figure of a system. */
interface EventMeasurement extends Measurement {
  readonly unit: string;
  /** Rounds, if they are others than those of the loads. */
  readonly rounds?: (scale: Scale) => number;
  /** Returns undefined if the system cannot do it. */
  readonly measure: (system: System, scale: Scale) => Promise<number> | undefined;
}

const PUTS = { operation: "put", inFlight: 1, clients: 64 } as const;
const GETS = { ...PUTS, operation: "get" } as const;

const LOADS: readonly LoadMeasurement[] = [
  { ...PUTS, work: "Puts, 64 clients", cost: "Leader's main thread for one of those puts" },
  { ...GETS, work: "Gets, 64 clients", cost: "Leader's main thread for one of those gets" },
  { ...PUTS, work: "Puts, 64 clients, HTTP/2", isHttp2: true },
  { ...GETS, work: "Gets, 64 clients, HTTP/2", isHttp2: true },
  { ...PUTS, work: "Puts, one client", clients: 1 },
];

/** Further loads, for one setup. */
const CROWDS: readonly LoadMeasurement[] = [
  { ...PUTS, work: "Puts, 512 clients", clients: 512 },
  { ...PUTS, work: "Puts, 512 in flight on one connection", clients: 1, inFlight: 512 },
];

const EVENTS: readonly EventMeasurement[] = [
  { work: "New connections with one get each", unit: "1/s", measure: (each) => each.connect() },
  {
    work: "One put to the last of 10,000 watches",
    unit: "ms",
    measure: (each) => each.notify?.(10_000),
  },
  { work: "Put latency p99 at 1,000 puts a second", unit: "ms", measure: p99At1000 },
];

/** The time for which a leader has led before it fails, and a random part of a heartbeat. */
const lead = () => new Promise((resolve) => setTimeout(resolve, 1_500 + 100 * Math.random()));

const OUTAGES: readonly EventMeasurement[] = [
  {
    work: "Failover: leader killed, next write",
    unit: "ms",
    rounds: ({ kills }) => kills,
    measure: (system) => failover(system, "killed"),
  },
  {
    work: "Failover: leader silent, next write",
    unit: "ms",
    rounds: ({ kills }) => kills,
    measure: (system) => lead().then(() => failover(system, "silent")),
  },
  {
    work: "Leadership transfer, longest write gap (∞: a write failed)",
    unit: "ms",
    rounds: ({ kills }) => kills,
    measure: handOver,
  },
];

/** The parts of a table. `more` has further loads, and `outages` the failovers. */
export type Part = "loads" | "more" | "outages";

/** Measures clusters that run side by side, so that the systems take turns. */
export async function* clusterRows(
  { starts, ...field }: Field,
  parts: readonly Part[],
): AsyncGenerator<Row> {
  await using clusters = new AsyncDisposableStack();
  const systems: System[] = [];
  for (const start of starts) systems.push(clusters.use(await start()));
  const running = { ...field, systems };
  if (parts.includes("loads")) {
    // The compiler needs this long, and the history reaches its full length.
    const warmUp = { ...PUTS, seconds: 3 * field.scale.seconds };
    for (const system of systems) await system.load(warmUp);
    for (const load of LOADS) yield* await loadRows(running, load);
  }
  if (parts.includes("more")) {
    for (const load of CROWDS) yield* await loadRows(running, load);
    for (const event of EVENTS) yield await eventRow(running, event);
  }
  if (parts.includes("outages")) {
    for (const event of OUTAGES) {
      yield await eventRow(running, event);
    }
  }
}

/** Running clusters in place of their starts. */
export interface Running extends Omit<Field, "starts"> {
  readonly systems: readonly System[];
}

/** Measures a load, after a round that does not count. */
async function loadRows(
  { systems, scale, onStep }: Running,
  load: LoadMeasurement,
): Promise<Row[]> {
  const { work, cost } = load;
  const { rounds, seconds } = scale;
  const [rates, cores, costs] = [new Samples(), new Samples(), new Samples()];
  for (let round = 0; round <= rounds; round++) {
    onStep(`${work}, round ${round} of ${rounds}`);
    for (const system of inTurn(systems, round)) {
      const times = watchThreads([(await system.leader()).pid!]);
      const result = await system.load({ ...load, seconds }).catch((error: Error) => {
        // A rate with failures in it says nothing. The other systems and rounds still count.
        onStep(`${system.name}: discarded: ${error.message}`);
      });
      if (result === undefined || round === 0) continue;
      rates.add(system.name, result.rate);
      cores.add(system.name, result.generatorCores);
      if (system.name === "etcd") continue;
      costs.add(system.name, 1_000 * times().runningMs / (result.rate * seconds));
    }
  }
  const costRows = cost === undefined ? [] : [costs.row({ work: cost, unit: "µs" })];
  return [rates.row({ work, unit: "1/s" }, cores), ...costRows];
}

async function eventRow(
  { systems, scale, onStep }: Running,
  event: EventMeasurement,
): Promise<Row> {
  const { work, rounds = () => scale.rounds } = event;
  const figures = new Samples();
  for (let round = 1; round <= rounds(scale); round++) {
    onStep(`${work}, round ${round} of ${rounds(scale)}`);
    for (const system of inTurn(systems, round)) {
      const figure = await event.measure(system, scale);
      if (figure !== undefined) figures.add(system.name, figure);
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
export async function* memoryRows(
  { starts, scale: { memory: seconds }, onStep }: Field,
): AsyncGenerator<Row> {
  if (seconds === 0) return;
  const [usual, highest] = [new Samples(), new Samples()];
  for (const start of starts) {
    await using system = await start();
    onStep(`${system.name}: writing for ${seconds} s while memory is measured`);
    // Memory rises and falls with snapshots, so that one reading says little.
    const readings: Promise<number>[] = [];
    const timer = setInterval(() => readings.push(memoryOf(system)), 500);
    await writeSteadily(system, seconds).finally(() => clearInterval(timer));
    const { median, max } = spreadOf((await Promise.all(readings)).slice(readings.length >> 1));
    usual.add(system.name, median);
    highest.add(system.name, max);
  }
  yield usual.row({ work: "Memory under writes to 20,000 keys, median", unit: "MiB" });
  yield highest.row({ work: "Memory under writes to 20,000 keys, highest", unit: "MiB" });
}
