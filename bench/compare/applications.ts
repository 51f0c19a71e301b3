// Requests as applications send them: documents and small values, to many keys, from few clients, at any
// node.

import { alternate } from "./alternation.ts";
import { anyOf, type Caller, type CallLoop, connectLoop } from "./call_loop.ts";
import { settle, watchCpu } from "./cpu_time.ts";
import { type ClientTls, putCall, rangeCall } from "./grpc.ts";
import { type Endpoint, GrpcCaller } from "./grpc_caller.ts";
import { HttpCaller, httpRequestOf } from "./http_caller.ts";
import { KEYS, VALUE } from "./load.ts";
import { inTurn, Samples } from "./samples.ts";
import type { Field, Running } from "./suite.ts";
import { memoryOf, type System } from "./system.ts";
import type { Row } from "./table.ts";

/** The requests of a load. */
export interface Shape {
  readonly work: string;
  readonly operation: "put" | "get";
  /** The value of each key. */
  readonly json: string;
  readonly keys: number;
  readonly clients: number;
  readonly isAtFollower?: boolean;
  /** The fewest requests that a system gets before the first round. */
  readonly warmUpRequests?: number;
}

/** Returns a list of small objects, of about this size. */
function documentOf(sizeBytes: number): string {
  const itemOf = (id: number) => ({ id, host: `replica-${id}`, up: true, zone: ["x", "y"] });
  const length = Math.round(sizeBytes / (JSON.stringify(itemOf(100)).length + 1));
  return JSON.stringify(Array.from({ length }, (_, id) => itemOf(id)));
}

const SMALL = { operation: "put", json: JSON.stringify(VALUE), keys: KEYS } as const;
const MEDIUM = { operation: "put", json: documentOf(4_096), keys: 1_000 } as const;
const LARGE = { operation: "put", json: documentOf(100_000), keys: 100 } as const;

/**
 * The loads, in their order. The small puts warm up the compiler: with few clients, also for the code that
 * runs once for a batch. The last load fills the history first: until then, the faster system takes more
 * memory.
 */
export const SHAPES: readonly Shape[] = [
  { ...SMALL, work: "Small puts, 64 clients", clients: 64, warmUpRequests: 60_000 },
  {
    ...SMALL,
    work: "Small puts at a follower, 64 clients",
    clients: 64,
    isAtFollower: true,
    warmUpRequests: 40_000,
  },
  { ...SMALL, work: "Small puts, 4 clients", clients: 4, warmUpRequests: 40_000 },
  { ...MEDIUM, work: "Puts of 4 KB, 16 clients", clients: 16 },
  { ...LARGE, work: "Gets of 100 KB, 4 clients", clients: 4, operation: "get" },
  { ...LARGE, work: "Puts of 100 KB, 4 clients", clients: 4, warmUpRequests: 4_000 },
];

/** The loads of a short run. Two builds warm up together, so their compilers need not finish. */
export const CHECK_SHAPES: readonly Shape[] = SHAPES.map((shape) => ({
  ...shape,
  warmUpRequests: Math.min(shape.warmUpRequests ?? 1, 1_000),
}));

const PROTOCOLS = ["HTTP", "gRPC"] as const;
type Protocol = typeof PROTOCOLS[number];

/** Measures clusters that run side by side. It yields the rates, then the CPU times, then the memory. */
export async function* applicationRows(
  { starts, ...field }: Field,
  { tls, shapes = SHAPES }: { readonly tls: ClientTls; readonly shapes?: readonly Shape[] },
): AsyncGenerator<Row> {
  await using clusters = new AsyncDisposableStack();
  const systems: System[] = [];
  for (const start of starts) systems.push(clusters.use(await start()));
  const costs: Row[] = [];
  for (const shape of shapes) {
    const figures = await measureShape({ ...field, systems }, { shape, tls });
    for (const protocol of PROTOCOLS) {
      const { rate, cores, cpu } = figures[protocol];
      yield rate.row({ work: `${shape.work}, ${protocol}`, unit: "1/s" }, cores);
      costs.push(cpu.row({ work: `CPU: ${shape.work}, ${protocol}`, unit: "µs" }));
    }
    if (shape !== shapes.at(-1)) continue;
    costs.push(figures.memory.row({ work: `Memory of a node: ${shape.work}`, unit: "MiB" }));
  }
  yield* costs;
}

