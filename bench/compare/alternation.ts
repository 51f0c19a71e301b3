// Loads that take short turns. The speed of a shared core can halve from one second to the next, so
// only such loads meet the same machine.

import type { CallLoop, Extent, LoopResult } from "./call_loop.ts";

/** A turn has several requests of each client, and is short beside the changes of the machine. */
const TURN_SECONDS = 0.1;

/**
 * Runs one load at a time, until they have had `seconds` on average. Returns the result of each. All send as
 * many requests as the first, so their clusters keep the same history and write the same snapshots.
 */
export async function alternate(
  loads: readonly Pick<CallLoop, "run">[],
  seconds: number,
): Promise<Pick<LoopResult, "count" | "rate" | "generatorCores">[]> {
  const sums = loads.map((load) => ({ load, count: 0, seconds: 0, generatorSeconds: 0 }));
  for (let leftSeconds = seconds * loads.length; leftSeconds > 0;) {
    let turn: Extent = { seconds: TURN_SECONDS };
    for (const sum of sums) {
      const { count, rate, generatorCores }: LoopResult = await sum.load.run(turn);
      turn = { count };
      const turnSeconds = count / rate;
      sum.count += count;
      sum.seconds += turnSeconds;
      sum.generatorSeconds += generatorCores * turnSeconds;
      leftSeconds -= turnSeconds;
    }
  }
  return sums.map(({ count, seconds, generatorSeconds }) => ({
    count,
    rate: count / seconds,
    generatorCores: generatorSeconds / seconds,
  }));
}
