// The cluster id and the URL that follow from a node's settings alone, without its data.

import { createHash } from "node:crypto";
import { isIP } from "node:net";
import { hasName, type NodeId } from "@raftkv/core/raft";
import { bareHostOfUrl } from "@raftkv/transport";
import { isDialable } from "../config/cluster_list.ts";
import type { NodeConfig } from "../config/config.ts";
import { ConfigError } from "../config/config_sources.ts";
import { isLoopback, urlOfAddress } from "../config/listen_address.ts";

/**
 * Returns the id of the cluster that a node bootstraps with these settings. It is a digest of the
 * member list, so that all initial members compute the same id without communicating. The data
 * directory keeps it when members change.
 *
 * @returns 32 lower-case hex digits
 */
export function bootstrapClusterId(config: NodeConfig, nodeId: NodeId): string {
  const members = config.members.length > 0
    ? config.members
    : [{ id: nodeId, url: configuredUrlOf(config, nodeId) ?? urlOfAddress(config) }];
  const lines = members.map(({ id, url }) => `${id}=${url}\n`).sort().join("");
  return createHash("sha256").update(lines).digest("hex").slice(0, 32);
}

/**
 * Returns the node's URL according to `--advertise` or else `--cluster`. Returns null if neither
 * has one, as when the id in the node's directory is not in the list.
 */
export function configuredUrlOf(
  { url, isAdvertised, members }: NodeConfig,
  nodeId: NodeId,
): string | null {
  return isAdvertised ? url : members.find(({ id }) => hasName(nodeId, id))?.url ?? null;
}

/**
 * Whether the address at which a member listens takes the place of its URL in the log. It replaces only
 * an IP address: a name was chosen by an operator, and outlives the address.
 */
export function prefersListenAddress(config: NodeConfig, loggedUrl: string): boolean {
  const logged = bareHostOfUrl(loggedUrl);
  const url = urlOfAddress(config);
  // Behind a sidecar, a node listens on loopback, where no other host reaches it.
  const isHidden = isLoopback(config.host) && !isLoopback(logged);
  return config.members.length === 0 && isIP(logged) !== 0 && !isHidden && URL.canParse(url) &&
    isDialable(url);
}

/** Whether the `--cluster` list agrees with the node's own URL, or does not include the node. */
export function isOwnUrlConsistentWithList({ members, url }: NodeConfig, nodeId: NodeId): boolean {
  return members.every((member) => member.id !== nodeId || member.url === url);
}

/**
 * Checks that a node without data advertises the URL that `--cluster` lists for it. A member that
 * has moved may differ, so callers skip this check if it has data, or if it heals at the URL that
 * the cluster records for it.
 *
 * @throws {ConfigError} if it advertises another URL
 */
export function checkOwnUrlMatchesList(config: NodeConfig, nodeId: NodeId): void {
  if (isOwnUrlConsistentWithList(config, nodeId)) return;
  const listed = config.members.find(({ id }) => id === nodeId)?.url;
  const { names } = config;
  throw new ConfigError(
    names.sourceOf("advertise"),
    `The cluster list has another URL for this node: "${listed}". Only a member with data can move: ` +
      `Start it on its directory, or correct ${names.of("advertise")} or ${names.of("cluster")}`,
  );
}
