// `raftkv status`: shows the state of every node.

import {
  CLOCK_SKEW_MS_MAX,
  type ClusterStatusAnswer,
  describeAge,
  describeMemory,
  isBackupOverdue,
  type NodeStatusJson,
} from "@raftkv/core/api";
import { backupTargetsOf, describeLag, describeTarget } from "@raftkv/core/api/findings";
import { describeClockSkew } from "@raftkv/server/log";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import { openCommandClient } from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import type { Style } from "../terminal/style.ts";
import { type Column, tableLines } from "../terminal/table.ts";

/** Shows role, term and log positions of every node. */
export const statusCommand: Command = defineCommand({
  name: "status",
  summary: "Show role, term and log of every node",
  details: [
    "Prints what the first responding node knows. Use --node to ask a specific one. --json " +
    "prints more fields.",
  ],
  examples: [
    { line: "raftkv status", meaning: "Show the cluster" },
    {
      line: "raftkv status --node http://localhost:8001",
      meaning: "Show the cluster as one node sees it",
    },
  ],
  job: "print",
  run: status,
});

async function status(invocation: Invocation): Promise<ExitCode> {
  await using client = openCommandClient(invocation);
  const response = await client.status();
  const { output } = invocation;
  await output.result({ json: response, text: describeStatus(response, output.style) });
  return EXIT.ok;
}

const COLUMNS: readonly Column[] = [
  { title: "NODE", align: "left" },
  { title: "URL", align: "left" },
  { title: "ROLE", align: "left" },
  { title: "TERM", align: "right" },
  { title: "LOG", align: "right" },
  { title: "COMMIT", align: "right" },
  { title: "APPLIED", align: "right" },
  { title: "REVISION", align: "right" },
];

/** Returns the status as a heading and a table. */
export function describeStatus(response: ClusterStatusAnswer, style: Style): string {
  const { clusterId, nodeId, leaderId, term, nodes } = response;
  const leader = leaderId === null ? style.red("no leader") : `leader ${style.bold(leaderId)}`;
  const [titles = "", ...rows] = tableLines(COLUMNS, nodes.map(nodeRowCells));
  return [
    `cluster ${clusterId}, term ${term}, ${leader} (as ${nodeId} sees it)`,
    style.dim(titles),
    ...rows.map((row, index) => colorNodeRow(row, { node: nodes[index], style })),
    ...memoryWarningLines(response).map(style.red),
    ...skewLines(response).map(style.red),
    ...backupLines(response, style),
    ...pendingUpgradeLines(response),
    ...stateMachineVersionLines(response),
  ].join("\n");
}

function memoryWarningLines({ memory }: ClusterStatusAnswer): readonly string[] {
  return memory === undefined || memory.level === "ok" ? [] : [`the ${describeMemory(memory)}`];
}

function backupLines(response: ClusterStatusAnswer, { red }: Style): readonly string[] {
  const { backups } = response;
  if (backups === undefined) return [];
  const { last } = backups;
  const line = last === null
    ? "no backup yet"
    : `last backup ${describeAge(last.ageMs)} ago, of revision ${last.revision}, on ${last.nodeId}`;
  return [
    isBackupOverdue(backups) ? red(`${line}: overdue`) : line,
    ...backupTargetsOf(response).flatMap((target) => {
      const { behindMs, isLate, trouble } = target;
      const lag = behindMs === undefined
        ? ""
        : `${describeTarget(target)} is ${describeLag(behindMs)}`;
      return [isLate ? red(lag) : lag, trouble && red(trouble)].filter(Boolean);
    }),
  ];
}

function skewLines({ nodes, nodeId }: ClusterStatusAnswer): readonly string[] {
  return nodes.flatMap(({ id: peer, clockSkewMs: skewMs = 0 }) =>
    Math.abs(skewMs) > CLOCK_SKEW_MS_MAX ? [describeClockSkew({ peer, skewMs }, nodeId)] : []
  );
}

/** Names the members that an upgrade of the cluster version waits for. */
function pendingUpgradeLines(
  { clusterVersion, leaderId, nodes }: ClusterStatusAnswer,
): readonly string[] {
  // Without a leader, a restarted node has not applied its log.
  if (clusterVersion === undefined || leaderId === null) return [];
  const newest = Math.max(...nodes.map((node) => node.clusterVersionMax ?? 0));
  const awaited = nodes.filter((node) => node.clusterVersionMax !== newest).map(({ id }) => id);
  if (newest <= clusterVersion || awaited.length === 0) return [];
  return [`cluster version ${clusterVersion}; version ${newest} waits for ${awaited.join(", ")}`];
}

/** Gives the version of a program's state machine, and names the members that a later one waits for. */
function stateMachineVersionLines(
  { machineVersion, leaderId, nodes }: ClusterStatusAnswer,
): readonly string[] {
  if (machineVersion === undefined || leaderId === null) return [];
  const line = `version ${machineVersion} of the state machine`;
  const newest = Math.max(...nodes.map((node) => node.machineVersionMax ?? 0));
  const awaited = nodes.filter((node) => node.machineVersionMax !== newest).map(({ id }) => id);
  return newest <= machineVersion || awaited.length === 0
    ? [line]
    : [`${line}; version ${newest} waits for ${awaited.join(", ")}`];
}

function nodeRowCells(node: NodeStatusJson): readonly string[] {
  if (!node.reachable) return [node.id, node.url, "unreachable"];
  const { lastIndex, commitIndex, appliedIndex, revision } = node;
  const numbers = [node.term, lastIndex, commitIndex, appliedIndex, revision];
  return [
    node.id,
    node.url,
    node.role ?? "",
    ...numbers.map((number) => number?.toString() ?? "-"),
  ];
}

/** Colours a row after its alignment, because colour codes have no width. */
function colorNodeRow(
  row: string,
  { node, style }: { readonly node: NodeStatusJson | undefined; readonly style: Style },
): string {
  if (node?.reachable === false) return style.red(row);
  return node?.role === "leader" ? style.green(row) : row;
}
