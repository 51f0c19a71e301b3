// How a starting node gets its identity. From its data directory and its settings it chooses to
// restart, bootstrap, join or heal. start_node.ts has the other steps of a start.

import { invariant } from "@raftkv/core";
import { decideWhetherNodeMustStop, type EmptyNode } from "@raftkv/core/replica";
import { haveDifferentClusterIds } from "@raftkv/core/identity";
import { hasName, type NodeId } from "@raftkv/core/raft";
import {
  clearUnusedLog,
  DirectoryUnusableError,
  type NodeIdentity,
  readFence,
  readIdentity,
  readJoining,
  type ReadProgress,
  writeJoining,
} from "@raftkv/storage";
import { NODE_ID_DEFAULT, type NodeConfig } from "../config/config.ts";
import { urlOfAddress } from "../config/listen_address.ts";
import { sleep } from "../host/clock.ts";
import { healEmptyNodeUnlessNew, joinCluster, type JoinResult } from "../membership/join.ts";
import {
  bootstrapClusterId,
  checkOwnUrlMatchesList,
  configuredUrlOf,
} from "../membership/listed_cluster.ts";
import { STARTING_NODE_HEADERS } from "../membership/members_client.ts";
import { EmptyNodePeerListener } from "../membership/empty_node_peer_listener.ts";
import { joinInsteadOfBootstrapAdvice, throwIfDecidedToStop } from "../membership/stop_errors.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { NodePort } from "./node_port.ts";
import type { NodeResources } from "./replicated_machine.ts";

/** Parameters of all steps of a start. */
export interface StartContext extends NodeResources {
  /** Null for a node without a port. */
  readonly port: NodePort | null;
  /** The `--join` URLs of this start, and those that the directory has kept from an earlier join. */
  readonly urls: readonly string[];
  readonly signal: AbortSignal;
  /** Rejects if the node must not found a store. */
  readonly beforeFounding: () => Promise<void>;
}

/** The contents of a node's data directory that decide its `StartMode`. */
export interface DirectoryState {
  /** The cluster and node whose log is in the directory; null if it has no log. */
  readonly owner: NodeIdentity | null;
  /** The URLs at which an earlier start has asked to join; null if none has. */
  readonly joinUrls: readonly string[] | null;
}

/** The way in which a node gets its identity. */
export type StartMode =
  /**
   * The node continues from the log of `owner`. The store refuses to open if that is another node.
   */
  | {
    readonly kind: "restart";
    readonly identity: IdentityWithOrigin;
    readonly owner: NodeIdentity;
  }
  /**
   * The node bootstraps a new cluster with the members in its settings. With `listensFirst`, it
   * would be alone, and may be the emptied first node of a cluster that later grew.
   */
  | {
    readonly kind: "bootstrap";
    readonly identity: IdentityWithOrigin;
    readonly listensFirst: boolean;
  }
  /**
   * An existing cluster adds the node as a learner with a random id, and recognizes it by its URL.
   */
  | { readonly kind: "join"; readonly directory: string }
  /**
   * A node with an empty directory rejoins as `NAME.RANDOM`, replacing its former self. It
   * bootstraps with `identity` only after all listed members have said that they never met it,
   * because a majority of empty nodes proves nothing.
   */
  | { readonly kind: "heal"; readonly directory: string; readonly identity: IdentityWithOrigin };

/**
 * A node's cluster id and node id, and how it got them: as an initial member (`founder`), by
 * joining at an earlier start (`joined`), or by joining just now (`added`).
 */
export type IdentityWithOrigin =
  | NodeIdentity & { readonly origin: "founder" | "joined" }
  | JoinResult & { readonly origin: "added" };

/**
 * Reads the data directory. If the `--cluster` list has changed and no other node relies on the log
 * yet, clears the log, so that an operator can correct a wrong first list.
 *
 * @throws {NotAMemberError} if an earlier run has fenced the directory
 */
export async function readOrResetDataDirectory(
  { config, host }: NodeResources,
): Promise<DirectoryState> {
  const { dataDirectory: directory } = config;
  const { vfs } = host.disk;
  if (directory === null) return { owner: null, joinUrls: null };
  const joinUrls = await readJoining(directory, { vfs });
  const owner = await readIdentity(directory, { vfs });
  if (owner === null) return { owner, joinUrls };
  const hasNewList = joinUrls === null && config.members.length > 0 &&
    bootstrapsOtherCluster(config, owner);
  if (hasNewList && await clearUnusedLog(directory, { ...owner, vfs })) {
    return { owner: null, joinUrls };
  }
  const explanation = await readFence(directory, owner.clusterId, { vfs });
  if (explanation !== null) {
    throwIfDecidedToStop(
      decideWhetherNodeMustStop({ kind: "fence_marker", explanation }),
      { id: owner.nodeId, names: config.names },
    );
  }
  return { owner, joinUrls };
}

