// The texts about runs.

import type { PlanLimits, SeedReport, Shrunk } from "@raftkv/sim";
import type { SimulatorName } from "./simulators.ts";

/** The default port of `deno task playground`. */
export const PLAYGROUND_PORT = 8010;

/** One line for one seed. */
export function seedLine(report: SeedReport): string {
  const { seed, plan, virtualMs, digest, answered, violation } = report;
  const end = violation === null ? "ok  " : "FAIL";
  const run = `${seconds(virtualMs)} s, ${answered} answered, ${digest}`;
  return `seed ${`${seed}`.padEnd(6)} ${end} ${run}, ${plan}`;
}

/** Everything about a seed that failed. */
export function failureLines(simulator: SimulatorName, { report, limits }: Shrunk): string[] {
  const { plan, violation, lastEvents } = report;
  if (violation === null) return [];
  return [
    "",
    `the last ${lastEvents.length} events`,
    ...lastEvents.map((line) => `  ${line}`),
    "",
    `Broken: ${violation.invariant}`,
    ...violation.evidence.split("\n").map((line) => `  ${line}`),
    `Drawn:  ${plan}`,
    `Again:  deno task sim ${planFlags(simulator, { report, limits })}`,
    ...simulator === "replicas"
      ? [`Watch:  deno task playground, then ${playgroundLink(report, limits)}`]
      : [],
  ];
}

/** The link that opens a run at its end in the playground of the working tree. */
export function playgroundLink({ seed, digest }: SeedReport, limits: PlanLimits): string {
  const { without = [], stormMsMax } = limits;
  const fields = [`seed=${seed}`];
  if (without.length > 0) fields.push(`without=${without.join(",")}`);
  if (stormMsMax !== undefined) fields.push(`storm-ms=${stormMsMax}`);
  return `http://127.0.0.1:${PLAYGROUND_PORT}/#${fields.join("&")}&digest=${digest}`;
}

/** The flags that run a seed again within these limits. */
export function planFlags(simulator: SimulatorName, { report, limits }: Shrunk): string {
  const { without = [], stormMsMax } = limits;
  const flags = [...simulator === "replicas" ? [] : [`--${simulator}`], `--seed ${report.seed}`];
  if (without.length > 0) flags.push(`--without ${without.join(",")}`);
  if (stormMsMax !== undefined) flags.push(`--storm-ms ${stormMsMax}`);
  return flags.join(" ");
}

/** Milliseconds as seconds. */
export function seconds(ms: number): string {
  return (ms / 1_000).toFixed(1);
}
