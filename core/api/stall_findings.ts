// Health findings about work that makes no progress, and reads that fail, while the nodes still respond.
// A disk is not blamed for a wait that a busy processor explains, which has a finding of its own.

import { describeAge } from "./backups.ts";
import type { Finding } from "./finding.ts";
import type { ClusterStatusAnswer, NodeStatusJson } from "./json.ts";
import { processorRemedyOf } from "./processor_findings.ts";

/** Returns the findings about stalled commits, syncs, reads and followers, and damaged reads. */
export function stallFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  // A node's `host` report may be a second older than its `role`, so a former leader may still
  // report stalls of commits or followers. Only those of current leaders count.
  const leaders = nodes.filter(({ role }) => role === "leader");
  return [
    ...leaders.flatMap(stalledCommitFindings),
    ...nodes.flatMap(stalledSyncFindings),
    ...nodes.flatMap(stalledReadFindings),
    ...leaders.flatMap((leader) => stalledFollowerFindings(leader, nodes)),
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
  if (host?.pendingSyncMs === undefined) return [];
  // A log that only waits for space has a finding of its own.
  if (host.shortOfRoom && host.pendingOperation === undefined) return [];
  const { pendingSyncMs, pendingOperation = "a sync" } = host;
  if (processorRemedyOf([{ id, host }], pendingSyncMs) !== null) return [];
  return [{
    kind: "sync",
    level: "warning",
    problem: `The disk of ${id} has not finished ${pendingOperation} for ${
      describeAge(pendingSyncMs)
    }.`,
    remedy: "Check the volume, its free space and the kernel log. The node resumes when that ends.",
  }];
}

function stalledReadFindings(node: NodeStatusJson): readonly Finding[] {
  const { id, host } = node;
  const reads = (host?.stalledReads ?? [])
    .filter(({ stalledMs }) => processorRemedyOf([node], stalledMs) === null);
  return reads.map(({ file, stalledMs }) => ({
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

function stalledFollowerFindings(
  leader: NodeStatusJson,
  nodes: readonly NodeStatusJson[],
): readonly Finding[] {
  return (leader.host?.stalledFollowers ?? []).map(({ id, stalledMs }) => ({
    kind: "member",
    level: "warning",
    problem: `${id} has stopped advancing: it has stored no entry for ${describeAge(stalledMs)}.`,
    remedy: processorRemedyOf([leader, ...nodes.filter((node) => node.id === id)], stalledMs) ??
      "Check its disk, and its link to the leader.",
  }));
}
