// Combines the reports of several nodes. A single node cannot tell a stopped member from a broken
// link, and may report itself healthy while full disks on other nodes block its writes.

import type { ClusterStatusAnswer, HealthAnswer } from "@raftkv/core/api";
import { type Finding, findingsOf } from "@raftkv/core/api/findings";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";
import { isOtherStore } from "@raftkv/core/identity";

/** The health and cluster status that one node has reported. */
export interface HealthAndStatus {
  readonly health: HealthAnswer;
  /** The cluster status; absent if the request for it failed, or the node has not joined yet. */
  readonly status?: ClusterStatusAnswer;
  /** Whether a linearizable read has failed. */
  readonly lacksQuorum?: boolean;
  /** The reason why the node did not send its status. */
  readonly unchecked?: string;
}

/** The reason why writes fail, by its error code. */
export type WriteRefusal = "no_leader" | "quota_exceeded" | "storage_full" | "timeout";

/** Returns the reason why a put through a node would fail; undefined if no view shows one. */
export function writeRefusalOf(
  view: HealthAndStatus,
  all: readonly HealthAndStatus[],
): WriteRefusal | undefined {
  // Prefer the status, which was requested after the health.
  const { leaderId } = view.status ?? view.health;
  if (leaderId === null || view.lacksQuorum === true) return "no_leader";
  if (view.health.quotaFull || view.status?.memory?.level === "full") return "quota_exceeded";
  if (clusterLacksDiskSpace(viewsOfSameStore(view, all), leaderId)) return "storage_full";
  const leader = view.status?.nodes.find(({ id }) => id === leaderId);
  return leader?.host?.pendingCommitMs === undefined ? undefined : "timeout";
}

/** Whether the leader's disk is full, or full disks leave it no majority. */
function clusterLacksDiskSpace(views: readonly HealthAndStatus[], leaderId: string): boolean {
  // Without a token, the endpoints are all that is known of the members.
  const reports = views.flatMap(({ health, status }) => [
    { id: health.nodeId, role: health.role, reachable: true, isFull: health.shortOfRoom },
    ...(status?.nodes ?? []).map(({ id, role, reachable, host, waitsFor }) => ({
      id,
      role: waitsFor === undefined ? role : "learner",
      reachable,
      isFull: host?.shortOfRoom,
    })),
  ]);
  const idsOf = (some: typeof reports) => new Set(some.map(({ id }) => id));
  const voters = idsOf(reports).difference(idsOf(reports.filter(({ role }) => role === "learner")));
  const full = idsOf(reports.filter(({ isFull }) => isFull)).intersection(voters);
  const running = idsOf(reports.filter(({ reachable }) => reachable)).intersection(voters);
  return full.has(leaderId) || (full.size > 0 && 2 * running.difference(full).size <= voters.size);
}

/**
 * Returns the findings from one node's status. A member that this node cannot reach, but another
 * node can, is reported as a broken link rather than as down.
 */
export function findingsWithBrokenLinks(
  view: HealthAndStatus,
  all: readonly HealthAndStatus[],
): readonly Finding[] {
  const { status } = view;
  if (status === undefined) return [];
  const statuses = viewsOfSameStore(view, all).flatMap((each) => each.status ?? []);
  const running = new Map(
    statuses.flatMap(({ nodes }) => nodes.filter(({ reachable }) => reachable))
      .map((node) => [node.id, node]),
  );
  const hasLeader = statuses.some(({ leaderId }) => leaderId !== null);
  const links: Finding[] = [];
  const nodes = status.nodes.map((node) => {
    const seen = running.get(node.id);
    // A learner's wait has a finding of its own.
    if (node.reachable || node.waitsFor !== undefined || seen === undefined) return node;
    const own = status.nodes.find(({ id }) => id === status.nodeId);
    const ends = [{ id: status.nodeId, url: own?.url }, node] as const;
    const link = brokenLinkFinding(ends, hasLeader ? "warning" : "critical");
    links.push({ ...link, ...node.silentSince && { since: node.silentSince } });
    // The clock skew in `seen` is relative to another node, so it does not apply here.
    return { ...seen, clockSkewMs: 0 };
  });
  return criticalFirst([...links, ...findingsOf({ ...status, nodes })]);
}

/** Merges the findings of several nodes, and drops duplicates. */
export function mergeFindings(findings: readonly Finding[]): readonly Finding[] {
  // Each node reports on all members, and their figures differ a little.
  const subjectOf = ({ problem }: Finding) => problem.replaceAll(/ [\d.]+ /g, " ");
  const groups = Map.groupBy(findings, subjectOf).values();
  return criticalFirst(Array.from(groups, (same) => same.reduce(pickFindingWithBetterOnset)));
}

/**
 * Of two reports of one problem, returns the one with the better start time. An exact time beats an
 * inexact one. Of two exact times the later wins, because a member was up until the last node lost
 * its link to it. Of two inexact times the earlier wins, because that node has seen the problem
 * longest.
 */
function pickFindingWithBetterOnset(one: Finding, other: Finding): Finding {
  const a = one.since;
  const b = other.since;
  if (a === undefined || b === undefined) return a === undefined ? other : one;
  if (a.isExact !== b.isExact) return a.isExact ? one : other;
  return (a.isExact ? a.ageMs < b.ageMs : a.ageMs > b.ageMs) ? one : other;
}

function viewsOfSameStore(
  view: HealthAndStatus,
  all: readonly HealthAndStatus[],
): readonly HealthAndStatus[] {
  return all.filter((other) =>
    other.health.reason !== "joining" &&
    !isOtherStore(other.health, view.health)
  );
}

/** One end of a link, with its advertised URL if the status has it. */
interface LinkEndpoint {
  readonly id: string;
  readonly url: string | undefined;
}

function brokenLinkFinding(
  [a, b]: readonly [LinkEndpoint, LinkEndpoint],
  level: Finding["level"],
): Finding {
  // The member with the smaller id dials.
  const [dialer, { id, url = "" }] = a.id < b.id ? [a, b] : [b, a];
  return {
    kind: "link",
    level,
    problem: `The link between ${dialer.id} and ${id} is down, although both run.`,
    remedy: `${dialer.id} dials the advertised URL ${url}`.trimEnd() +
      `. If that does not lead to ${id}, restart it with the right ${
        describeFlagEnvAndOption("--advertise")
      }. ` +
      "Else check the network and the firewall between them, and their logs for a refusal.",
  };
}

function criticalFirst(findings: readonly Finding[]): readonly Finding[] {
  const { critical = [], warning = [] } = Object.groupBy(findings, ({ level }) => level);
  return [...critical, ...warning];
}
