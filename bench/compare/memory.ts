// The load of a small machine: steady writes over a few keys, for as long as the history needs to
// reach its full length.

import { setTimeout as sleep } from "node:timers/promises";
import type { System } from "./system.ts";

const KEYS = 20_000;
const VALUE = "v".repeat(400);
const RATE = 2_000;
/** The most writes in flight. Without a limit, the backlog of a slow system would count as its memory. */
const WRITERS = 64;
/** RaftKV's default. */
const REVISIONS_KEPT = 100_000;
/** Writes between two compactions of a system that leaves them to its users. */
const COMPACT_EVERY = 10_000;

/** Writes at a fixed rate. A system that falls behind takes longer, so that all do the same work. */
export async function writeSteadily(system: System, seconds: number): Promise<void> {
  const leader = await system.leader();
  const startMs = performance.now();
  let next = 0;
  const writer = async () => {
    while (next < RATE * seconds) {
      const number = next++;
      const earlyMs = startMs + 1_000 * number / RATE - performance.now();
      if (earlyMs > 0) await sleep(earlyMs);
      if (number % COMPACT_EVERY === 0) await system.compact?.(REVISIONS_KEPT);
      await leader.put(`small-${number * 7919 % KEYS}`, VALUE);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}
