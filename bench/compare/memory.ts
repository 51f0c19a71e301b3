// The load of a small machine: steady writes over a few keys, for as long as the history needs to
// reach its full length.

import { openLoop } from "./open_loop.ts";
import type { System } from "./system.ts";

const KEYS = 20_000;
const VALUE = "v".repeat(400);
const RATE = 2_000;
/** RaftKV's default. */
const REVISIONS_KEPT = 100_000;
/** Writes between two compactions of a system that leaves them to its users. */
const COMPACT_EVERY = 10_000;

/** Writes at a fixed rate, so that every system does the same work. */
export async function writeSteadily(system: System, seconds: number): Promise<void> {
  const leader = await system.leader();
  const write = async (number: number) => {
    if (number % COMPACT_EVERY === 0) await system.compact?.(REVISIONS_KEPT);
    await leader.put(`small-${number * 7919 % KEYS}`, VALUE);
  };
  const { failed } = await openLoop(write, { rate: RATE, seconds });
  if (failed > 0) throw new Error(`Cannot use a load: ${failed} writes failed`);
}
