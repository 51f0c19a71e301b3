/**
 * RaftKV and etcd under the same loads of gRPC, in one run: `deno task bench etcd`.
 *
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { Site } from "../tools/harness/site.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { startEtcd } from "./compare/etcd_system.ts";
import { callOf, GrpcClient, putAllCall, putCall, rangeCall } from "./compare/grpc.ts";
import { closedLoop, requestOf } from "./compare/h2load.ts";
import { keyOf, type LoadResult, VALUE } from "./compare/load.ts";
import { startRaftKv } from "./compare/raftkv_system.ts";
import { PLAIN } from "./compare/setup.ts";
import { spreadOf } from "./compare/statistics.ts";
import type { System } from "./compare/system.ts";
import { type Row, tableOf } from "./compare/table.ts";
import { updateLoop } from "./compare/update_loop.ts";

const HELP = `RaftKV and etcd under the same loads of gRPC: three processes each, on this machine

Usage: deno task bench etcd [--rounds N] [--seconds N]

  --rounds N   rounds of each load, the systems in turn, after one to warm up (5)
  --seconds N  seconds of each load (3)

It needs etcd and h2load: apt-get install etcd-server nghttp2-client`;

const TASK = "bench etcd";
const [CLIENTS, LISTED_KEYS, PAGE_KEYS] = [64, 100_000, 500];

/** A line of the table, and the load that it comes from. */
interface Work {
  readonly work: string;
  readonly figure: "rate" | "p50Ms";
  readonly prepare?: (url: string) => Promise<void>;
  readonly run: (url: string, seconds: number) => Promise<LoadResult>;
}

const MANY = { clients: CLIENTS, inFlight: 1 };
const PAGE = {
  ...callOf("range", { key: "/list/", rangeEnd: "/list0", limit: PAGE_KEYS }),
  responseBytesMin: PAGE_KEYS * VALUE.length,
};

const WORKS: readonly Work[] = [{
  work: `Put, ${CLIENTS} clients`,
  figure: "rate",
  run: (url, seconds) =>
    closedLoop(url, { ...MANY, seconds, request: requestOf(putCall(keyOf(1), VALUE)) }),
}, {
  work: `Range of one key, ${CLIENTS} clients`,
  figure: "rate",
  run: (url, seconds) =>
    closedLoop(url, { ...MANY, seconds, request: requestOf(rangeCall(keyOf(1))) }),
}, {
  work: `Compare and put, ${CLIENTS} clients`,
  figure: "rate",
  run: (url, seconds) => updateLoop(url, { ...MANY, seconds }),
}, {
  work: "Page of 500 among 100,000 keys with count, p50",
  figure: "p50Ms",
  prepare: fillList,
  run: (url, seconds) =>
    closedLoop(url, { clients: 1, inFlight: 1, seconds, request: requestOf(PAGE) }),
}];

const flags = parseArgs(Deno.args, {
  boolean: ["help"],
  string: ["rounds", "seconds"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else {
  const scale = readFlags(TASK, () => ({
    rounds: parseInteger("rounds", { text: flags.rounds, base: 5, min: 1 }),
    seconds: parseInteger("seconds", { text: flags.seconds, base: 3, min: 1 }),
  }));
  await using site = new Site();
  await using etcd = await startEtcd({ ...PLAIN, site });
  await using raftKv = await startRaftKv({ ...PLAIN, site });
  const { etcdserver } = await (await fetch(`${etcd.nodes[0]!.url}/version`)).json();
  const rows: Row[] = [];
  for (const work of WORKS) rows.push(await measure(work, { ...scale, systems: [raftKv, etcd] }));
  console.log(`etcd ${etcdserver}, Deno ${Deno.version.deno}\n\n${tableOf(rows)}`);
}

async function measure(
  { work, figure, prepare, run }: Work,
  { systems, rounds, seconds }: { systems: readonly System[]; rounds: number; seconds: number },
): Promise<Row> {
  const figures = new Map(systems.map(({ name }) => [name, [] as number[]]));
  for (let round = 0; round <= rounds; round++) {
    for (const system of systems) {
      const { url } = await system.leader();
      if (round === 0) await prepare?.(url);
      const result = await run(url, seconds);
      console.error(`${work}, round ${round}, ${system.name}: ${result[figure].toFixed(1)}`);
      if (round > 0) figures.get(system.name)!.push(result[figure]);
    }
  }
  return {
    work,
    unit: figure === "rate" ? "1/s" : "ms",
    figures: Object.fromEntries([...figures].map(([name, all]) => [name, spreadOf(all)])),
    generatorCores: {},
  };
}

async function fillList(url: string): Promise<void> {
  const client = new GrpcClient(url);
  try {
    for (let first = 0; first < LISTED_KEYS; first += 125) {
      const keys = Array.from({ length: 125 }, (_, at) => `/list/${keyOf(first + at)}`);
      await client.send(putAllCall(keys.map((key) => [key, VALUE])));
    }
  } finally {
    client.close();
  }
}
