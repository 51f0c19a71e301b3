// `raftkv top`: shows which clients cause the load.

import { type ConnectedClient, KvError } from "@raftkv/client";
import type { MemberJson, ResponseOf, TypeOf } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { type Command, defineCommand, type Invocation } from "../command.ts";
import {
  mayFollow,
  type NodeResult,
  requestEach,
  userGivenEndpoints,
} from "../connect/connection.ts";
import { EXIT, type ExitCode } from "../exit_code.ts";
import { CommandFailure } from "../failures.ts";
import type { Style } from "../terminal/style.ts";
import { type Column, tableLines } from "../terminal/table.ts";

/** Shows the requests, connections and watches of each client, summed over the nodes. */
export const topCommand: Command = defineCommand({
  name: "top",
  summary: "Show requests, connections and watches by client",
  details: [
    "Asks the endpoints and all members that they name, and adds up their counts. With --node it " +
    "asks only that node. It works without a leader. If the cluster requires a token, yours " +
    "needs the right called tokens. It lists the nodes that report no counts, and fails only if " +
    "no node reports any.",
    "A client is a token, a certificate without roles, or else an address. Its rate covers the " +
    "last five to ten seconds, and includes refused requests. Each node reports its top 50 " +
    "clients for each column, and one total for all others.",
  ],
  examples: [
    { line: "raftkv top", meaning: "Find the program that keeps the cluster busy" },
    { line: "raftkv top --node http://localhost:8001", meaning: "Show the clients of one node" },
  ],
  job: "print",
  run: top,
});

type ClientLoad = TypeOf<"ClientLoad">;

/**
 * One node's client counts and member list. A node that reports no counts may still list the
 * members.
 */
interface CountsAndMembers {
  readonly counts: ResponseOf<"clients"> | KvError;
  readonly members: readonly MemberJson[];
}

/** A node that reported no counts, so that the totals lack its clients. */
interface NodeWithoutClientCounts {
  readonly endpoint: string;
  readonly error: string;
}

async function top(invocation: Invocation): Promise<ExitCode> {
  const { output } = invocation;
  const results = await askNodes(invocation);
  const counts = clientLoadsByNode(results);
  if (counts.size === 0) throw noCountsFailure(results);
  const nodes = [...counts.keys()].sort();
  const clients = sumLoadsByClient([...counts.values()].flat());
  // A cluster of one node does not use all default endpoints.
  const isComplete = userGivenEndpoints(invocation).length === 0 &&
    membersWithoutCounts(results).length === 0;
  const missing = isComplete ? [] : results.flatMap(asNodeWithoutClientCounts);
  const report = { nodes, missing, clients };
  await output.result({ json: report, text: await describeClientLoads(report, output.style) });
  return EXIT.ok;
}

/** Asks the endpoints, and then the members that were not among them. */
async function askNodes(invocation: Invocation): Promise<readonly NodeResult<CountsAndMembers>[]> {
  const given = await requestEach(invocation, fetchLoadsAndMembers);
  if (invocation.flags.get("node") !== undefined) return given;
  const endpoints = given.map(({ endpoint }) => endpoint);
  const urls = new Set(
    membersWithoutCounts(given).map(({ url }) => url)
      .filter((url) => /^https?:/.test(url) && mayFollow(invocation, url)),
  );
  for (const endpoint of endpoints) urls.delete(endpoint.replace(/\/$/, ""));
  return [...given, ...await requestEach(invocation, fetchLoadsAndMembers, { urls: [...urls] })];
}

async function fetchLoadsAndMembers(client: ConnectedClient): Promise<CountsAndMembers> {
  const [counts, listed] = await Promise.all([
    client.clients().catch(asKvError),
    client.members({ consistency: "stale" }).catch(asKvError),
  ]);
  return { counts, members: listed instanceof KvError ? [] : listed.members };
}

function asKvError(thrown: unknown): KvError {
  if (thrown instanceof KvError) return thrown;
  throw thrown;
}

