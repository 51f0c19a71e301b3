// Counts the resources of a process, and judges their growth.

import { readdirSync } from "node:fs";
import { until } from "../support/harness/until.ts";

/** The directory of a scenario that all its processes share. It has the gauge and its files. */
export const SHARED = "/run/lasting";

/**
 * The flags of V8 for the gauge. Other threads and discarded bytecode would blur the heap's size. With
 * `--single-threaded`, Deno would run no finalizers.
 */
export const GAUGE_FLAGS = [
  "--expose-gc",
  "--single-threaded-gc",
  "--no-concurrent-recompilation",
  "--no-flush-bytecode",
];

const KIB = 2 ** 10;
const MIB = 2 ** 20;

/**
 * The growth that requests in flight, compiled code and the allocator explain. It does not depend on
 * the number of repetitions, so a longer run finds smaller leaks.
 */
const SLACK = {
  heapBytes: 400 * KIB,
  bufferBytes: 2 * MIB,
  residentBytes: 24 * MIB,
  descriptors: 12,
  threads: 6,
  lookups: 3,
  timers: 30,
  listeners: 100,
  logLines: 8,
  diskBytes: 2 * MIB,
  files: 2,
};

/** The copies of the store that snapshots and backups make and drop again (docs/sizing.md). */
const COPIES: Resources = { bufferBytes: 4, residentBytes: 4, diskBytes: 5 };

/** The resources of one process. Only nodes have a log and a disk. */
export type Resources = Partial<Record<keyof typeof SLACK, number>>;

/** Counts the resources of a process that has loaded the gauge, after a forced collection. */
export async function resourcesOf(pid: number): Promise<Resources> {
  const path = `${SHARED}/${pid}.json`;
  Deno.kill(pid, "SIGUSR2");
  const own = await until(`the gauge of ${pid}`, () => JSON.parse(Deno.readTextFileSync(path)));
  Deno.removeSync(path);
  const read = (name: string) => Deno.readTextFileSync(`/proc/${pid}/${name}`);
  const files = readdirSync(`/proc/${pid}/fd`).map((fd) => targetOf(`/proc/${pid}/fd/${fd}`));
  const udpSockets = read("net/udp").split("\n").map((line) => line.trim().split(/ +/)[9])
    .filter((inode) => files.includes(`socket:[${inode}]`));
  return {
    ...own,
    residentBytes: Number(/^RssAnon:\s+(\d+)/m.exec(read("status"))![1]) * KIB,
    descriptors: files.length,
    threads: readdirSync(`/proc/${pid}/task`).length,
    lookups: Math.max(own.lookups, udpSockets.length),
  };
}

/** Returns null for a descriptor that has just been closed. */
function targetOf(link: string): string | null {
  try {
    return Deno.readLinkSync(link);
  } catch {
    return null;
  }
}

/** Returns the growth of each resource between two readings. */
export function growthOf(before: Resources, after: Resources): Resources {
  return Object.fromEntries(namesIn(before).map((name) => [name, after[name]! - before[name]!]));
}

/** Returns the resources whose growth exceeds their slack and the copies of a store of this size. */
export function excessesOf(growth: Resources, storeBytes: number): string[] {
  const limitOf = (name: keyof Resources) => SLACK[name] + (COPIES[name] ?? 0) * storeBytes;
  return namesIn(growth).filter((name) => !(growth[name]! <= limitOf(name)));
}

function namesIn(resources: Resources): (keyof Resources)[] {
  return Object.keys(resources) as (keyof Resources)[];
}
