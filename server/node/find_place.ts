// The first step of a start: finds out which member of which cluster a node is.

import { hasName, type NodeId } from "@raftkv/core/raft";
import {
  DirectoryUnusableError,
  type NodeIdentity,
  readIdentity,
  readJoining,
  writeJoining,
} from "@raftkv/storage";
import type { Credentials } from "../auth/credentials.ts";
import { NODE_ID_DEFAULT, type NodeConfig } from "../config/config.ts";
import { urlOfAddress } from "../config/listen_address.ts";
import type { Listener } from "../listener/options.ts";
import { checkListedUrl } from "../membership/advertised_url.ts";
import { healEmptyNode } from "../membership/heal.ts";
import { joinCluster, type Joined } from "../membership/join.ts";
import {
  firstClusterId,
  foundsOtherCluster,
  LIST_ONLY_FOUNDS,
  namedUrlOf,
  ownerUnder,
} from "../membership/listed_cluster.ts";
import { STARTING_HEADERS } from "../membership/members_client.ts";
import { OldPeers } from "../membership/old_peers.ts";
import { checkNotFenced } from "../membership/second_store.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import { sleep } from "../host/clock.ts";
import type { Disk, Host } from "../host/host.ts";

/** A node that starts. */
export interface PlaceOptions {
  readonly host: Host;
  readonly config: NodeConfig;
  readonly credentials: Credentials;
  readonly onEvent: (event: NodeEvent) => void;
  readonly signal: AbortSignal;
}

/** The place of a node in its cluster. */
export interface Place {
  readonly nodeId: NodeId;
  /** The owner of its data directory; null if that is new. */
  readonly saved: NodeIdentity | null;
  /** The URLs in its directory, if an earlier start has joined a cluster. */
  readonly joinUrls: readonly string[] | null;
  /** URLs of nodes that may know the members. */
  readonly urls: readonly string[];
  /** The cluster's response, if it has just added the node. */
  readonly joined: Joined | null;
  /** The port, if the node had to open it: a member that cannot serve must not count. */
  readonly listener: Listener | null;
}

/** The facts that a node's port gives until the node serves. */
export interface StartingState {
  /** Those of `STARTING_HEADERS` that apply, for other members. */
  readonly headers: Readonly<Record<string, string>>;
  /** The reason why the node waits, for operators. */
  problem?: string;
  /** The receiver of the sockets of peers, which are refused without one. */
  oldPeers?: OldPeers | undefined;
}

/** Opens the port. */
export type OpenPort = (options: { readonly state: StartingState }) => Listener;

/**
 * Reads the node's identity from its directory. A node with a new directory takes it from the
 * settings, or waits until a cluster has given it one.
 *
 * @param openPort Null for a node without a port.
 * @throws as `startNode`
 */
export async function findPlace(options: PlaceOptions, openPort: OpenPort | null): Promise<Place> {
  const { host, config } = options;
  const { saved, joinUrls } = await readDirectory(config, host.disk);
  const urls = [...new Set([...config.join, ...joinUrls ?? []])];
  const given = config.id ?? saved?.nodeId ?? NODE_ID_DEFAULT;
  const place: Place = { nodeId: given, saved, joinUrls, urls, joined: null, listener: null };
  if (saved !== null) {
    if (hasName(saved.nodeId, given)) return { ...place, nodeId: saved.nodeId };
    return { ...place, listener: await warnFounders(options, { saved, openPort }) };
  }
  const { dataDirectory: directory, heals = false, members } = config;
  // No old peer can find a node whose port changes with each start.
  const mayHaveFounded = urls.length === 0 && openPort !== null && config.port !== 0;
  const isHealing = heals && directory !== null && (members.length > 1 || mayHaveFounded);
  if (!isHealing) checkListedUrl(config, given);
  if (directory === null) return place;
  if (!isHealing && urls.length === 0) {
    // Tries the port before a new data directory is made, which a failed start would leave behind.
    if (openPort !== null && config.port !== 0) host.network.listen(config).close();
    return place;
  }
  if (openPort === null) throw new TypeError("Cannot join a cluster without a port: Give --listen");
  if (!heals && members.length > 0) {
    const reason = "Its node joins a cluster, but --cluster begins a new one";
    throw new DirectoryUnusableError(directory, reason);
  }
  const run = host.randomBytes(RUN_BYTES).toHex();
  const headers: Record<string, string> = { [STARTING_HEADERS.run]: run };
  if (isHealing) headers[STARTING_HEADERS.empty] = "true";
  const state: StartingState = { headers };
  const onEvent = (event: NodeEvent) => {
    if (event.kind === "joining") state.problem = `${event.url}: ${event.problem}`;
    options.onEvent(event);
  };
  const listener = openPort({ state });
  const joined = isHealing
    ? await heal({ ...options, onEvent }, { directory, name: given, run, state })
    : await join({ ...options, onEvent }, { directory, urls, listener, run });
  return { ...place, nodeId: joined?.nodeId ?? given, joined, listener };
}

