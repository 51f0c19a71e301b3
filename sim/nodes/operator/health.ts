// Runs `raftkv health` in the operator's shell.

import { examine, findingsIn, mergeFindings } from "@raftkv/cli/internal";
import { connect } from "@raftkv/client";
import type { Finding } from "@raftkv/core/api/findings";
import { connectOptionsOf } from "../clients/native_client.ts";
import { Failure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { type Operator, orFailure } from "./operator.ts";

/** Returns the findings that the command prints for these endpoints. */
export async function runHealth(
  operator: Operator,
  machines: Iterable<Machine>,
): Promise<readonly Finding[]> {
  const results = await Promise.all(Array.from(machines, async ({ url }) => {
    await using kv = connect(connectOptionsOf(operator.programFor([url])));
    return await orFailure(examine(kv));
  }));
  const views = results.flatMap((result) => result instanceof Failure ? [] : [result]);
  const findings = [...mergeFindings(views.flatMap((view) => findingsIn(view, views)))];
  if (new Set(views.flatMap((v) => v.health.clusterId ?? [])).size > 1) {
    findings.push({ kind: "member", level: "critical", problem: "two stores", remedy: "" }); // INTERIM
  }
  for (const { level, problem, remedy } of findings) {
    if (level === "critical") operator.site.world.note(`health: ${problem} ${remedy}`);
  }
  return findings;
}

/** Whether a finding says that the endpoints are not one store. */
export function isAboutTwoStores({ level, problem }: Finding): boolean {
  return level === "critical" && /stores|leaders/.test(problem);
}

/** Returns the path of the backup that a critical finding advises to restore, if one does. */
export function advisedBackupIn(findings: readonly Finding[]): string | undefined {
  return findings.filter(({ level }) => level === "critical")
    .flatMap(({ remedy }) => /snapshot restore (\/\S+)/.exec(remedy)?.[1] ?? [])[0];
}
