// Shrinks a failing run, so that its cause is easier to find. It reruns the seed with a shorter
// fault phase and with fewer fault classes, and keeps each reduction that still violates the same
// invariant. The command line of the simulator uses it, for this simulator and for `sim/nodes`.

import type { PlanLimits } from "./plan.ts";
import { planOf } from "./plan.ts";
import { type RunOptions, runSeed, type SeedReport } from "./run.ts";

/** A failing run that was reduced to fewer faults or a shorter fault phase, and still fails. */
export interface Shrunk {
  /** The fault classes that were disabled, and the limit on the fault phase. */
  readonly limits: PlanLimits;
  /** The report of the reduced run. */
  readonly report: SeedReport;
}

/** The search for the shortest fault phase stops at this precision, in milliseconds. */
const FAULT_PHASE_PRECISION_MS = 100;

/**
 * Shrinks a failing run, and returns the smallest run found that still fails.
 *
 * @param report The report of the original run, which must contain a violation.
 * @param onAttempt Receives each smaller run that still fails.
 */
export function shrinkRun<Result>(
  report: SeedReport,
  options: RunOptions<Result>,
  onAttempt: (shrunk: Shrunk) => void = () => {},
): Promise<Shrunk> {
  const simulator: ShrinkableSimulator = {
    planOf,
    runSeed: (seed, limits) => runSeed(seed, { ...options, ...limits }),
  };
  return shrink(simulator, { report, limits: withoutUndefinedLimits(options) }, onAttempt);
}

/**
 * A simulator that can repeat a seed with fewer faults or a shorter fault phase, as `shrink`
 * requires.
 */
export interface ShrinkableSimulator {
  /** Returns the fault classes of a run, and the duration of its fault phase. */
  planOf(
    seed: number,
    limits: PlanLimits,
  ): { readonly faults: readonly string[]; readonly stormMs: number };
  /** Runs a seed within the limits. */
  runSeed(seed: number, limits: PlanLimits): Promise<SeedReport>;
}

/** Shrinks a failing run of any simulator, as {@linkcode shrinkRun} does. */
export async function shrink(
  simulator: ShrinkableSimulator,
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
    await bisectFaultPhaseDuration(
      stormMs,
      (stormMsMax) => attempt({ ...best.limits, stormMsMax }),
    );
    for (const fault of simulator.planOf(report.seed, best.limits).faults) {
      const without = [...best.limits.without ?? [], fault];
      await attempt({ ...best.limits, without });
    }
    if (best === before) return best;
  }
}

/** Bisects the duration of the fault phase, to find a short one that still fails. */
async function bisectFaultPhaseDuration(
  stormMs: number,
  stillFails: (stormMs: number) => Promise<boolean>,
): Promise<void> {
  let fails = stormMs;
  let holds = 0;
  while (fails - holds > FAULT_PHASE_PRECISION_MS) {
    const stormMsMax = Math.round((fails + holds) / 2);
    if (await stillFails(stormMsMax)) fails = stormMsMax;
    else holds = stormMsMax;
  }
}

function withoutUndefinedLimits({ without, stormMsMax }: PlanLimits): PlanLimits {
  return {
    ...(without === undefined ? {} : { without }),
    ...(stormMsMax === undefined ? {} : { stormMsMax }),
  };
}

/**
 * Whether both runs violate the same invariant. Numbers in its text, such as node ids, are ignored.
 */
function isSame(smaller: SeedReport, whole: SeedReport): boolean {
  const nameOf = ({ violation }: SeedReport) => violation?.invariant.replaceAll(/\d+/g, "");
  return smaller.violation !== null && nameOf(smaller) === nameOf(whole);
}
