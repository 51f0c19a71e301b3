// Plans the nodes of a local cluster: their ids, ports and directories.

import type { ReadEnvVariable } from "../../connect/proxies.ts";
import { UsageError } from "../../failures.ts";

/** A node that `raftkv cluster` will start. */
export interface PlannedNode {
  readonly id: string;
  readonly url: string;
  readonly dataDir: string;
  /** The file of the secret that `raftkv cluster` keeps for its nodes, if it keeps one. */
  readonly secretFile?: string;
  /** The command line of the node's process, beginning with `serve`. */
  readonly args: readonly string[];
}

/** The nodes that `raftkv cluster` will start. */
export interface ClusterPlan {
  readonly nodes: readonly PlannedNode[];
  /** The parent of the nodes' data directories. */
  readonly dataDir: string;
}

/** The flags and variables of `raftkv cluster`. */
interface ClusterFlags {
  readonly nodes?: string | undefined;
  readonly ports?: string | undefined;
  readonly data?: string | undefined;
  readonly corsOrigins?: readonly string[];
  /** Reads the environment, which the nodes inherit. */
  readonly env?: ReadEnvVariable;
}

/** The default of `raftkv cluster --data`. */
export const DATA_DIR_DEFAULT = "./data";

const NODES_DEFAULT = 3;
const NODES_MAX = 9;
const PORT_FIRST = 8001;
/**
 * An IP address rather than `localhost`, which may resolve to two addresses while a node listens on
 * only one.
 */
const HOST = "127.0.0.1";

/**
 * Plans the nodes `n1`, `n2`, … on this machine.
 *
 * @param memoryBytes The memory to divide among the nodes. If not given, each node detects its own
 * limit.
 * @throws {UsageError} if a flag or variable is wrong, or two contradict each other
 */
export function planCluster(flags: ClusterFlags, memoryBytes?: number): ClusterPlan {
  const { env = () => undefined } = flags;
  checkNoJoinEnvVariables(env);
  const ports = parseClusterPorts(flags);
  const mode = env("RAFTKV_TLS_MODE") ??
    (env("RAFTKV_TLS_CERT") ?? env("RAFTKV_TLS_CA") ? "required" : "off");
  const requiresTls = mode !== "off" && mode !== "optional";
  // The nodes inherit `RAFTKV_ADVERTISE`, but several nodes cannot have the same URL.
  const overridesUrl = env("RAFTKV_ADVERTISE") !== undefined && ports.length > 1;
  const dataDir = (flags.data ?? DATA_DIR_DEFAULT).replace(/(^\/|[^/])\/+$/, "$1");
  const members = ports.map((port, index) => ({
    id: `n${index + 1}`,
    listen: `${HOST}:${port}`,
    url: `${requiresTls ? "https" : "http"}://${HOST}:${port}`,
  }));
  const cluster = members.map(({ id, url }) => `${id}=${url}`).join(",");
  const share = memoryBytes === undefined
    ? []
    : ["--memory-share", `${Math.floor(memoryBytes / members.length)}`];
  const cors = flags.corsOrigins?.length ? ["--cors-origin", flags.corsOrigins.join(",")] : [];
  const nodes = members.map(({ id, listen, url }) => {
    const data = `${dataDir}/${id}`;
    const own = ["--id", id, "--listen", listen, "--data", data, "--cluster", cluster];
    if (overridesUrl) own.push("--advertise", url);
    return {
      id,
      url,
      dataDir: data,
      args: ["serve", "--supervised", "--json", ...own, ...share, ...cors],
    };
  });
  return { nodes, dataDir };
}

/**
 * Whether the nodes have exactly the default URLs, so that other commands need no
 * `RAFTKV_ENDPOINTS`.
 */
export function hasDefaultUrls({ nodes }: ClusterPlan): boolean {
  return nodes.length === NODES_DEFAULT &&
    nodes.every(({ url }, index) => url === `http://${HOST}:${PORT_FIRST + index}`);
}

function checkNoJoinEnvVariables(env: ReadEnvVariable): void {
  const name = ["RAFTKV_JOIN", "RAFTKV_REPLACES"].find((each) => env(each) !== undefined);
  if (name === undefined) return;
  throw new UsageError(
    `Cannot use ${name}="${env(name)}": These nodes form a cluster of their own; ` +
      "unset it, or use raftkv serve",
  );
}

function parseClusterPorts({ nodes, ports }: ClusterFlags): readonly number[] {
  const count = nodes === undefined ? undefined : parseNodeCount(nodes);
  if (ports === undefined) {
    return Array.from({ length: count ?? NODES_DEFAULT }, (_, index) => PORT_FIRST + index);
  }
  const list = ports.split(",").map((text) => parsePort(text.trim()));
  if (new Set(list).size < list.length) {
    throw new UsageError("Cannot use --ports: A port is listed twice");
  }
  if (list.length > NODES_MAX) {
    throw new UsageError(`Cannot use --ports: At most ${NODES_MAX} nodes are possible`);
  }
  if (count !== undefined && count !== list.length) {
    throw new UsageError(`Cannot use --nodes ${count}: --ports lists ${list.length}`);
  }
  return list;
}

function parseNodeCount(text: string): number {
  const count = /^\d$/.test(text) ? Number(text) : 0;
  if (count >= 1 && count <= NODES_MAX) return count;
  throw new UsageError(`Cannot read --nodes: Expected a number from 1 to ${NODES_MAX}: "${text}"`);
}

function parsePort(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw new UsageError(`Cannot read --ports: Expected numbers from 1 to 65535: "${text}"`);
}
