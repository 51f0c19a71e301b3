// What an operator sees of simulated nodes whose disks are in trouble.

import { runHealth } from "../../../sim/nodes/operator/health.ts";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import type { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";

/** Returns the members that do not lead. */
export function followersOf({ members, leader }: VirtualCluster): readonly Machine[] {
  return [...members].filter((machine) => machine !== leader);
}

/** Returns the problems that `health` names, without their figures and without those of the site's settings. */
export async function problemsOf(operator: Operator): Promise<readonly string[]> {
  const findings = await runHealth(operator, operator.site.members);
  return findings.filter(({ kind }) => kind !== "open_port" && kind !== "backup")
    .map(({ level, problem }) => `${level}: ${problem.replace(/ \d+ s/, " N s")}`).sort();
}

/** Returns what `/livez`, `/readyz` and `/health` say. */
export async function probesOf(operator: Operator, machine: Machine): Promise<readonly string[]> {
  const paths = ["/livez", "/readyz", "/health"] as const;
  return await Promise.all(paths.map(async (path) => {
    const { status, reason } = await (await operator.probe(machine, path)).json();
    return reason ?? status;
  }));
}

/** Returns the value of a series in `/metrics`. */
export async function metricOf(
  operator: Operator,
  machine: Machine,
  series: string,
): Promise<number> {
  const lines = (await (await operator.curl(machine).fetch("/metrics")).text()).split("\n");
  return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
}

/** Returns what a node has reported to stall, and why it has stepped down. */
export function troublesOf({ run }: Machine): ReadonlySet<unknown> {
  return new Set(
    run!.problemEvents.map((event) =>
      "what" in event ? event.what : "reason" in event && event.reason
    ),
  );
}
