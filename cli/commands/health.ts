/**
 * `raftkv health`: checks each node.
 *
 * @module
 */

import type { HealthAnswer } from "@raftkv/core/api";
import { KvError } from "@raftkv/client";
import type { Command, Invocation } from "../command.ts";
import { connectFor, endpointsOf } from "../connect/connection.ts";
import { CommandFailure } from "../failures.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { proxyHint } from "../connect/proxies.ts";
import type { Style } from "../terminal/style.ts";

/** Checks every endpoint separately; fails unless all can serve requests. */
export const healthCommand: Command = {
  name: "health",
  summary: "Check whether each node can serve requests",
  details: [
    "Exits with code 1 unless all nodes respond, can serve requests and belong to the same " +
    "cluster.",
  ],
  examples: [
    {
      line: "raftkv health --node http://localhost:8001 --timeout 1s",
      meaning: "Check one node, for example in a probe",
    },
  ],
  run: health,
};

/** The response of a node, or the reason why there is none. */
type NodeHealth = { readonly endpoint: string } & (HealthAnswer | { readonly error: string });

async function health(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  const nodes = await Promise.all(
    endpointsOf(invocation).map((endpoint) => ask(invocation, endpoint)),
  );
  const lines = nodes.map((finding) => describeNodeHealth(finding, output.style));
  await output.result({ json: nodes, text: lines.join("\n") });
  requireOneCluster(nodes);
  return nodes.every(canServe) ? EXIT.ok : EXIT.failed;
}

/**
 * Fails if the endpoints belong to different clusters: a client with all of them would be refused.
 */
function requireOneCluster(nodes: readonly NodeHealth[]): void {
  const members = nodes.flatMap((finding) =>
    "status" in finding && finding.clusterId !== undefined ? [finding] : []
  );
  const [one] = members;
  const other = members.find(({ clusterId }) => clusterId !== one?.clusterId);
  if (one === undefined || other === undefined) return;
  throw new CommandFailure(
    `The nodes belong to different clusters: ${one.endpoint} to ${one.clusterId}, ` +
      `${other.endpoint} to ${other.clusterId}`,
    { code: "different_clusters", exitCode: EXIT.failed },
  );
}

async function ask(invocation: Invocation, endpoint: string): Promise<NodeHealth> {
  await using client = connectFor(invocation, { endpoints: [endpoint] });
  try {
    return { endpoint, ...await client.health() };
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    const hint = proxyHint(endpoint, (name) => invocation.context.env(name));
    return { endpoint, error: error.message + (hint === "" ? "" : ` (${hint})`) };
  }
}

function canServe(finding: NodeHealth): boolean {
  return "status" in finding && finding.status === "ok";
}

function describeNodeHealth(finding: NodeHealth, style: Style): string {
  if ("error" in finding) {
    return `${finding.endpoint}  ${style.red("no response")}: ${finding.error}`;
  }
  const { endpoint, nodeId, role, leaderId } = finding;
  const leader = role === "leader" || leaderId === null ? "" : ` of ${leaderId}`;
  const state = finding.status === "ok"
    ? `${style.green("ok")}${finding.shortOfRoom === true ? " (disk full)" : ""}`
    : `${style.red("unavailable")} (${finding.reason ?? "no reason given"})`;
  return `${endpoint}  ${state}  ${nodeId}, ${role}${leader}`;
}