/** Returns the clients by node, so that a node with two URLs counts once. */
function clientLoadsByNode(
  results: readonly NodeResult<CountsAndMembers>[],
): Map<string, readonly ClientLoad[]> {
  const counts = new Map<string, readonly ClientLoad[]>();
  for (const result of results) {
    if ("error" in result || result.counts instanceof KvError) continue;
    counts.set(result.counts.nodeId, result.counts.clients);
  }
  return counts;
}

/** Returns the members that have given no counts. */
function membersWithoutCounts(
  results: readonly NodeResult<CountsAndMembers>[],
): readonly MemberJson[] {
  const counts = clientLoadsByNode(results);
  const members = results.flatMap((result) => "error" in result ? [] : result.members);
  return members.filter(({ id }) => !counts.has(id));
}

function asNodeWithoutClientCounts(
  result: NodeResult<CountsAndMembers>,
): readonly NodeWithoutClientCounts[] {
  if ("error" in result) return [result];
  const { endpoint, counts } = result;
  if (!(counts instanceof KvError)) return [];
  return [{
    endpoint,
    error: counts.code === "route_not_found" ? NO_CLIENT_COUNTS_MESSAGE : counts.message,
  }];
}

const NO_CLIENT_COUNTS_MESSAGE = "It does not count clients: it runs its own state machine";

/**
 * Returns the error to report if no node gave counts. It prefers one that is not retryable, because
 * that comes from a node which has responded.
 */
function noCountsFailure(results: readonly NodeResult<CountsAndMembers>[]): Error {
  const errors = results.flatMap((result) =>
    "counts" in result && result.counts instanceof KvError ? [result.counts] : []
  );
  const error = errors.find(({ retryable }) => !retryable) ?? errors[0]!;
  if (error.code !== "route_not_found") return error;
  return new CommandFailure(`Cannot ask a node: ${NO_CLIENT_COUNTS_MESSAGE}`, { code: error.code });
}

/**
 * Adds up each client's rows from all nodes. The busiest client comes first, and the row for all
 * others last.
 */
function sumLoadsByClient(rows: readonly ClientLoad[]): readonly ClientLoad[] {
  const groups = Map.groupBy(rows, ({ kind, name }) => `${kind} ${name}`);
  const sums = [...groups.values()].map((group): ClientLoad => {
    const total = (figure: Exclude<keyof ClientLoad, "kind" | "name">) =>
      group.reduce((sum, row) => sum + row[figure], 0);
    return {
      ...group[0]!,
      requestsPerSecond: Math.round(total("requestsPerSecond") * 100) / 100,
      connections: total("connections"),
      watches: total("watches"),
    };
  });
  return sums.sort((a, b) =>
    Number(a.kind === "others") - Number(b.kind === "others") ||
    b.requestsPerSecond - a.requestsPerSecond ||
    b.connections - a.connections
  );
}

const COLUMNS: readonly Column[] = [
  { title: "CLIENT", align: "left" },
  { title: "KIND", align: "left" },
  { title: "REQUESTS/S", align: "right" },
  { title: "CONNECTIONS", align: "right" },
  { title: "WATCHES", align: "right" },
];

async function describeClientLoads(
  { nodes, missing, clients }: {
    readonly nodes: readonly string[];
    readonly missing: readonly NodeWithoutClientCounts[];
    readonly clients: readonly ClientLoad[];
  },
  style: Style,
): Promise<string> {
  const { default: widthOf } = await import("string-width");
  const [titles = "", ...rows] = tableLines(COLUMNS, clients.map(clientRowCells), { widthOf });
  return [
    `clients of ${nodes.map(printable).join(", ")}`,
    style.dim(titles),
    ...rows,
    ...missing.map(({ endpoint, error }) =>
      style.red(`not counted: ${printable(endpoint)}: ${printable(error)}`)
    ),
  ].join("\n");
}

function clientRowCells(
  { kind, name, requestsPerSecond, connections, watches }: ClientLoad,
): readonly string[] {
  const figures = [requestsPerSecond.toFixed(1), `${connections}`, `${watches}`];
  return [printable(name) || "-", kind, ...figures];
}
