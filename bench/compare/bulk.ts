// A store with many keys: its memory, the time of a restart after a kill, the effect of a snapshot on
// writers, and the time that a new member needs.

import { until } from "../../tests/support/harness/until.ts";
import { settle } from "./cpu_time.ts";
import { timeOf, VALUE } from "./load.ts";
import { openLoop, type OpenLoopResult } from "./open_loop.ts";
import { RaftKvSystem } from "./raftkv_system.ts";
import { inTurn, Samples } from "./samples.ts";
import type { Field, Scale } from "./suite.ts";
import { memoryOf, type System, type SystemNode } from "./system.ts";
import type { Row } from "./table.ts";

/** The name of the key of this number; all are of one length. */
export function bulkKey(number: number): string {
  return `bulk-${`${number}`.padStart(8, "0")}`;
}

/** Fills and measures a new cluster of each system in each round, one at a time. */
export async function* largeStoreRows({ starts, scale, onStep }: Field): AsyncGenerator<Row> {
  if (scale.keys === 0) return;
  const rows = new Map<string, { readonly unit: string; readonly samples: Samples }>();
  for (let round = 1; round <= scale.rounds; round++) {
    for (const start of inTurn(starts, round)) {
      await using system = await start();
      onStep(`${system.name}: a store of ${scale.keys} keys, round ${round} of ${scale.rounds}`);
      for await (const [work, unit, figure] of measure(system, scale)) {
        rows.getOrInsert(work, { unit, samples: new Samples() }).samples.add(system.name, figure);
      }
    }
  }
  for (const [work, { unit, samples }] of rows) yield samples.row({ work, unit });
}

type Figure = readonly [work: string, unit: string, figure: number];

async function* measure(system: System, scale: Scale): AsyncGenerator<Figure> {
  const label = `${scale.keys.toLocaleString("en-US")} keys`;
  yield [`Writing ${label}`, "s", await timeOf(() => fill(system, scale.keys))];
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  yield [`Memory of a node, ${label}`, "MiB", await memoryOf(system)];
  const follower = await followerOf(system);
  await follower.kill();
  yield [`Restart after \`kill -9\`, ${label}`, "s", await timeOf(() => startAgain(follower))];
  if (system instanceof RaftKvSystem) yield* measureUnderLoad(system, scale);
}

/** Time for a system to finish what a load left to do, before its memory counts. */
const IDLE_MS = 5_000;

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

/** Measures a snapshot of the leader, and then a new member, while the leader takes writes. */
async function* measureUnderLoad(system: RaftKvSystem, scale: Scale): AsyncGenerator<Figure> {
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
  // The snapshots that the filling and the restart have caused must be over.
  await settle([system]);
  await writeDuring(idle());
  const calm = await writeDuring(idle());
  const snapshot = timeOf(() => system.snapshot(leader));
  const busy = await writeDuring(snapshot);
  yield ["Snapshot", "s", await snapshot];
  yield ["Put latency p99 without a snapshot", "ms", calm.p99Ms];
  yield ["Put latency p99 during a snapshot", "ms", busy.p99Ms];
  yield ["Longest put without a snapshot", "ms", calm.maxMs];
  yield ["Longest put during a snapshot", "ms", busy.maxMs];
  const follower = await followerOf(system);
  const catchUp = timeOf(() => system.replace(follower).then(ready));
  const { p99Ms } = await writeDuring(catchUp);
  yield ["New member catches up", "s", await catchUp];
  yield ["Put latency p99 meanwhile", "ms", p99Ms];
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
