// The choices of a seed before a run of whole nodes begins.

import { STATE_VERSIONS } from "@raftkv/core/kv";
import type { PlanLimits } from "@raftkv/sim";
import { Dice } from "./world/dice.ts";

/** The cluster, its settings, and what happens to it. */
export interface Plan {
  /** The number of members at the first start. */
  readonly founders: number;
  /** The number of members that join a single founder before the storm. */
  readonly joiners: number;
  /** Whether the nodes have `--heal on`. */
  readonly heals: boolean;
  /** The value of `--cluster-version-max` until a rolling restart removes it; null for none. */
  readonly versionMax: number | null;
  /** The value of `--snapshot-log-bytes-min`. */
  readonly snapshotLogBytes: number;
  /** The size of a segment of the log. With small ones, a short run rotates and compacts its log. */
  readonly segmentBytes: number;
  /** The value of `--history-revisions-max`; null for the default, which no run reaches. */
  readonly historyRevisions: number | null;
  /** Whether the nodes write scheduled backups. */
  readonly hasBackups: boolean;
  /** The usual time of a packet. */
  readonly latencyMs: number;
  /** The usual time of a sync. */
  readonly syncMs: number;
  /** The work between two readings of a node's clock. */
  readonly workMs: number;
  /** The mean time between two requests of the clients. */
  readonly requestMs: number;
  /** The mean time between two faults. */
  readonly faultMs: number;
  /** The mean time between the starts of two procedures. */
  readonly procedureMs: number;
  /** The time in which faults and procedures begin. */
  readonly stormMs: number;
  /** The names of the faults, procedures and disasters that may happen. */
  readonly faults: readonly string[];
}

/** Something that may happen in a run, by the name that `--without` takes. */
export interface Happening {
  /** Its name. */
  readonly name: string;
  /** Its description in the help. */
  readonly what: string;
  /** The share of the runs in which it may happen. */
  readonly share: number;
}

/** Draws the plan of a seed. Limits only take away from it. */
export function drawPlan(
  seed: number,
  happenings: readonly Happening[],
  { without = [], stormMsMax = Infinity }: PlanLimits,
): Plan {
  const dice = new Dice(seed, "plan");
  const versions = Object.values(STATE_VERSIONS)
    .filter((version) => version >= STATE_VERSIONS.extended && version < STATE_VERSIONS.latest);
  const size = dice.pick([1, 3, 3, 3, 3, 3, 3, 4, 5, 5])!;
  const founders = new Dice(seed, "growth").chance(0.3) ? 1 : size;
  // Each has its own generator, so that a further one changes no other choice of a seed.
  const drawn = happenings.filter(({ name, share }) => new Dice(seed, name).chance(share)).map((
    { name },
  ) => name);
  return {
    founders,
    joiners: size - founders,
    // A second store arises before a recovery only without healing.
    heals: dice.chance(drawn.includes("recover") ? 0.4 : 0.8),
    versionMax: dice.chance(0.2) ? dice.pick(versions)! : null,
    snapshotLogBytes: Math.round(dice.logUniform(2_000, 60_000)),
    segmentBytes: 16_384,
    hasBackups: dice.chance(drawn.includes("old-disks") ? 0.8 : 0.3),
    latencyMs: dice.logUniform(0.1, 8),
    syncMs: dice.logUniform(0.2, 15),
    workMs: dice.logUniform(0.002, 0.2),
    requestMs: dice.logUniform(60, 300),
    faultMs: dice.logUniform(1_000, 6_000),
    procedureMs: dice.logUniform(1_500, 5_000),
    stormMs: Math.min(stormMsMax, Math.round(dice.between(12_000, 30_000))),
    faults: drawn.filter((name) => !without.includes(name)),
    historyRevisions: dice.chance(0.2) ? 40 : null,
  };
}

/** Returns a plan in one line. */
export function describePlan(plan: Plan): string {
  return [
    `${plan.founders + plan.joiners} nodes`,
    ...plan.joiners > 0 ? ["grown from one"] : [],
    plan.heals ? "healing" : "heal off",
    ...plan.versionMax === null ? ["latest version"] : [`version ${plan.versionMax}`],
    ...plan.hasBackups ? ["scheduled backups"] : [],
    ...plan.historyRevisions === null ? [] : ["short history"],
    plan.faults.join(" ") || "no faults",
  ].join(", ");
}
