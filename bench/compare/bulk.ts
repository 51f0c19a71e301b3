// A store with many keys: its memory, the time of a restart after a kill, the effect of a snapshot on
// writers, and the time that a new member needs.

import { until } from "../../tools/harness/until.ts";
import { timeOf, VALUE } from "./load.ts";
import { openLoop, type OpenLoopResult } from "./open_loop.ts";
import { RaftKvSystem } from "./raftkv_system.ts";
import { Samples } from "./samples.ts";
import type { Field } from "./suite.ts";
import { memoryOf, type System, type SystemNode } from "./system.ts";
import type { Row } from "./table.ts";

/** The name of the key of this number; all are of one length. */
export function bulkKey(number: number): string {
  return `bulk-${`${number}`.padStart(8, "0")}`;
}

/** Fills a new cluster of each system, one at a time, and measures it. */
export async function* largeStoreRows(field: Field): AsyncGenerator<Row> {
  const { starts, scale: { keys, rounds }, onStep } = field;
  if (keys === 0) return;
  const [filling, memory, restart] = [new Samples(), new Samples(), new Samples()];
  const underLoad = new Map<string, Samples>();
  for (const start of starts) {
    await using system = await start();
    const { name } = system;
    onStep(`${name}: filling in ${keys} keys`);
    filling.add(name, await timeOf(() => fill(system, keys)));
    await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
    memory.add(name, await memoryOf(system));
    onStep(`${name}: killing and starting a node`);
    const follower = await followerOf(system);
    for (let round = 0; round < Math.min(rounds, RESTARTS_MAX); round++) {
      await follower.kill();
      restart.add(name, await timeOf(() => startAgain(follower)));
    }
    if (system instanceof RaftKvSystem) await measureUnderLoad(system, field, underLoad);
  }
  const label = `${keys.toLocaleString("en-US")} keys`;
  yield filling.row({ work: `Writing ${label}`, unit: "s" });
  yield memory.row({ work: `Memory of a node, ${label}`, unit: "MiB" });
  yield restart.row({ work: `Restart after \`kill -9\`, ${label}`, unit: "s" });
  for (const [name, samples] of underLoad) {
    const [work = "", unit = ""] = name.split("\t");
    yield samples.row({ work, unit });
  }
}

/** Time for a system to finish what a load left to do, before its memory counts. */
const IDLE_MS = 5_000;

const RESTARTS_MAX = 3;

/** Operations of one transaction: the most that etcd takes by default. */
const PAIRS_PER_CALL = 128;
const CALLS_AT_ONCE = 16;

const WRITES_PER_SECOND = 500;

/** Writes every key once. */
export async function fill(system: System, keys: number): Promise<void> {
  const leader = await system.leader();
  let next = 0;
  const worker = async () => {
    while (next < keys) {
      const first = next;
      next = Math.min(keys, first + PAIRS_PER_CALL);
      const numbers = Array.from({ length: next - first }, (_, at) => first + at);
      await leader.putAll(numbers.map((number) => [bulkKey(number), VALUE] as const));
    }
  };
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, worker));
}

/** Measures snapshots of the leader, and then a new member, while the leader takes writes. */
async function measureUnderLoad(
  system: RaftKvSystem,
  { scale, onStep }: Field,
  figures: Map<string, Samples>,
): Promise<void> {
  const leader = await system.leader();
  let written = 0;
  const writeDuring = async (work: Promise<unknown>): Promise<OpenLoopResult> => {
    let isOver = false;
    const write = () => leader.put(bulkKey(written++ * 7919 % scale.keys), VALUE);
    const load = openLoop(write, { rate: WRITES_PER_SECOND, seconds: 0, isOver: () => isOver });
    await work.finally(() => isOver = true);
    const result = await load;
    if (result.failed > 0) throw new Error(`Cannot use a load: ${result.failed} writes failed`);
    return result;
  };
  const idle = () => new Promise((resolve) => setTimeout(resolve, 2_000 * scale.seconds));
  const add = (work: string, unit: string, figure: number) =>
    figures.getOrInsert(`${work}\t${unit}`, new Samples()).add(system.name, figure);
  await writeDuring(idle());
  for (let round = 1; round <= scale.rounds; round++) {
    onStep(`${system.name}: writing during a snapshot, round ${round} of ${scale.rounds}`);
    const calm = await writeDuring(idle());
    const snapshot = timeOf(() => system.snapshot(leader));
    const busy = await writeDuring(snapshot);
    add("Snapshot", "s", await snapshot);
    add("Put latency p99 without a snapshot", "ms", calm.p99Ms);
    add("Put latency p99 during a snapshot", "ms", busy.p99Ms);
    add("Longest put without a snapshot", "ms", calm.maxMs);
    add("Longest put during a snapshot", "ms", busy.maxMs);
  }
  onStep(`${system.name}: replacing a member`);
  const follower = await followerOf(system);
  const catchUp = timeOf(() => system.replace(follower).then(ready));
  const { p99Ms } = await writeDuring(catchUp);
  add("New member catches up", "s", await catchUp);
  add("Put latency p99 meanwhile", "ms", p99Ms);
}

async function followerOf(system: System): Promise<SystemNode> {
  const leader = await system.leader();
  return system.nodes.find((each) => each !== leader)!;
}

async function startAgain(node: SystemNode): Promise<void> {
  await node.start();
  await ready(node);
}

async function ready(node: SystemNode): Promise<void> {
  await until(`${node.id} to serve`, () => node.isHealthy(), { waitMsMax: 900_000 });
}
