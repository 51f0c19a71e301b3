// The CPU time of a cluster, from Linux's scheduler.

import { setTimeout as sleep } from "node:timers/promises";
import type { SystemNode } from "./system.ts";

/** The processes of a system. */
interface Processes {
  readonly nodes: readonly Pick<SystemNode, "pid">[];
}

/** Returns a function that returns the milliseconds for which all threads of all nodes have run since. */
export function watchCpu({ nodes }: Processes): () => number {
  const threads = () => new Map(nodes.flatMap(({ pid }) => runningTimesOf(pid!)));
  const before = threads();
  return () => threads().entries().reduce((sum, [id, ms]) => sum + ms - (before.get(id) ?? 0), 0);
}

/** Waits, and returns the milliseconds for which the nodes ran in each second. */
export async function cpuShareOf(system: Processes, seconds: number): Promise<number> {
  const ranMs = watchCpu(system);
  await sleep(1_000 * seconds);
  return ranMs() / seconds;
}

/** Returns the milliseconds for which each thread of a process has run. */
function runningTimesOf(pid: number): [thread: string, runningMs: number][] {
  return [...Deno.readDirSync(`/proc/${pid}/task`)].flatMap(({ name }) => {
    try {
      const [runningNs] = Deno.readTextFileSync(`/proc/${pid}/task/${name}/schedstat`).split(" ");
      return [[name, Number(runningNs) / 1e6]];
    } catch {
      // The thread has ended.
      return [];
    }
  });
}

/** A cluster that runs for longer in a second is not idle. One node takes more for a snapshot. */
const IDLE_MS_MAX = 150;
const SETTLE_CHECKS_MAX = 150;

/**
 * Waits for the snapshots that RaftKV's loads have begun, so that they take no time from the next load. To
 * stop the processes instead would leave their periodic work to their next round.
 */
export async function settle(systems: readonly Processes[]): Promise<void> {
  for (let checks = 0; checks < SETTLE_CHECKS_MAX; checks++) {
    const shares = await Promise.all(systems.map((system) => cpuShareOf(system, 0.2)));
    if (Math.max(...shares) <= IDLE_MS_MAX) return;
  }
}
