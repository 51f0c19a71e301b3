/**
 * The cost of watches of etcd's API on the leaders of RaftKV and of etcd, in one run: `deno task bench watches`.
 * It needs Linux and etcd.
 *
 * @module
 */
import { GrpcClient } from "../tests/server/etcd/protocol/grpc_client.ts";
import { Site } from "../tools/harness/site.ts";
import { startEtcd } from "./compare/etcd_system.ts";
import { startRaftKv } from "./compare/raftkv_system.ts";
import { PLAIN } from "./compare/setup.ts";
import type { SystemNode } from "./compare/system.ts";

const WATCHES = 100_000;
const PUTS = 10_000;
/** The requests that a client sends before it reads their responses. */
const BATCH = 50;

const figures: Record<string, Record<string, number>> = {};
for (const start of [startRaftKv, startEtcd]) {
  await using site = new Site();
  await using system = await start({ ...PLAIN, site });
  for (const [row, figure] of Object.entries(await measure(await system.leader()))) {
    (figures[row] ??= {})[system.name] = Math.round(figure);
  }
}
console.table(figures);

async function measure({ url, pid }: SystemNode): Promise<Record<string, number>> {
  await using client = new GrpcClient(url);
  const cpuMsOf = async (work: () => Promise<void>) => {
    const startMs = cpuMs(pid!);
    await work();
    return cpuMs(pid!) - startMs;
  };
  /** Returns the microseconds of a put, until a stream has had the events of some watches. */
  const putWith = async (watches: number) => {
    const stream = client.open("watch");
    for (let at = 0; at < watches; at++) await stream.send({ createRequest: { key: "k" } }).next();
    const puts = PUTS / Math.max(1, watches / 10);
    const ms = await cpuMsOf(async () => {
      for (let done = 0; done < puts; done += BATCH) {
        await Promise.all(Array.from({ length: BATCH }, () => client.call("put", { key: "k" })));
        for (let left = BATCH * watches; left > 0;) left -= (await stream.next())!.events.length;
      }
    });
    stream.stream.close();
    return 1_000 * ms / puts;
  };
  const startMib = residentMib(pid!);
  const stream = client.open("watch");
  const createMs = await cpuMsOf(async () => {
    for (let first = 0; first < WATCHES; first += 20 * BATCH) {
      for (let at = 0; at < 20 * BATCH; at++) {
        stream.send({ createRequest: { key: `w/${first + at}` } });
      }
      for (let at = 0; at < 20 * BATCH; at++) await stream.next();
    }
  });
  const createMib = residentMib(pid!) - startMib;
  stream.stream.close();
  // The first round warms up.
  await putWith(1);
  return {
    "Create 100,000 watches, ms of CPU": createMs,
    "Create 100,000 watches, MiB more": createMib,
    "Create 100,000 watches, MiB in all": startMib + createMib,
    "Put without a watch, µs of CPU": await putWith(0),
    "Put with 1 watch, µs of CPU": await putWith(1),
    "Put with 100 watches, µs of CPU": await putWith(100),
  };
}

/** Returns the CPU time of all threads of a process. The kernel counts it in ticks of 10 ms. */
function cpuMs(pid: number): number {
  const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ");
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

function residentMib(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) / 1_024;
}
