// Loads that take short turns. The speed of a shared core can halve from one second to the next, so
// only such loads meet the same machine.

import type { LoadResult } from "./load.ts";

/** A turn has several requests of each client, and is short beside the changes of the machine. */
const TURN_SECONDS = 0.1;

/** The result of one or more turns of a load. */
export interface Throughput extends Pick<LoadResult, "rate" | "generatorCores"> {
  /** The number of responses. */
  readonly count: number;
}

/** A load whose clients stay connected between its turns. */
interface ConnectedLoad {
  run(seconds: number): Promise<Throughput>;
}

/** Runs one load at a time, until they have had `seconds` on average. Returns the result of each. */
export async function alternate(
  loads: readonly ConnectedLoad[],
  seconds: number,
): Promise<Throughput[]> {
  const sums = loads.map((load) => ({ load, count: 0, seconds: 0, generatorSeconds: 0 }));
  for (let leftSeconds = seconds * loads.length; leftSeconds > 0;) {
    for (const sum of sums) {
      const { count, rate, generatorCores } = await sum.load.run(TURN_SECONDS);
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
