// Shrinks a failing run to a shorter time of faults and fewer classes of faults, as long as it
// breaks the same invariant. What remains points to the cause.

import type { PlanLimits } from "./plan.ts";
import { planOf } from "./plan.ts";
import { type RunOptions, runSeed, type SeedReport } from "./run.ts";

/** A run that still fails. */
export interface Shrunk {
  /** Parts that were left out and cut short. */
  readonly limits: PlanLimits;
  /** Result of the smaller run. */
  readonly report: SeedReport;
}

/** Precision of the shortest time with faults, in milliseconds. */
const STORM_STEP_MS = 100;

/**
 * Shrinks a failing run.
 *
 * @param report Report of the whole run; it must have broken a promise.
 * @param onAttempt Receives each smaller run that still fails.
 */
export function shrinkRun<Result>(
  report: SeedReport,
  options: RunOptions<Result>,
  onAttempt: (shrunk: Shrunk) => void = () => {},
): Promise<Shrunk> {
  const simulator: Shrinkable = {
    planOf,
    runSeed: (seed, limits) => runSeed(seed, { ...options, ...limits }),
  };
  return shrink(simulator, { report, limits: limitsOf(options) }, onAttempt);
}

/** A simulator whose plans can be limited. */
export interface Shrinkable {
  /** Returns the classes of faults in a run, and their time. */
  planOf(
    seed: number,
    limits: PlanLimits,
  ): { readonly faults: readonly string[]; readonly stormMs: number };
  runSeed(seed: number, limits: PlanLimits): Promise<SeedReport>;
}

/** Shrinks a failing run of any simulator, as {@linkcode shrinkRun} does. */
export async function shrink(
  simulator: Shrinkable,
  whole: Shrunk,
  onAttempt: (shrunk: Shrunk) => void,
): Promise<Shrunk> {
  const { report } = whole;
  let best = whole;
  const attempt = async (limits: PlanLimits): Promise<boolean> => {
    const smaller = await simulator.runSeed(report.seed, limits);
    if (!isSame(smaller, report)) return false;
    best = { limits, report: smaller };
    onAttempt(best);
    return true;
  };
  for (;;) {
    const before = best;
    const { stormMs } = simulator.planOf(report.seed, best.limits);
    await shorten(stormMs, (stormMsMax) => attempt({ ...best.limits, stormMsMax }));
    for (const fault of simulator.planOf(report.seed, best.limits).faults) {
      const without = [...best.limits.without ?? [], fault];
      await attempt({ ...best.limits, without });
    }
    if (best === before) return best;
  }
}

/** Shortens the time with faults by halves. */
async function shorten(
  stormMs: number,
  stillFails: (stormMs: number) => Promise<boolean>,
): Promise<void> {
  let fails = stormMs;
  let holds = 0;
  while (fails - holds > STORM_STEP_MS) {
    const stormMsMax = Math.round((fails + holds) / 2);
    if (await stillFails(stormMsMax)) fails = stormMsMax;
    else holds = stormMsMax;
  }
}

function limitsOf({ without, stormMsMax }: PlanLimits): PlanLimits {
  return {
    ...(without === undefined ? {} : { without }),
    ...(stormMsMax === undefined ? {} : { stormMsMax }),
  };
}

/** Whether both runs break the same promise: by its name without numbers. */
function isSame(smaller: SeedReport, whole: SeedReport): boolean {
  const nameOf = ({ violation }: SeedReport) => violation?.invariant.replaceAll(/\d+/g, "");
  return smaller.violation !== null && nameOf(smaller) === nameOf(whole);
}
