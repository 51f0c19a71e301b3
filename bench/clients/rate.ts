// The loop of a load, in Deno or in Node.

import process from "node:process";
import { createInterface } from "node:readline";

/** One function for each caller. It makes one call, and rejects if the result is wrong. */
export type Callers = readonly (() => Promise<unknown>)[];

/** The uncounted time before a load, as a share of its length. An idle client must connect again. */
const LEAD_IN_SHARE = 0.2;

/**
 * Runs loads of the form WORK,SECONDS, and prints the calls in a second of each. If none is given,
 * each line of standard input is one.
 */
export async function printRates(
  loads: readonly string[],
  prepare: (work: string) => Promise<Callers>,
): Promise<void> {
  for await (const load of loads.length > 0 ? loads : createInterface({ input: process.stdin })) {
    const fields = load.split(",");
    const seconds = Number(fields.pop());
    if (!(seconds > 0)) throw new RangeError(`Cannot parse the load "${load}"`);
    const callers = await prepare(fields.join());
    await rateOf(callers, LEAD_IN_SHARE * seconds);
    console.log(String(await rateOf(callers, seconds)));
  }
}

/** Lets each caller call until the time is over. Rejects if a call fails. */
async function rateOf(callers: Callers, seconds: number): Promise<number> {
  const startMs = performance.now();
  const elapsedSeconds = () => (performance.now() - startMs) / 1_000;
  let count = 0;
  await Promise.all(callers.map(async (call) => {
    do {
      await call();
      count += 1;
    } while (elapsedSeconds() < seconds);
  }));
  return count / elapsedSeconds();
}
