// `raftkv health`: checks each node.

import type { HealthAnswer } from "@raftkv/core/api";
import { describeOnset, type Finding } from "@raftkv/core/api/findings";
import { type Client, KvError } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { type NodeResult, requestEach } from "../connect/connection.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import type { Style } from "../terminal/style.ts";
import {
  findingsIn,
  mergeFindings,
  type View,
  type WriteRefusal,
  writeRefusalOf,
} from "./health/views.ts";

/** Checks every endpoint separately; fails unless all can serve requests. */
export const healthCommand: Command = {
  name: "health",
  summary: "Check each node, and find trouble before it happens",
  flags: [
    {
      name: "fail-on",
      value: "LEVEL",
      summary: "also exit with code 1 on a finding of this level or above: critical or warning",
    },
    { name: "strict", summary: "the same as --fail-on warning" },
  ],
  details: [
    "Exits with code 1 unless all nodes respond, can serve requests and belong to the same " +
    "cluster. A cluster with a full disk or memory quota refuses writes, but still serves reads " +
    "and deletes: to fail then too, use --fail-on critical.",
    "Then lists the findings, each with its remedy: silent members, cut links, versions, clocks, " +
    "certificates, quota, disks, slow syncs, backups and open ports. Findings cover all members, " +
    "and need a token if the cluster requires one. Without it, --fail-on fails.",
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
  run: health,
};

/** The health of a node, and its findings or the reason why it did not send its status. */
type NodeHealth = NodeResult<
  HealthAnswer & {
    readonly findings: readonly Finding[];
    readonly unchecked: string | undefined;
    readonly refusesWrites: WriteRefusal | undefined;
  }
>;

async function health(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  const failing = failingLevelsIn(invocation);
  const results = await requestEach(invocation, examine);
  const views = results.flatMap((result) => "error" in result ? [] : [result]);
  const nodes = results.map((result): NodeHealth =>
    "error" in result ? result : {
      endpoint: result.endpoint,
      ...result.health,
      findings: findingsIn(result, views),
      unchecked: result.unchecked,
      refusesWrites: writeRefusalOf(result, views),
    }
  );
  const findings = mergeFindings(nodes.flatMap((node) => "error" in node ? [] : node.findings));
  const reasons = new Set(views.flatMap(({ unchecked }) => unchecked ?? []));
  const lines = [
    ...nodes.map((node) => describeNodeHealth(node, output.style)),
    ...findings.map((finding) => describeFinding(finding, output.style)),
  ];
  await output.result({ json: nodes, text: lines.join("\n") });
  for (const reason of reasons) await output.note(`cannot look for findings: ${reason}`);
  requireOneCluster(nodes);
  const hasTrouble = reasons.size > 0 || findings.some(({ level }) => failing.includes(level)) ||
    nodes.some((node) => "status" in node && node.refusesWrites !== undefined);
  const isClean = failing.length === 0 || !hasTrouble;
  return nodes.every(canServe) && isClean ? EXIT.ok : EXIT.failed;
}

/** Returns the levels of findings that fail the command. */
function failingLevelsIn({ flags }: Invocation): readonly Finding["level"][] {
  const least = flags.get("fail-on");
  if (least !== undefined && least !== "critical" && least !== "warning") {
    throw new UsageError(`Cannot read --fail-on: Expected critical or warning: "${least}"`);
  }
  if (least === "warning" || flags.has("strict")) return ["critical", "warning"];
  return least === undefined ? [] : [least];
}

async function examine(client: Client): Promise<View & { readonly unchecked?: string }> {
  const health = await client.health();
  // A node that waits to join has no status yet.
  if (health.reason === "joining") return { health };
  try {
    const status = await client.status();
    const silent = status.nodes.filter(({ reachable }) => !reachable);
    // A leader that has lost its majority takes an election timeout to notice.
    const isInDoubt = status.leaderId !== null && 2 * silent.length >= status.nodes.length;
    return isInDoubt && !await hasQuorum(client)
      ? { health, status: await client.status(), lacksQuorum: true }
      : { health, status };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return { health, unchecked: error.message };
  }
}

/** Whether a linearizable read succeeds. Every token may read the members. */
async function hasQuorum(client: Client): Promise<boolean> {
  try {
    await client.members();
    return true;
  } catch (error) {
    if (error instanceof KvError) return false;
    throw error;
  }
}

function describeFinding({ level, problem, remedy, since }: Finding, style: Style): string {
  const label = level === "critical" ? style.red(level) : style.yellow(level);
  const time = since && new Date(since.timeMs).toISOString().replace(/\.\d+/, "");
  const onset = since && time ? ` ${describeOnset(since, time)}.` : "";
  return `${label}: ${problem}${onset}\n  ${remedy}`;
}

/**
 * Fails if the endpoints belong to different clusters: a client with all of them would be refused.
 */
function requireOneCluster(nodes: readonly NodeHealth[]): void {
  const members = nodes.flatMap((node) =>
    "status" in node && node.clusterId !== undefined ? [node] : []
  );
  const [one] = members;
  const other = members.find(({ clusterId }) => clusterId !== one?.clusterId);
  if (one === undefined || other === undefined) return;
  throw new CommandFailure(
    `The nodes belong to different clusters: ${one.endpoint} to ${one.clusterId}, ` +
      `${other.endpoint} to ${other.clusterId}`,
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
  const state = describeState(node, style);
  const problem = node.problem === undefined ? "" : `\n  ${node.problem}`;
  return `${endpoint}  ${state}  ${nodeId}, ${role}${leader}${problem}`;
}

function describeState(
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
};
