// Health findings about work that makes no progress, and reads that fail, while the nodes still respond.

import { describeAge } from "./backups.ts";
import type { Finding } from "./finding.ts";
import type { ClusterStatusAnswer, NodeStatusJson } from "./json.ts";

/** Returns the findings about stalled commits, syncs, reads and followers, and damaged reads. */
export function stallFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  // A node's `host` report may be a second older than its `role`, so a former leader may still
  // report stalls of commits or followers. Only those of current leaders count.
  const leaders = nodes.filter(({ role }) => role === "leader");
  return [
    ...leaders.flatMap(stalledCommitFindings),
    ...nodes.flatMap(stalledSyncFindings),
    ...nodes.flatMap(stalledReadFindings),
    ...leaders.flatMap(stalledFollowerFindings),
    ...nodes.flatMap(damagedReadFindings),
  ];
}

/** Names a kind of file that a node reads, for a sentence. */
export function describeFile(file: string): string {
  return file === "scratch" ? "scratch file" : file;
}

function stalledCommitFindings({ id, host }: NodeStatusJson): readonly Finding[] {
  if (host?.pendingCommitMs === undefined) return [];
  const age = describeAge(host.pendingCommitMs);
  return [{
    kind: "sync",
    level: "critical",
    problem: `Entries wait at the leader ${id}, and none has been committed for ${age}.`,
    remedy:
      "A write must reach the disks of a majority. Fix the members that the other warnings name.",
  }];
}

function stalledSyncFindings({ id, host }: NodeStatusJson): readonly Finding[] {
  // A full disk has a finding of its own.
  if (host?.pendingSyncMs === undefined || host.shortOfRoom) return [];
  return [{
    kind: "sync",
    level: "warning",
    problem: `The disk of ${id} has not finished a sync for ${describeAge(host.pendingSyncMs)}.`,
    remedy:
      "Check the volume, its free space and the kernel log. The node resumes when the sync ends.",
  }];
}

function stalledReadFindings({ id, host }: NodeStatusJson): readonly Finding[] {
  return (host?.stalledReads ?? []).map(({ file, stalledMs }) => ({
    kind: "disk",
    level: "warning",
    problem: `The disk of ${id} has not finished a read of the ${describeFile(file)} for ` +
      `${describeAge(stalledMs)}.`,
    remedy: "Check the volume, the kernel log, and the node's log for a read that fails.",
  }));
}

function damagedReadFindings({ id, host }: NodeStatusJson): readonly Finding[] {
  return (host?.damagedReads ?? []).map(({ file, reason, ageMs }) => ({
    kind: "disk",
    level: "warning",
    problem: `${id} found damage in its ${describeFile(file)} ${
      describeAge(ageMs)
    } ago: ${reason}.`,
    remedy: "Check its disk and the kernel log. The warning ends after a day, or with a restart.",
  }));
}

function stalledFollowerFindings({ host }: NodeStatusJson): readonly Finding[] {
  return (host?.stalledFollowers ?? []).map(({ id, stalledMs }) => ({
    kind: "member",
    level: "warning",
    problem: `${id} has stopped advancing: it has stored no entry for ${describeAge(stalledMs)}.`,
    remedy: "Check its disk, and its link to the leader.",
  }));
}
