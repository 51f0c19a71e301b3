// Compares the list of members in the settings with the data directory. A list that differs is normal
// after a change of members. After a mistake in the first list, the node would form a second cluster and
// its clients would see two stores.

import { createHash } from "node:crypto";
import {
  hasName,
  type Member,
  type NodeId,
  provesLoss,
  RESTORED_INDEX_MIN,
} from "@raftkv/core/raft";
import { clearUnusedLog, type NodeIdentity } from "@raftkv/storage";
import type { NodeEvent } from "../monitor/node_events.ts";
import { ConfigError } from "../config/config_sources.ts";
import { askMembers, type MembersClientOptions, membersIn } from "./members_client.ts";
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
  if (members.length === 0 || found.clusterId === clusterIdOf(members)) return found;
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
 * Asks the members for the id of their cluster if the list is not the one that the cluster began with.
 * It waits 1.5 s for their responses. A restored or recovered cluster differs on purpose.
 * Empty members do not stop the node: only its responses keep them from founding a store.
 *
 * @returns Whether the check is complete: a member answered, or the list is the first one
 * @throws {ConfigError} if members with data name another cluster, and none names this one
 */
export async function checkCluster(
  cluster: KnownCluster,
  client: MembersClientOptions,
): Promise<boolean> {
  if (!hasOtherList(cluster)) return true;
  const { clusterId, listed, known, nodeId } = cluster;
  const others = new Map([...listed, ...known].map((member) => [member.url, member]));
  for (const { id, url } of [...listed, ...known]) if (hasName(nodeId, id)) others.delete(url);
  const results = await Promise.all([...others.values()].map(async (member) => {
    const result = await askMembers(member.url, {
      ...client,
      timeoutMs: REQUEST_MS,
      isStale: true,
    });
    if (result.kind !== "responded") return [];
    const { response } = result;
    if (response.index === 0 && response.clusterId !== clusterId) return [];
    const roster = {
      clusterId: response.clusterId,
      nodeId: member.id,
      members: membersIn(response),
    };
    // Such a member lost its directory. It ends at its first handshake with this node.
    if (provesLoss({ clusterId, nodeId, members: known }, roster)) return [];
    return [{ member, clusterId: response.clusterId }];
  }));
  const responses = results.flat();
  const [other] = responses;
  if (other === undefined) return false;
  if (responses.some((response) => response.clusterId === clusterId)) return true;
  const { member, clusterId: theirs } = other;
  throw new ConfigError(
    "--cluster",
    `${member.id} at ${member.url} is of cluster ${theirs}, but the data of this node is of ` +
      `${clusterId}: Correct the list, and keep this directory. ${LIST_ONLY_FOUNDS}`,
  );
}

/** Whether the list would found another cluster than that of the data, unless on purpose. */
function hasOtherList({ clusterId, listed, snapshotIndex }: KnownCluster): boolean {
  return listed.length > 0 && clusterId !== clusterIdOf(listed) &&
    snapshotIndex < RESTORED_INDEX_MIN;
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
  const atStart = cluster();
  if (hasOtherList(atStart) && atStart.known.length === 1 && atStart.listed.length > 1) {
    const problem = `The node is the only member of its cluster. ${LIST_ONLY_FOUNDS}`;
    client.onEvent({ kind: "list_ignored", problem });
  }
  const { clock } = client.host;
  const untilMs = clock.nowMs() + WATCH_MS;
  let isComplete = false;
  while (!isComplete && clock.nowMs() < untilMs) {
    await sleep(clock, PAUSE_MS, client.signal);
    isComplete = await checkCluster(cluster(), client);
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