/**
 * Chooses the mode of a start. It does no I/O.
 *
 * @throws {ConfigError} if an empty node advertises another URL than its list has
 * @throws {TypeError} if the node must ask a cluster for its identity, and has no port
 * @throws {DirectoryUnusableError} if the directory has begun to join, and the settings would
 *   bootstrap a cluster
 */
export function chooseStartMode(
  { owner, joinUrls }: DirectoryState,
  { config, opensPort }: { readonly config: NodeConfig; readonly opensPort: boolean },
): StartMode {
  const { dataDirectory: directory, members } = config;
  const heals = healsWhenEmpty(config);
  const name = config.id ?? owner?.nodeId ?? NODE_ID_DEFAULT;
  const origin = joinUrls === null ? "founder" : "joined";
  if (owner !== null) {
    const nodeId = hasName(owner.nodeId, name) ? owner.nodeId : name;
    return { kind: "restart", owner, identity: { origin, clusterId: owner.clusterId, nodeId } };
  }

  const identity: IdentityWithOrigin = {
    origin,
    clusterId: bootstrapClusterId(config, name),
    nodeId: name,
  };
  const isJoining = config.join.length > 0 || joinUrls !== null;
  // No old peer can find a node whose port changes with each start.
  const mayHaveBootstrapped = !isJoining && opensPort && config.port !== 0;
  const isHealing = heals && directory !== null && (members.length > 1 || mayHaveBootstrapped);
  if (!isHealing) checkOwnUrlMatchesList(config, name);
  if (directory === null || !(isHealing || isJoining)) {
    // Only a node with a configured secret can have had peers on other hosts.
    const hasSharedSecret = config.secret !== null && config.isSecretRandom !== true;
    const listensFirst = mayHaveBootstrapped && members.length <= 1 && hasSharedSecret;
    return { kind: "bootstrap", identity, listensFirst };
  }

  const { names } = config;
  if (!opensPort) {
    throw new TypeError(`Cannot join a cluster without a port: Give ${names.of("listen")}`);
  }
  if (!heals && members.length > 0) {
    const reason = `Its node is joining an existing cluster, but ${
      names.of("cluster")
    } bootstraps a new one`;
    throw new DirectoryUnusableError(directory, reason);
  }
  return isHealing ? { kind: "heal", directory, identity } : { kind: "join", directory };
}

/** Whether an empty node rejoins its cluster. With `--restore`, it gets here only beside a restored one. */
export function healsWhenEmpty({ heals, restore }: NodeConfig): boolean {
  return heals === true || restore !== undefined;
}

/** Gets the identity that the mode calls for. To join or heal, this waits for the cluster. */
export async function obtainIdentity(
  start: StartContext,
  mode: StartMode,
): Promise<IdentityWithOrigin> {
  switch (mode.kind) {
    case "restart":
      if (mode.identity.nodeId !== mode.owner.nodeId) {
        await delayStartToWarnListedMembers(start, mode.owner);
      }
      return mode.identity;
    case "bootstrap":
      if (mode.listensFirst) await refuseIfFormerPeerDials(start, mode.identity);
      else checkPortIsFree(start);
      await start.beforeFounding();
      return mode.identity;
    case "join":
      return await joinAsNewMember(start, mode.directory);
    case "heal":
      return await rejoinOrBootstrap(start, mode);
  }
}

/**
 * Delays a start that will fail because the directory belongs to another node id, if `--cluster`
 * would bootstrap a new cluster. Meanwhile the port tells the other listed members that this node
 * has data, so that they do not bootstrap an empty store.
 */
async function delayStartToWarnListedMembers(
  start: StartContext,
  owner: NodeIdentity,
): Promise<void> {
  const { host, config, port, signal, onEvent } = start;
  if (port === null || config.members.length < 2 || !bootstrapsOtherCluster(config, owner)) return;
  port.problem = `The directory has the data of ${owner.nodeId}. ${
    joinInsteadOfBootstrapAdvice(config.names)
  }`;
  onEvent({ kind: "list_ignored", problem: port.problem });
  port.open({ [STARTING_NODE_HEADERS.keepsData]: owner.clusterId });
  await sleep(host.clock, config.timing.electionTimeoutMsMax, signal);
}

/**
 * Checks that the port is free before a new data directory is created, since a failed start would
 * leave that directory behind.
 */
function checkPortIsFree({ host, config, port }: StartContext): void {
  if (port === null || config.port === 0 || config.dataDirectory === null) return;
  host.network.listen(config).close();
}

/**
 * Asks a cluster to add this node. It first writes the file `joining`, which tells a later start
 * with an empty log to ask again instead of bootstrapping.
 */