/** Measures a load in rounds, after a warm-up. */
async function measureShape(
  { systems, scale: { rounds, seconds }, onStep }: Running,
  { shape, tls }: { shape: Shape; tls: ClientTls },
) {
  const samples = () => ({ rate: new Samples(), cores: new Samples(), cpu: new Samples() });
  const figures = { HTTP: samples(), gRPC: samples(), memory: new Samples() };
  const builds = systems.filter(({ name }) => name !== "etcd");
  const groupOf = (members: readonly System[], protocol: Protocol) =>
    members.map((system) => targetOf(shape, { protocol, system, tls }));
  const groups = [
    ...PROTOCOLS.map((protocol) => ({ rows: [protocol], targets: groupOf(builds, protocol) })),
    // etcd runs by itself, or RaftKV's snapshots would take its time. It stands in the rows of both protocols.
    ...systems.filter(({ name }) => name === "etcd")
      .map((etcd) => ({ rows: PROTOCOLS, targets: groupOf([etcd], "gRPC") })),
  ];
  if (shape.operation === "get") {
    for (const system of systems) await fill(system, { shape, tls });
  }
  onStep(`${shape.work}, warming up`);
  for (const { rows, targets } of groups) {
    const requests = (shape.warmUpRequests ?? 1) * rows.length / PROTOCOLS.length;
    await warmUp(targets, { requests, seconds });
  }
  for (let round = 1; round <= rounds; round++) {
    onStep(`${shape.work}, round ${round} of ${rounds}`);
    for (const { rows, targets } of inTurn(groups, round)) {
      if (targets.some(({ system }) => system.name === "etcd")) await settle(systems);
      for (const { system, ...result } of await runRound(inTurn(targets, round), seconds)) {
        for (const { rate, cores, cpu } of rows.map((protocol) => figures[protocol])) {
          rate.add(system.name, result.rate);
          cores.add(system.name, result.generatorCores);
          cpu.add(system.name, result.cpuUs);
        }
      }
    }
    for (const system of systems) figures.memory.add(system.name, await memoryOf(system));
  }
  return figures;
}

/** A cluster, and the clients of one shape and protocol. */
interface Target {
  readonly system: System;
  readonly connect: () => Promise<CallLoop>;
}

/** Runs rounds until each cluster has served a number of requests. */
async function warmUp(
  targets: readonly Target[],
  { requests, seconds }: { requests: number; seconds: number },
): Promise<void> {
  for (let left = requests; left > 0;) {
    const [first] = await runRound(targets, seconds);
    left -= first!.count;
  }
}

/** Loads clusters in short turns. The CPU time of each includes its work between its turns. */
async function runRound(targets: readonly Target[], seconds: number) {
  using owned = new DisposableStack();
  const loops: CallLoop[] = [];
  for (const { connect } of targets) loops.push(owned.use(await connect()));
  const watched = targets.map(({ system }) => ({ system, ranMs: watchCpu(system) }));
  return (await alternate(loops, seconds)).map((result, at) => {
    const { system, ranMs } = watched[at]!;
    return { ...result, system, cpuUs: 1_000 * ranMs() / result.count };
  });
}

function keysOf({ keys, json }: Shape): string[] {
  return Array.from({ length: keys }, (_, number) => `size-${json.length}/key-${number}`);
}

/** Encodes the requests of a shape for a cluster. */
function targetOf(
  shape: Shape,
  { protocol, system, tls }: { protocol: Protocol; system: System; tls: ClientTls },
): Target {
  const { json, clients } = shape;
  const isPut = shape.operation === "put";
  const target = <Call>(calls: Call[], connect: (endpoint: Endpoint) => Promise<Caller<Call>>) => ({
    system,
    async connect() {
      const leader = await system.leader();
      const { url } = shape.isAtFollower ? system.nodes.find((node) => node !== leader)! : leader;
      return await connectLoop({
        clients,
        inFlight: 1,
        connect: () => connect({ url, tls, token: system.token }),
        calls: () => anyOf(calls),
      });
    },
  });
  const requestOf = (key: string) => httpRequestOf(system, key, isPut ? json : undefined);
  const callOf = (key: string) =>
    isPut ? putCall(key, json) : { ...rangeCall(key), responseBytesMin: json.length };
  return protocol === "HTTP"
    ? target(keysOf(shape).map(requestOf), HttpCaller.connect)
    : target(keysOf(shape).map(callOf), GrpcCaller.connect);
}

/** Writes each key of a shape; to RaftKV as JSON. */
async function fill(
  system: System,
  { shape, tls }: { shape: Shape; tls: ClientTls },
): Promise<void> {
  const leader = await system.leader();
  using http = system.name === "etcd" ? null : await HttpCaller.connect({ url: leader.url, tls });
  for (const key of keysOf(shape)) {
    await (http?.call(httpRequestOf(system, key, shape.json)) ?? leader.put(key, shape.json));
  }
}
