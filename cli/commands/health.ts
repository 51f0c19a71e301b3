// `raftkv health`: checks each node.

import { describeOnset, type Finding } from "@raftkv/core/api/findings";
import { describeStore } from "@raftkv/core/identity";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { endpointsOf, requestEach, userGivenEndpoints } from "../connect/connection.ts";
import { hasCaFile } from "../connect/credentials.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import type { Style } from "../terminal/style.ts";
import { compareContents, describeComparison, hasDifference } from "./health/comparison.ts";
import { checkQueues } from "./health/queues.ts";
import { findSplitBrains, type SplitBrain } from "./health/splits.ts";
import { respondingNodeViews, survey, withoutSilentNonMembers } from "./health/survey.ts";
import { buildHealthReport, type NodeHealth } from "./health/report.ts";
import type { WriteRefusal } from "./health/views.ts";

/** Checks every endpoint separately; fails unless all can serve requests. */
export const healthCommand: Command = defineCommand({
  name: "health",
  summary: "Check each node, and warn of problems early",
  flags: [
    {
      name: "fail-on",
      value: "LEVEL",
      summary: "also exit with code 1 on a finding of this level or above: critical or warning",
    },
    { name: "strict", summary: "the same as --fail-on warning" },
    {
      name: "compare",
      summary: "compare the members' contents now, and exit with code 1 if they differ",
    },
  ],
  details: [
    "Exits with code 1 unless all nodes respond, can serve requests and belong to one store with " +
    "one leader. A cluster with a full disk or memory quota refuses writes, but still serves reads " +
    "and deletes: to fail then too, use --fail-on critical.",
    "It then lists the problems that it finds, each with a remedy. It checks for unreachable " +
    "members, broken links between members, versions, clocks, replicas that differ, " +
    "certificates, tokens, quota, memory, processors, disks, slow or pending disk syncs, stalled members, " +
    "backups, open ports, and the queues and schedules that the token may read. Findings cover all members, and need a token if the cluster " +
    "requires one. Without that token, --fail-on makes the command fail.",
  ],
  examples: [
    {
      line: "raftkv health --node http://localhost:8001 --timeout 1s",
      meaning: "Check one node, for example in a probe",
    },
    {
      line: "raftkv health --fail-on critical",
      meaning: "Fail if writes fail or data is at risk, for example in a cron job",
    },
  ],
  job: "check",
  run: health,
});

async function health(invocation: Invocation<"compare" | "strict", "fail-on">): Promise<ExitCode> {
  const { output } = invocation;
  const failing = parseFailOnLevels(invocation);
  const comparison = invocation.flags.has("compare") ? await compareContents(invocation) : null;
  const compared = comparison instanceof CommandFailure ? null : comparison;
  const responses = await survey(
    endpointsOf(invocation),
    (urls, request) => requestEach(invocation, request, { urls }),
    { hasCa: hasCaFile(invocation) },
  );
  const isDefault = userGivenEndpoints(invocation).length === 0;
  const views = respondingNodeViews(responses.given);
  const { nodes, findings } = buildHealthReport(
    isDefault ? withoutSilentNonMembers(responses) : responses,
    await checkQueues(invocation, views),
  );
  const reasons = new Set(views.flatMap(({ unchecked }) => unchecked ?? []));
  const lines = [
    ...nodes.map((node) => describeNodeHealth(node, output.style)),
    ...compared === null ? [] : [describeComparison(compared)],
    ...findings.map((finding) => describeFinding(finding, output.style)),
  ];
  const json = nodes.map((node) => ({ ...node, comparison: compared?.comparison }));
  await output.result({ json, text: lines.join("\n") });
  for (const reason of reasons) await output.note(`cannot look for findings: ${reason}`);
  // Only the given endpoints count here: a split that involves other nodes must not fail the probe
  // of a healthy node.
  const [split] = findSplitBrains(views);
  if (split?.kind === "stores") throw differentClustersFailure(split);
  if (comparison instanceof CommandFailure) throw comparison;
  if (split !== undefined || (compared !== null && hasDifference(compared))) return EXIT.failed;
  const hasProblem = reasons.size > 0 || findings.some(({ level }) => failing.includes(level)) ||
    nodes.some((node) => "status" in node && node.refusesWrites !== undefined);
  const isClean = failing.length === 0 || !hasProblem;
  return nodes.every(canServe) && isClean ? EXIT.ok : EXIT.failed;
}

/** Returns the levels of findings that fail the command. */
function parseFailOnLevels(
  { flags }: Invocation<"strict", "fail-on">,
): readonly Finding["level"][] {
  const least = flags.get("fail-on");
  if (least !== undefined && least !== "critical" && least !== "warning") {
    throw new UsageError(`Cannot read --fail-on: Expected critical or warning: "${least}"`);
  }
  if (least === "warning" || flags.has("strict")) return ["critical", "warning"];
  return least === undefined ? [] : [least];
}

function describeFinding({ level, problem, remedy, since }: Finding, style: Style): string {
  const label = level === "critical" ? style.red(level) : style.yellow(level);
  const time = since && new Date(since.timeMs).toISOString().replace(/\.\d+/, "");
  const start = since && time ? ` ${describeOnset(since, time)}.` : "";
  return `${label}: ${problem}${start}\n  ${remedy}`;
}

/**
 * Returns the `different_clusters` error for endpoints that belong to different stores, as a client
 * that used all of them would get it.
 */
function differentClustersFailure({ sides }: SplitBrain): CommandFailure {
  const one = sides[0]![0]!;
  const other = sides[1]![0]!;
  return new CommandFailure(
    "The nodes belong to different clusters: " +
      `${one.endpoint} to ${describeStore(one.health, other.health)}, ` +
      `${other.endpoint} to ${describeStore(other.health, one.health)}`,
    { code: "different_clusters" },
  );
}

function canServe(node: NodeHealth): boolean {
  return "status" in node && node.status === "ok";
}

function describeNodeHealth(node: NodeHealth, style: Style): string {
  if ("error" in node) {
    return `${node.endpoint}  ${style.red("no response")}: ${node.error}`;
  }
  const { endpoint, nodeId, role, leaderId } = node;
  const leader = role === "leader" || leaderId === null ? "" : ` of ${leaderId}`;
  const state = describeHealthState(node, style);
  const problem = node.problem === undefined ? "" : `\n  ${node.problem}`;
  // A node gets its id when it has joined.
  return `${endpoint}  ${state}  ${nodeId || "no id yet"}, ${role}${leader}${problem}`;
}

function describeHealthState(
  node: Exclude<NodeHealth, { readonly error: string }>,
  style: Style,
): string {
  const { status, reason, shortOfRoom, unchecked, refusesWrites } = node;
  if (status !== "ok") return `${style.red("unavailable")} (${reason ?? "no reason given"})`;
  if (refusesWrites !== undefined) {
    return `${style.red("refuses writes")} (${REFUSALS[refusesWrites]})`;
  }
  if (shortOfRoom === true) return style.yellow("ok (disk full)");
  return unchecked === undefined ? style.green("ok") : style.yellow("ok (writes not checked)");
}

const REFUSALS: Readonly<Record<WriteRefusal, string>> = {
  no_leader: "no leader",
  quota_exceeded: "memory quota full",
  storage_full: "disk of the leader or of a majority full",
  timeout: "the leader commits nothing",
};
