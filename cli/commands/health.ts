/**
 * `raftkv health`: checks each node.
 *
 * @module
 */

import type { HealthAnswer } from "@raftkv/core/api";
import { type Finding, findingsOf } from "@raftkv/core/api/findings";
import { type Client, KvError } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { type NodeResult, requestEach } from "../connect/connection.ts";
import { CommandFailure } from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import type { Style } from "../terminal/style.ts";

/** Checks every endpoint separately; fails unless all can serve requests. */
export const healthCommand: Command = {
  name: "health",
  summary: "Check each node, and find trouble before it happens",
  flags: [{ name: "strict", summary: "also exit with code 1 if there is a finding" }],
  details: [
    "Exits with code 1 unless all nodes respond, can serve requests and belong to the same " +
    "cluster. A node with a full disk or memory quota still serves reads and deletes.",
    "Then lists the findings, each with its remedy: silent members, versions, clocks, " +
    "certificates, quota, disks, slow syncs, backups and open ports. Findings cover all members, " +
    "and need a token if the cluster requires one.",
  ],
  examples: [
    {
      line: "raftkv health --node http://localhost:8001 --timeout 1s",
      meaning: "Check one node, for example in a probe",
    },
    { line: "raftkv health --strict", meaning: "Fail on any finding, for example in a cron job" },
  ],
  run: health,
};

/** The health of a node, and its findings or the reason why it did not send its status. */
type NodeHealth = NodeResult<
  HealthAnswer & { readonly findings: readonly Finding[]; readonly unchecked?: string }
>;

async function health(invocation: Invocation): Promise<ExitCode> {
  const { output, flags } = invocation;
  const nodes: NodeHealth[] = await requestEach(invocation, async (client) => {
    const answer = await client.health();
    // A node that waits to join has no status yet.
    return { ...answer, ...answer.reason === "joining" ? { findings: [] } : await examine(client) };
  });
  const answers = nodes.flatMap((node) => "error" in node ? [] : [node]);
  // Each node reports on all members, and their figures differ a little.
  const subjectOf = ({ problem }: Finding) => problem.replaceAll(/ \d+ /g, " ");
  const findings = new Map(answers.flatMap((node) => node.findings).map((f) => [subjectOf(f), f]));
  const reasons = new Set(answers.flatMap(({ unchecked }) => unchecked ?? []));
  const lines = [
    ...nodes.map((node) => describeNodeHealth(node, output.style)),
    ...[...findings.values()].map((finding) => describeFinding(finding, output.style)),
  ];
  await output.result({ json: nodes, text: lines.join("\n") });
  for (const reason of reasons) await output.note(`cannot look for findings: ${reason}`);
  requireOneCluster(nodes);
  const isClean = findings.size + reasons.size === 0 || !flags.has("strict");
  return nodes.every(canServe) && isClean ? EXIT.ok : EXIT.failed;
}

async function examine(client: Client) {
  try {
    return { findings: findingsOf(await client.status()) };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return { findings: [], unchecked: error.message };
  }
}

function describeFinding({ level, problem, remedy }: Finding, style: Style): string {
  const label = level === "critical" ? style.red(level) : style.yellow(level);
  return `${label}: ${problem}\n  ${remedy}`;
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
  const warnings = [node.shortOfRoom && "disk full", node.quotaFull && "memory quota full"].filter(
    Boolean,
  ).join(", ");
  const ok = warnings === "" ? style.green("ok") : style.yellow(`ok (${warnings})`);
  const state = node.status === "ok"
    ? ok
    : `${style.red("unavailable")} (${node.reason ?? "no reason given"})`;
  const problem = node.problem === undefined ? "" : `\n  ${node.problem}`;
  return `${endpoint}  ${state}  ${nodeId}, ${role}${leader}${problem}`;
}
