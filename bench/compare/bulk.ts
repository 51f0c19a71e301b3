/**
 * A store with many keys: its memory, the time of a restart after a kill, and the effect of a
 * snapshot on writers.
 *
 * @module
 */

import { until } from "../../tools/harness/until.ts";
import { send } from "./http_call.ts";
import { openLoop, type OpenLoopResult } from "./open_loop.ts";
import { Samples } from "./samples.ts";
import { memoryOf, type System, type SystemNode } from "./system.ts";
import type { Row } from "./table.ts";

/** Keys and values of one shape. */
export interface Filling {
  readonly keys: number;
  readonly valueBytes: number;
}

/** Bytes of all keys and values of a filling. */
export function rawBytesOf({ keys, valueBytes }: Filling): number {
  return keys * (bulkKey(0).length + valueBytes);
}

/** The name of the key of this number; all are of one length. */
export function bulkKey(number: number): string {
  return `bulk-${`${number}`.padStart(8, "0")}`;
}

/** Fills each system, and measures it. */
export async function* largeStoreRows(
  systems: readonly System[],
  { keys, seconds, onStep }: {
    readonly keys: number;
    readonly seconds: number;
    readonly onStep: (what: string) => void;
  },
): AsyncGenerator<Row> {
  const filling = { keys, valueBytes: 256 };
  const rawMebibytes = rawBytesOf(filling) / 2 ** 20;
  const [memory, times, starts] = [new Samples(), new Samples(), new Samples()];
  const raftkv = systems.find(({ name }) => name === "RaftKV") as System;
  const before = await putRate(raftkv, seconds);
  for (const system of systems) {
    const { name } = system;
    onStep(`${name}: filling in ${keys} keys`);
    await fill(system, filling);
    await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
    const mebibytes = await memoryOf(system);
    memory.add(name, mebibytes);
    times.add(name, mebibytes / rawMebibytes);
    onStep(`${name}: killing and starting a node`);
    starts.add(name, await startAgain(system));
  }
  const after = await putRate(raftkv, seconds);
  const label = `${keys.toLocaleString("en-US")} keys`;
  yield memory.row({ work: `Memory of a node, ${label}`, unit: "MiB" });
  yield times.row({ work: "Memory relative to the size of the data", unit: "times" });
  yield starts.row({
    work: `Restart after \`kill -9\`, ${label}`,
    unit: "ms",
  });
  const ownRow = (work: string, { unit, figure }: OwnFigure) => {
    const own = new Samples();
    own.add("RaftKV", figure);
    return own.row({ work, unit });
  };
  const cost = { unit: "times", figure: before / after };
  yield ownRow(`PUT time, ${label} relative to 10,000`, cost);
  onStep("RaftKV: writing during a snapshot");
  const { calm, beside } = await snapshotEffect(raftkv, {
    keys,
    snapshotLogBytesMin: 64 * 1024 * 1024,
    seconds: Math.max(10, seconds),
  });
  const stall = { unit: "ms", figure: beside.stallMs };
  yield ownRow("Longest stall during a snapshot", stall);
  yield ownRow("Longest stall without a snapshot", { unit: "ms", figure: calm.stallMs });
  const slower = { unit: "times", figure: beside.writes.p99Ms / calm.writes.p99Ms };
  yield ownRow("PUT latency p99, slowdown during a snapshot", slower);
}

/** A figure that only RaftKV has, and its bound. */
interface OwnFigure {
  readonly unit: string;
  readonly figure: number;
}

/** Time for a system to finish what a load left to do, before its memory counts. */
const IDLE_MS = 5_000;

async function putRate(raftkv: System, seconds: number): Promise<number> {
  const { RaftKV } = await raftkv.load({ operation: "put", clients: 64, inFlight: 1, seconds });
  return RaftKV?.rate ?? NaN;
}

/** Operations of one transaction: the most that etcd takes by default. */
const PAIRS_PER_CALL = 128;
const CALLS_AT_ONCE = 16;

/** Writes every key once. */
async function fill(system: System, { keys, valueBytes }: Filling): Promise<void> {
  const leader = await system.leader();
  const value = "v".repeat(valueBytes);
  let next = 0;
  const worker = async () => {
    while (next < keys) {
      const first = next;
      next = Math.min(keys, first + PAIRS_PER_CALL);
      const numbers = Array.from({ length: next - first }, (_, at) => first + at);
      await leader.putAll(numbers.map((number) => [bulkKey(number), value] as const));
    }
  };
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, worker));
}

/** Kills a follower and starts it again; returns the milliseconds until it serves. */
async function startAgain(system: System): Promise<number> {
  const leader = await system.leader();
  const node = system.nodes.find((each) => each !== leader) as SystemNode;
  await node.kill();
  const startMs = performance.now();
  await node.start();
  await until(`${node.name} to serve again`, () => node.isHealthy());
  return performance.now() - startMs;
}

/** Latencies of a leader under load. */
interface Answered {
  readonly writes: OpenLoopResult;
  /** The longest latency of a request that needs no disk, in milliseconds. */
  readonly stallMs: number;
}

/** The same load without a snapshot and during one. */
interface SnapshotEffect {
  readonly calm: Answered;
  readonly beside: Answered;
}

const WRITES_PER_SECOND = 500;
const PROBES_PER_SECOND = 500;
const ASK_EVERY_MS = 200;

/** Makes RaftKV's leader write a snapshot of a filled store, and measures from outside. */
async function snapshotEffect(
  system: System,
  { keys, snapshotLogBytesMin, seconds }: {
    readonly keys: number;
    readonly snapshotLogBytesMin: number;
    readonly seconds: number;
  },
): Promise<SnapshotEffect> {
  const leader = await system.leader();
  const value = "w".repeat(256);
  const write = (number: number) => leader.put(bulkKey(number * 7919 % keys), value);
  const probe = () => send(leader.url, { method: "GET", path: "/health", body: "" });
  const answered = async (isOver: () => boolean): Promise<Answered> => {
    const [writes, probes] = await Promise.all([
      openLoop(write, { rate: WRITES_PER_SECOND, seconds, isOver }),
      openLoop(probe, { rate: PROBES_PER_SECOND, seconds, isOver }),
    ]);
    return { writes, stallMs: probes.maxMs };
  };
  const calm = await answered(() => true);
  const before = await snapshotIndexOf(leader.url);
  // Fills the log up to the next snapshot, with a few large values.
  const large = "x".repeat(512 * 1024);
  for (let bytes = 0; bytes <= snapshotLogBytesMin; bytes += large.length) {
    await leader.put("large", large);
  }
  let isSaved = false;
  const [beside] = await Promise.all([
    answered(() => isSaved),
    until("the snapshot to be written", async () => {
      await new Promise((resolve) => setTimeout(resolve, ASK_EVERY_MS));
      return await snapshotIndexOf(leader.url) > before;
    }).finally(() => {
      isSaved = true;
    }),
  ]);
  return { calm, beside };
}

async function snapshotIndexOf(url: string): Promise<number> {
  const response = await fetch(`${url}/cluster/status`);
  const { nodeId, nodes } = await response.json();
  return nodes.find((node: { id: string }) => node.id === nodeId).snapshotIndex;
}
