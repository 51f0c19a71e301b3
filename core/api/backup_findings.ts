/**
 * The troubles of a cluster's scheduled backups.
 *
 * @module
 */

import { describeAge, isBackupOverdue } from "./backups.ts";
import type { Finding } from "./finding.ts";
import type { ClusterStatusAnswer } from "./json.ts";

/** Returns the findings about backups in the status of a cluster. */
export function backupFindings({ backups, nodes }: ClusterStatusAnswer): readonly Finding[] {
  const finding = { kind: "backup", level: "warning" } as const;
  if (backups === undefined) {
    // A cluster that only its own machine can reach is a trial.
    if (!nodes.some(({ host }) => host?.isReachable)) return [];
    const remedy = "Start the nodes with --backup-dir.";
    return [{ ...finding, problem: "No member writes scheduled backups.", remedy }];
  }
  const failures = backups.failures.map(({ nodeId, reason }) => ({
    ...finding,
    problem: `${nodeId} cannot save backups: ${reason}.`,
    remedy: "Check the space and the owner of its --backup-dir.",
  }));
  if (!isBackupOverdue(backups)) return failures;
  const problem = `The newest backup is ${describeAge(backups.last!.ageMs)} old.`;
  const remedy = "Save one with raftkv snapshot save, and read the logs of the nodes.";
  return [{ ...finding, level: "critical", problem, remedy }, ...failures];
}
