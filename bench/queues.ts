// The time from `enqueue` to the handler in a fast queue, alone and beside a backlog of slow jobs.
//
// Usage: deno task bench queues
//
// It alternates between two embedded stores on disk. In one, a listener with the default concurrency works
// through 100,000 jobs of a second each. The exit code is 1 if that more than doubles the median.

import { setTimeout as sleep } from "node:timers/promises";
import { type EmbeddedDenoKv, RaftKV } from "@raftkv/embed";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { quantile } from "./compare/statistics.ts";
import { figure, markdownOf } from "./compare/table.ts";
import { exitIfHelpIsWanted } from "./help.ts";

const BACKLOG = 100_000;
const SLOW_JOB_MS = 1_000;
const ROUNDS = 8;
const JOBS_PER_ROUND = 100;

exitIfHelpIsWanted(import.meta);
using directory = new TemporaryDirectory();
await using idle = await RaftKV.openKv({ directory: `${directory.path}/idle` });
await using busy = await RaftKV.openKv({ directory: `${directory.path}/busy` });
for (let count = 0; count < BACKLOG;) {
  const write = busy.atomic();
  do write.enqueue(count, { queue: "slow" }); while (++count % 500 > 0);
  await write.commit();
}
const [alone, beside]: [number[], number[]] = [[], []];
for (let round = 0; round < ROUNDS; round++) {
  alone.push(...await latenciesMsOf(idle));
  // The stores share a thread, so the slow listener runs only in the rounds of its own store.
  const stop = new AbortController();
  const slowJob = () => sleep(2 * SLOW_JOB_MS * Math.random());
  const listening = busy.listenQueue(slowJob, { queue: "slow", signal: stop.signal });
  beside.push(...await latenciesMsOf(busy));
  stop.abort();
  await listening;
}
const [idleMs, busyMs] = [alone, beside].map((all) =>
  [0.5, 0.9].map((share) => quantile(all.toSorted((a, b) => a - b), share))
) as [number[], number[]];
console.log(markdownOf(["Fast queue", "Unit", "Median", "90th percentile"], [
  ["Alone", "ms", ...idleMs.map(figure)],
  [`Beside ${BACKLOG.toLocaleString("en")} slow jobs`, "ms", ...busyMs.map(figure)],
]));
if (busyMs[0]! > 2 * idleMs[0]!) Deno.exitCode = 1;

async function latenciesMsOf(kv: EmbeddedDenoKv): Promise<number[]> {
  const stop = new AbortController();
  let onJob = () => {};
  const listening = kv.listenQueue(() => onJob(), { queue: "fast", signal: stop.signal });
  const latenciesMs: number[] = [];
  while (latenciesMs.length < JOBS_PER_ROUND) {
    await sleep(20);
    const startMs = performance.now();
    await Promise.all([
      new Promise<void>((resolve) => onJob = resolve),
      kv.enqueue(0, { queue: "fast" }),
    ]);
    latenciesMs.push(performance.now() - startMs);
  }
  stop.abort();
  await listening;
  return latenciesMs;
}
