// Compares the list of members in the settings with the data directory. A list that differs is normal
// after a change of members. After a mistake in the first list, the node would form a second cluster and
// its clients would see two stores.

import { createHash } from "node:crypto";
import { areTwoClusters, isListedCluster, isRestored } from "@raftkv/core/identity/internal";
import { hasName, type Member, type NodeId } from "@raftkv/core/raft";
import { clearUnusedLog, type NodeIdentity } from "@raftkv/storage";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { NodeConfig } from "../config/config.ts";
import { urlOfAddress } from "../config/listen_address.ts";
import { ConfigError } from "../config/config_sources.ts";
import { askMembers, type MembersClientOptions, rosterIn } from "./members_client.ts";
import { sleep } from "../host/clock.ts";
import type { Disk } from "../host/host.ts";

/**
 * Returns the id of a cluster that begins with these members: a digest, so that its nodes agree on the id
 * without a message and reject nodes of other clusters. The data directory keeps it when members change.
 *
 * @returns 32 lower-case hex digits
 */
export function clusterIdOf(members: readonly Member[]): string {
  const lines = members.map(({ id, url }) => `${id}=${url}\n`).sort().join("");
  return createHash("sha256").update(lines).digest("hex").slice(0, 32);
}

/** Returns the id of the cluster that a node founds with these settings. */
export function firstClusterId(config: NodeConfig, nodeId: NodeId): string {
  if (config.members.length > 0) return clusterIdOf(config.members);
  return clusterIdOf([{ id: nodeId, url: namedUrlOf(config, nodeId) ?? urlOfAddress(config) }]);
}

/** Returns the node's URL by the settings. The list may lack the node if its directory has another id. */
export function namedUrlOf(
  { url, isAdvertised, members }: NodeConfig,
  nodeId: NodeId,
): string | null {
  return isAdvertised ? url : members.find(({ id }) => hasName(nodeId, id))?.url ?? null;
}

/** Whether a list of members would found another cluster than that of a directory. */
export function foundsOtherCluster(listed: readonly Member[], directory: NodeIdentity): boolean {
  return listed.length > 0 && areTwoClusters({ clusterId: clusterIdOf(listed) }, directory);
}

/**
 * Returns the owner of a data directory for this list of members. A directory whose list differs and
 * whose log no other node relies on is cleared and has no owner.
 */
export async function ownerUnder(
  members: readonly Member[],
  { disk, dataDirectory, found }: {
    readonly disk: Disk;
    readonly dataDirectory: string;
    readonly found: NodeIdentity;
  },
): Promise<NodeIdentity | null> {
  if (!foundsOtherCluster(members, found)) return found;
  return await clearUnusedLog(dataDirectory, { ...found, vfs: disk.vfs }) ? null : found;
}

/** A node's cluster, and its members by the settings and by the log. */
export interface KnownCluster {
  readonly clusterId: string;
  /** The members in the settings. */
  readonly listed: readonly Member[];
  /** The members in the log. */
  readonly known: readonly Member[];
  /** The node itself. */
  readonly nodeId: NodeId;
  /** The index of the node's snapshot; 0 if it has none. */
  readonly snapshotIndex: number;
}

/**
 * Asks the listed members whether they have founded their cluster, if the node has run alone under
 * other settings. It waits 1.5 s for their responses. Empty members do not stop the node: only its
 * responses keep them from founding a store.
 *
 * @throws {ConfigError} if they have
 */
export async function checkCluster(
  cluster: KnownCluster,
  client: MembersClientOptions,
): Promise<void> {
  if (!isAloneDespiteList(cluster)) return;
  const { clusterId, listed, nodeId } = cluster;
  const theirs = clusterIdOf(listed);
  const others = listed.filter(({ id }) => !hasName(nodeId, id));
  const responses = await Promise.all(
    others.map(async ({ url }) =>
      rosterIn(await askMembers(url, { ...client, timeoutMs: REQUEST_MS, isStale: true }))
    ),
  );
  const at = responses.findIndex((response) =>
    response !== null && isListedCluster(response, { clusterId: theirs, nodeId })
  );
  const member = others[at];
  if (member === undefined) return;
  throw new ConfigError(
    "--cluster",
    `${member.id} at ${member.url} is of cluster ${theirs}, but the data of this node is of ` +
      `${clusterId}: Correct the list, and keep this directory. ${LIST_ONLY_FOUNDS}`,
  );
}

/** Whether the node is the only member of another cluster than its list would found, unless on purpose. */
function isAloneDespiteList(cluster: KnownCluster): boolean {
  const { listed, known, snapshotIndex } = cluster;
  return known.length === 1 && known[0]?.id === cluster.nodeId && listed.length > 1 &&
    foundsOtherCluster(listed, cluster) &&
    !isRestored(snapshotIndex);
}

/**
 * Repeats the check for a minute: nodes that start together do not answer each other at first. Tells
 * a node that has run alone that its list adds no members.
 *
 * @throws {ConfigError} as {@linkcode checkCluster}
 */
export async function watchListedCluster(
  cluster: () => KnownCluster,
  client: MembersClientOptions & { readonly onEvent: (event: NodeEvent) => void },
): Promise<void> {
  if (!isAloneDespiteList(cluster())) return;
  const problem = `The node is the only member of its cluster. ${LIST_ONLY_FOUNDS}`;
  client.onEvent({ kind: "list_ignored", problem });
  const { clock } = client.host;
  const untilMs = clock.nowMs() + WATCH_MS;
  while (clock.nowMs() < untilMs) {
    await sleep(clock, PAUSE_MS, client.signal);
    await checkCluster(cluster(), client);
  }
}

/** The advice to a node with data whose list would found another cluster. */
export const LIST_ONLY_FOUNDS =
  "A list only founds a cluster: to add members, start this node without it, and the " +
  "others with --join on empty directories";

const REQUEST_MS = 500;
const PAUSE_MS = 1_000;

/** A node that appears at a listed address later has nothing to do with this start. */
const WATCH_MS = 60_000;