const RUN_BYTES = 16;

/**
 * Delays a start that will fail because the directory has another id, if the list would found a cluster.
 * The port says meanwhile that the node has data, so that members that start with it found no store.
 */
async function warnFounders(
  { host, config: { members, timing }, signal, onEvent }: PlaceOptions,
  { saved, openPort }: { readonly saved: NodeIdentity; readonly openPort: OpenPort | null },
): Promise<Listener | null> {
  if (openPort === null || members.length < 2 || !foundsOtherCluster(members, saved)) {
    return null;
  }
  const problem = `The directory has the data of ${saved.nodeId}. ${LIST_ONLY_FOUNDS}`;
  onEvent({ kind: "list_ignored", problem });
  const headers = { [STARTING_HEADERS.keepsData]: saved.clusterId };
  const listener = openPort({ state: { headers, problem } });
  await sleep(host.clock, timing.electionTimeoutMsMax, signal);
  return listener;
}

/**
 * Reads to whom the data directory belongs, and the URLs of `--join` if its node joined a cluster. The
 * directory belongs to no node if it is new, or if its log is unused and the list of members changed.
 */
async function readDirectory(
  { dataDirectory, members }: NodeConfig,
  disk: Disk,
): Promise<Pick<Place, "saved" | "joinUrls">> {
  if (dataDirectory === null) return { saved: null, joinUrls: null };
  const joinUrls = await readJoining(dataDirectory, { vfs: disk.vfs });
  const saved = await readIdentity(dataDirectory, { vfs: disk.vfs });
  const owner = saved === null || joinUrls !== null
    ? saved
    : await ownerUnder(members, { disk, dataDirectory, found: saved });
  if (owner !== null) await checkNotFenced(dataDirectory, owner, disk);
  return { saved: owner, joinUrls };
}

async function join(
  { config, ...client }: PlaceOptions,
  { directory, urls, listener, run }: {
    readonly directory: string;
    readonly urls: readonly string[];
    readonly listener: Listener;
    readonly run: string;
  },
): Promise<Joined> {
  const { replaces, heals = false } = config;
  await writeJoining(directory, urls, { vfs: client.host.disk.vfs });
  const url = config.url ?? client.credentials.secured(urlOfAddress(listener));
  return await joinCluster({ ...client, urls, url, replaces, heals, run });
}

/** Leaves the directory empty while the node waits, so that an operator can restore a backup into it. */
async function heal(
  { config, ...client }: PlaceOptions,
  { directory, name, run, state }: {
    readonly state: StartingState;
    readonly directory: string;
    readonly name: NodeId;
    readonly run: string;
  },
): Promise<Joined | null> {
  const url = config.url ?? namedUrlOf(config, name) ??
    client.credentials.secured(urlOfAddress(config));
  const node = { id: name, url, clusterId: firstClusterId(config, name) };
  const listed = config.members.filter(({ id }) => id !== name);
  await using oldPeers = listed.length === 0
    ? new OldPeers({ ...client, node, timing: config.timing })
    : undefined;
  state.oldPeers = oldPeers;
  await oldPeers?.listen();
  const others = () => oldPeers?.members ?? listed;
  const joined = await healEmptyNode({ ...client, config, node, others, run });
  const { vfs } = client.host.disk;
  if (joined !== null) await writeJoining(directory, others().map(({ url }) => url), { vfs });
  return joined;
}
