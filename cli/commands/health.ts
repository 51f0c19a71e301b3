/**
 * `raftkv health`: checks each node.
 *
 * @module
 */

import type { HealthAnswer } from "@raftkv/core/api";
import type { Command, Invocation } from "../command.ts";
import { type NodeResult, requestEach } from "../connect/connection.ts";
import { CommandFailure } from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import type { Style } from "../terminal/style.ts";

/** Checks every endpoint separately; fails unless all can serve requests. */
export const healthCommand: Command = {
  name: "health",
  summary: "Check whether each node can serve requests",
  details: [
    "Exits with code 1 unless all nodes respond, can serve requests and belong to the same " +
    "cluster. A node with a full disk or memory quota still serves reads and deletes: it is shown " +
    "with a warning, and the exit code stays 0.",
  ],
  examples: [
    {
      line: "raftkv health --node http://localhost:8001 --timeout 1s",
      meaning: "Check one node, for example in a probe",
    },
  ],
  run: health,
};

type NodeHealth = NodeResult<HealthAnswer>;

async function health(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  const nodes = await requestEach(invocation, (client) => client.health());
  const lines = nodes.map((node) => describeNodeHealth(node, output.style));
  await output.result({ json: nodes, text: lines.join("\n") });
  requireOneCluster(nodes);
  return nodes.every(canServe) ? EXIT.ok : EXIT.failed;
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
  return `${endpoint}  ${state}  ${nodeId}, ${role}${leader}`;
}
