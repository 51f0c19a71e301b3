// The cluster and the URL that a node has by its settings alone.

import { createHash } from "node:crypto";
import { hasName, type NodeId } from "@raftkv/core/raft";
import type { NodeConfig } from "../config/config.ts";
import { ConfigError } from "../config/config_sources.ts";
import { urlOfAddress } from "../config/listen_address.ts";

/**
 * Returns the id of the cluster that a node founds with these settings. It is a digest of the members,
 * so that they agree on it without a message. The data directory keeps it when members change.
 *
 * @returns 32 lower-case hex digits
 */
export function firstClusterId(config: NodeConfig, nodeId: NodeId): string {
  const members = config.members.length > 0
    ? config.members
    : [{ id: nodeId, url: namedUrlOf(config, nodeId) ?? urlOfAddress(config) }];
  const lines = members.map(({ id, url }) => `${id}=${url}\n`).sort().join("");
  return createHash("sha256").update(lines).digest("hex").slice(0, 32);
}

/** Returns the node's URL by the settings. The list may lack the node if its directory has another id. */
export function namedUrlOf(
  { url, isAdvertised, members }: NodeConfig,
  nodeId: NodeId,
): string | null {
  return isAdvertised ? url : members.find(({ id }) => hasName(nodeId, id))?.url ?? null;
}

/** Whether the list of members in the settings has no other URL for a node than its own. */
export function isListedUrl({ members, url }: NodeConfig, nodeId: NodeId): boolean {
  return members.every((member) => member.id !== nodeId || member.url === url);
}

/**
 * Checks the settings of a node without data. Only a member with data may advertise another URL than
 * its list has: it has moved.
 *
 * @throws {ConfigError} if the two URLs differ
 */
export function checkListedUrl(config: NodeConfig, nodeId: NodeId): void {
  if (isListedUrl(config, nodeId)) return;
  const listed = config.members.find(({ id }) => id === nodeId)?.url;
  throw new ConfigError(
    "--advertise",
    `The cluster list has another URL for this node: "${listed}". Only a member with data can move: ` +
      "Start it on its directory, or correct --advertise or --cluster",
  );
}