async function joinAsNewMember(
  start: StartContext,
  directory: string,
): Promise<IdentityWithOrigin> {
  const { host, config, credentials, urls } = start;
  const [{ replaces }, heals] = [config, healsWhenEmpty(config)];
  const joiner = openPortToJoin(start, {});
  await writeJoining(directory, urls, { vfs: host.disk.vfs });
  const url = config.url ?? credentials.secured(urlOfAddress(joiner.listener));
  return { origin: "added", ...await joinCluster({ ...joiner, url, replaces, heals }) };
}

/**
 * Lets a node with an empty directory rejoin its cluster, or bootstrap if it was never a member.
 * The directory stays empty while the node waits, so that an operator can restore a backup into it.
 */
async function rejoinOrBootstrap(
  start: StartContext,
  { directory, identity }: StartMode & { kind: "heal" },
): Promise<IdentityWithOrigin> {
  const { host, config } = start;
  const joiner = openPortToJoin(start, { [STARTING_NODE_HEADERS.empty]: "true" });
  const node = emptyNodeOf(start, identity);
  const listed = config.members.filter((member) => member.id !== node.id);
  await using oldPeers = listed.length === 0 ? acceptFormerPeers(joiner, node) : undefined;
  await oldPeers?.listen();
  const others = () => oldPeers?.members ?? listed;
  const joined = await healEmptyNodeUnlessNew({ ...joiner, node, others });
  if (joined === null) {
    await start.beforeFounding();
    return identity;
  }
  await writeJoining(directory, others().map(({ url }) => url), { vfs: host.disk.vfs });
  return { origin: "added", ...joined };
}

/**
 * Listens for the former peers of an empty node that would bootstrap a store alone.
 *
 * @throws {NotAMemberError} if one dials
 */
async function refuseIfFormerPeerDials(start: StartContext, identity: NodeIdentity): Promise<void> {
  const node = emptyNodeOf(start, identity);
  const joiner = openPortToJoin(start, { [STARTING_NODE_HEADERS.empty]: "true" });
  await using oldPeers = acceptFormerPeers(joiner, node);
  await oldPeers.listen();
  const [peer] = oldPeers.members;
  if (peer === undefined) return;
  const verdict = decideWhetherNodeMustStop({ kind: "former_peer", peer, url: node.url });
  throwIfDecidedToStop(verdict, { id: node.id, names: start.config.names });
}

function emptyNodeOf(start: StartContext, { nodeId: id, clusterId }: NodeIdentity): EmptyNode {
  return { id, url: ownUrlOf(start, id), clusterId };
}

/** Returns the URL of a node by its settings alone. */
export function ownUrlOf({ config, credentials, port }: StartContext, id: NodeId): string {
  if (port === null) return PORTLESS_NODE_URL;
  return config.url ?? configuredUrlOf(config, id) ?? credentials.secured(urlOfAddress(config));
}

/** The URL of a node without a port; the name is reserved and has no address (RFC 2606). */
export const PORTLESS_NODE_URL = "http://embedded.invalid";

/** Returns a function that reports progress at most once a second, and first after a second. */
export function progressReporter(
  { host: { clock }, onEvent }: NodeResources,
): (progress: ReadProgress) => void {
  let reportedMs = clock.nowMs();
  return (progress) => {
    if (clock.nowMs() - reportedMs < PROGRESS_REPORT_INTERVAL_MS) return;
    reportedMs = clock.nowMs();
    onEvent({ kind: "reading", ...progress });
  };
}

const PROGRESS_REPORT_INTERVAL_MS = 1_000;

function acceptFormerPeers(
  start: StartContext & { readonly port: NodePort },
  node: EmptyNode,
): EmptyNodePeerListener {
  const { timing } = start.config;
  return start.port.oldPeers = new EmptyNodePeerListener({ ...start, node, timing });
}

/**
 * Opens the port before the node asks to be added, so that the cluster never adds a member that
 * cannot serve.
 */
function openPortToJoin(start: StartContext, headers: Record<string, string>) {
  const { host, port } = start;
  invariant(port !== null, "only a node with a port waits for other members");
  const run = host.randomBytes(RUN_ID_BYTES).toHex();
  const listener = port.open({ [STARTING_NODE_HEADERS.run]: run, ...headers });
  const onEvent = (event: NodeEvent) => {
    if (event.kind === "joining" || event.kind === "join_stalled") {
      port.problem = `${event.url}: ${event.problem}`;
    }
    start.onEvent(event);
  };
  return { ...start, port, listener, run, onEvent };
}

const RUN_ID_BYTES = 16;

/** Whether the settings would bootstrap a different cluster than the one that `node` belongs to. */
export function bootstrapsOtherCluster(config: NodeConfig, node: NodeIdentity): boolean {
  return haveDifferentClusterIds({ clusterId: bootstrapClusterId(config, node.nodeId) }, node);
}
