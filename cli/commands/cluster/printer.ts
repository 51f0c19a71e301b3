// Prints the events of a local cluster, each with the id of its node. Text output omits duplicates.

import { nameOf } from "@raftkv/core/raft";
import { describeReport, isTentativeFailure, type NodeReport } from "@raftkv/server/log";
import { describeMsAsSeconds } from "../../parse/units.ts";
import type { Output } from "../../terminal/output.ts";
import type { Style } from "../../terminal/style.ts";
import type { FirstLeaderResult } from "./first_leader.ts";
import { type ClusterPlan, hasDefaultUrls, type PlannedNode } from "./plan.ts";
import { shellsOf } from "./shells.ts";
import type { ClusterEvent } from "./supervisor.ts";

const SHELL_SYNTAXES_OF_THIS_OS = shellsOf(Deno.build.os);

/** Prints the events of a local cluster's nodes, in order. */
export class ClusterPrinter {
  readonly #output: Output;
  readonly #paintNode: (node: string) => string;
  /**
   * The leader and term of the last `leader_lost` report printed. Every follower reports the same
   * loss.
   */
  #lastLoss = "";
  #writing: Promise<void> = Promise.resolve();

  constructor(output: Output, nodes: readonly PlannedNode[]) {
    this.#output = output;
    this.#paintNode = createNodeIdColorizer(output.style, nodes);
  }

  /**
   * Prints an event of a node. JSON output has every event; text output omits duplicates and
   * routine ones.
   */
  event(event: ClusterEvent): void {
    if (this.#output.isJson) return this.#write(JSON.stringify(jsonOfClusterEvent(event)));
    const text = this.#describe(event);
    if (text !== null) this.#write(`${this.#paintNode(event.node)} | ${text}`);
  }

  /** Prints a message about the whole cluster. */
  print({ json, text }: { readonly json: unknown; readonly text: string }): void {
    this.#write(this.#output.isJson ? JSON.stringify(json) : text);
  }

  /** Resolves when everything is written. */
  async flush(): Promise<void> {
    await this.#writing;
  }

  #describe(event: ClusterEvent): string | null {
    switch (event.kind) {
      case "report":
        if (!this.#isWorthPrinting(event.node, event.report)) return null;
        return event.report.event === "leader_elected"
          ? `leads in term ${event.report.term}`
          : describeReport(event.report, event);
      case "stray_line":
        return event.line;
      case "died":
        return `died: ${event.reason}; restarting in ${describeMsAsSeconds(event.restartMs)}`;
      case "left_down":
        return `died and is not restarted (see docs/troubleshooting.md): ${event.reason}`;
      case "restarting":
        return "restarting";
      case "killed":
        return "did not stop in time and was killed";
    }
  }

  /**
   * Whether text output shows a report. An election is shown only from the winner, and the loss of
   * a leader only once.
   */
  #isWorthPrinting(node: string, report: NodeReport): boolean {
    switch (report.event) {
      case "leader_elected":
        return nameOf(report.leader) === node;
      case "leader_lost": {
        const loss = `${report.leader} ${report.term}`;
        const isNew = loss !== this.#lastLoss;
        this.#lastLoss = loss;
        return isNew;
      }
      case "peer_up":
      case "peer_down":
      case "peer_unreachable":
        return false;
      default:
        return !isTentativeFailure(report);
    }
  }

  #write(lines: string): void {
    this.#writing = this.#writing.then(() => this.#output.write(lines))
      // If the reader of the output has exited, the cluster continues until it is stopped.
      .catch(() => {});
  }
}

/** Returns the message that is printed when the cluster is up. */
export function formatClusterReadyBanner(
  plan: ClusterPlan,
  { leader, needsToken, style }: FirstLeaderResult & { readonly style: Style },
): string {
  const { nodes, dataDir } = plan;
  const endpoints = nodes.map(({ url }) => url.replace("http://", "")).join(",");
  return [
    "",
    style.bold(`The cluster is up: ${leader.id} leads in term ${leader.term}`),
    "",
    ...nodes.map(({ id, url }) => `  ${id}  ${url}${id === nameOf(leader.id) ? "  leader" : ""}`),
    "",
    ...describeHowToConnect(nodes, { needsToken }),
    "",
    ...hasDefaultUrls(plan) ? [] : SHELL_SYNTAXES_OF_THIS_OS.flatMap(({ label, assign }) => [
      `For raftkv in another terminal${label}:`,
      `  ${assign("RAFTKV_ENDPOINTS", endpoints)}`,
      "",
    ]),
    `The data is in ${dataDir}.`,
    ...nodes[0]?.secretFile === undefined
      ? []
      : [`A node that joins needs --secret-file ${nodes[0].secretFile}`],
    "Ctrl-C stops the cluster; the same command starts it again.",
    "",
  ].join("\n");
}

/** Returns example requests for the user to try, or says which credentials requests need. */
function describeHowToConnect(
  nodes: readonly PlannedNode[],
  { needsToken }: Pick<FirstLeaderResult, "needsToken">,
): readonly string[] {
  if (nodes.some(({ url }) => url.startsWith("https:"))) {
    return [
      "Requests need TLS: set RAFTKV_CACERT for raftkv (see docs/security.md#connect-with-tls).",
    ];
  }
  const ports = nodes.map((node) => new URL(node.url).port);
  const urlAt = (index: number) => `http://localhost:${ports[index % ports.length]}`;
  const browser = `Or open ${urlAt(0)} in a browser.`;
  if (needsToken) {
    return [
      "Requests need a token: set RAFTKV_TOKEN for raftkv (see docs/security.md#send-a-token).",
      browser,
    ];
  }
  const requests = SHELL_SYNTAXES_OF_THIS_OS.flatMap(({ label, curl, quote }) => [
    `Try, against any node${label}:`,
    `  ${curl} -X PUT ${urlAt(0)}/kv/name -d ${quote('{"value": "RaftKV"}')}`,
    `  ${curl} ${urlAt(1)}/kv/name`,
    `  ${curl} ${urlAt(2)}/cluster/status`,
  ]);
  return [...requests, browser];
}

function jsonOfClusterEvent(event: ClusterEvent): unknown {
  if (event.kind === "report") return { node: event.node, ...event.report };
  const { kind, ...rest } = event;
  return { event: kind, ...rest };
}

function createNodeIdColorizer(
  style: Style,
  nodes: readonly PlannedNode[],
): (node: string) => string {
  const paints = [style.cyan, style.yellow, style.green];
  const painted = new Map(nodes.map(({ id }, index) => {
    const paint = paints[index % paints.length] ?? style.bold;
    return [id, paint(id)];
  }));
  return (node) => painted.get(node) ?? node;
}
