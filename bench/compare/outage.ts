// The time without an accepted write when the leader is killed, falls silent, or is asked to stop.

import { until } from "../../tests/support/harness/until.ts";
import type { System, SystemNode } from "./system.ts";

const ATTEMPT_EVERY_MS = 10;
const PATIENCE_MS = 60_000;

/**
 * Ends the leader, and returns the milliseconds until the next accepted write. The connections of a
 * process that is killed close at once; those of a silent one stay open.
 */
export async function failover(system: System, how: "killed" | "silent"): Promise<number> {
  const leader = await system.leader();
  const others = system.nodes.filter((node) => node !== leader);
  const startMs = performance.now();
  const ended = how === "killed" ? leader.kill() : leader.pause();
  await accepted(others);
  const gapMs = performance.now() - startMs;
  await (ended ?? leader.kill());
  await comeBack(system, leader);
  return gapMs;
}

/**
 * Waits until one of the nodes accepts a write. Retries without waiting for earlier attempts: some
 * systems never answer a write that arrived while there was no leader.
 */
async function accepted(nodes: readonly SystemNode[]): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const attempt = () => {
    for (const node of nodes) node.put("failover", "after").then(resolve, () => {});
  };
  attempt();
  const attempts = setInterval(attempt, ATTEMPT_EVERY_MS);
  const patience = setTimeout(
    () => reject(new Error(`Cannot wait any longer for a write: ${PATIENCE_MS} ms are over`)),
    PATIENCE_MS,
  );
  try {
    await promise;
  } finally {
    clearInterval(attempts);
    clearTimeout(patience);
  }
}

/**
 * Asks the leader to stop while writers write to the other two nodes. Returns the longest time between
 * two accepted writes, in milliseconds; infinity if a write failed.
 */
export async function handOver(system: System): Promise<number> {
  const leader = await system.leader();
  const others = system.nodes.filter((node) => node !== leader);
  let [lastMs, gapMs, failed, running] = [performance.now(), 0, 0, true];
  const writers = others.flatMap((node) => [node, node]).map(async (node, at) => {
    while (running) {
      try {
        await node.put(`handover-${at}`, "value");
        const nowMs = performance.now();
        gapMs = Math.max(gapMs, nowMs - lastMs);
        lastMs = nowMs;
      } catch {
        failed += 1;
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
    }
  });
  const settle = () => new Promise((resolve) => setTimeout(resolve, 500));
  await settle();
  gapMs = 0;
  await leader.stop();
  await settle();
  await system.leader();
  running = false;
  await Promise.all(writers);
  await comeBack(system, leader);
  return failed > 0 ? Infinity : gapMs;
}

async function comeBack(system: System, node: SystemNode): Promise<void> {
  await node.start();
  await until(`${node.id} to serve again`, () => node.isHealthy());
  await system.leader();
}
