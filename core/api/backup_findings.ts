// Health findings about a cluster's scheduled backups.

import { describeAge, isBackupOverdue, type OtherBackupsJson } from "./backups.ts";
import type { Finding } from "./finding.ts";
import type { ClusterStatusAnswer } from "./json.ts";
import { describeFlagEnvAndOption } from "./setting_names.ts";

/** Returns the findings about backups in the status of a cluster. */
export function backupFindings(status: ClusterStatusAnswer): readonly Finding[] {
  return [
    ...otherStoreFindings(status),
    ...missingBackupFindings(status),
    ...corruptBackupFindings(status),
    ...backupSpaceFindings(status),
  ];
}

const BACKUP_WARNING_FIELDS = { kind: "backup", level: "warning" } as const;

function missingBackupFindings(
  { backups, nodes, leaderId }: ClusterStatusAnswer,
): readonly Finding[] {
  if (backups === undefined) {
    // If no other machine can reach the cluster, it is probably a local test that needs no backups.
    if (!nodes.some(({ host }) => host?.isReachable)) return [];
    const remedy = `Start the nodes with ${describeFlagEnvAndOption("--backup-dir")}.`;
    return [{ ...BACKUP_WARNING_FIELDS, problem: "No member writes scheduled backups.", remedy }];
  }
  const failures = backups.failures.map(({ nodeId, reason }): Finding => ({
    kind: "backup",
    level: backups.last === null ? "critical" : "warning",
    problem: `${nodeId} cannot save backups: ${reason}.`,
    remedy: `Check the volume, the space and the owner of its ${
      describeFlagEnvAndOption("--backup-dir")
    }.`,
  }));
  if (!isBackupOverdue(backups)) return failures;
  const problem = `The newest backup is ${describeAge(backups.last!.ageMs)} old.`;
  const save = `raftkv snapshot save FILE${leaderId === null ? " --stale" : ""}`;
  const remedy = `Save one with ${save}, and read the logs of the nodes.`;
  return [{ ...BACKUP_WARNING_FIELDS, level: "critical", problem, remedy }, ...failures];
}

function corruptBackupFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  return nodes.flatMap(({ id, host }) => {
    if (host?.backups?.damaged === undefined) return [];
    const { count, file } = host.backups.damaged;
    const what = count === 1 ? "a damaged backup:" : `${count} damaged backups, the latest being`;
    return [{
      ...BACKUP_WARNING_FIELDS,
      problem: `${id} skips ${what} ${file}.`,
      remedy: "Check that disk, and delete the damaged files. The log of the node names each.",
    }];
  });
}

function backupSpaceFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  return nodes.flatMap(({ id, host }) => {
    if (host?.backups?.shortOfRoom !== true) return [];
    const { count, keep, path } = host.backups;
    return [{
      ...BACKUP_WARNING_FIELDS,
      problem: `${id} has deleted backups for lack of space, and has ${count} of ${keep}.`,
      remedy: `Extend the file system of ${path}, or lower ${
        describeFlagEnvAndOption("--backup-keep")
      }.`,
    }];
  });
}

/** The backups of another store in the directory of one member. */
interface OtherStoreBackupsOnNode extends OtherBackupsJson {
  readonly nodeId: string;
  readonly directory: string;
}

function otherStoreFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  const all = nodes.flatMap(({ id: nodeId, host }): readonly OtherStoreBackupsOnNode[] => {
    if (host?.backups === undefined) return [];
    const { others, path: directory } = host.backups;
    // A node lists the stores of kind `lost` last. Their findings should come first.
    return others.toReversed().map((other) => ({ ...other, nodeId, directory }));
  });
  return Array.from(
    Map.groupBy(all, ({ store }) => store).values(),
    findingForOtherStore,
  );
}

function findingForOtherStore(found: readonly OtherStoreBackupsOnNode[]): Finding {
  const { store, setBack, revision, ageMs } = found
    .reduce((latest, each) => each.revision > latest.revision ? each : latest);
  const holdersOf = (some: readonly OtherStoreBackupsOnNode[]) =>
    some.map((each) => each.nodeId).join(", ");
  const newest = `up to revision ${revision}, ${describeAge(ageMs)} old`;
  const commands = Array.from(
    Map.groupBy(found, ({ directory }) => directory),
    ([directory, there]) =>
      `raftkv snapshot remove ${directory} --store ${store} on ${holdersOf(there)}`,
  );
  const removal = `run ${commands.join(", and ")}.`;
  if (setBack) {
    return {
      kind: "backup",
      level: "critical",
      problem: `The store was set back to an older state: the backups ${store} (${newest}) hold ` +
        "writes that it no longer has.",
      remedy: "First save the running store with raftkv snapshot save FILE. " +
        `If those writes are needed, restart all members with RAFTKV_RESTORE=${store}. ` +
        `If not, ${removal}`,
    };
  }
  return {
    ...BACKUP_WARNING_FIELDS,
    problem: `Backups of another store, ${store}, remain on ${holdersOf(found)} (${newest}).`,
    remedy: `No node deletes them. Once you do not need them, ${removal}`,
  };
}
