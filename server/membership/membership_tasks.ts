// Membership: how a node gets its place in a cluster, keeps it, and learns that it has lost it.
//
// Raft changes the members through the log (rules M in core/raft/RULES.md). It assumes that an id
// always means the same disk, and that members can reach each other. In practice operators replace
// disks, restore images and move nodes. If a node without its data votes under its old id, a term
// can have two leaders. And a node that was away has an old list of members, so no leader may be in
// touch with it.
//
// Every data directory therefore has a random incarnation, which the configuration records. At its
// start (../node/find_place.ts) a node takes its id from its directory. With an empty directory it
// does one of these:
//
// - It bootstraps a cluster with the members in its settings.
// - It joins (join.ts). The cluster draws a random id and adds a learner, which the node recognizes
//   by its URL. The file `joining` tells a later start with an empty log to ask again, and not to
//   bootstrap.
// - It heals (heal.ts): it joins as `NAME.RANDOM`, in place of its former self. It bootstraps only
//   after every listed member has responded, since a majority of empty nodes proves nothing.
//
// This file starts the tasks of a running node. They choose its peers (peer_connections.ts), find
// members that its log does not name yet (introductions.ts, admission.ts), correct its URL
// (advertised_url.ts), and ask whether it is still a member (removal_check.ts).
//
// Invariants:
//
// - An id that has voted never passes to another directory. A joining node takes over an existing
//   id only from a learner whose directory no member has met.
// - A joining node becomes a voter only after the leader has dialled its URL, so a wrong URL costs
//   no quorum. The link itself is the proof: a separate probe could meet another process.
// - Two members share a URL only while one replaces the other.
// - A node believes that it was removed only from its own log, or from a linearizable read at
//   another node. An introduction is not enough, since its configuration may be uncommitted.
//
// A node trusts the response at a member's URL. Whoever can respond there can stop the node, but
// cannot corrupt it. `https:` URLs prevent that.

import type { Configuration, Member, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { Fence, Input, Replica } from "@raftkv/core/replica";
import type { SocketMesh } from "@raftkv/transport/internal";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { KvService } from "../service/kv_service.ts";
import { AdvertisedUrlUpdater } from "./advertised_url.ts";
import { Introductions } from "./introductions.ts";
import { LearnerProgressReporter } from "./learner_progress.ts";
import { watchListedCluster } from "./listed_cluster.ts";
import { isNodeAt, type MembersClientOptions } from "./members_client.ts";
import type { NotAMemberError } from "./not_a_member_error.ts";
import { PeerConnections } from "./peer_connections.ts";
import { RemovalCheck } from "./removal_check.ts";

/** Dependencies of the tasks. */
export interface MembershipTaskOptions extends MembersClientOptions {
  readonly clusterId: string;
  readonly replica: Replica<unknown>;
  readonly transport: SocketMesh;
  readonly service: Pick<
    KvService,
    "changeMembership" | "clusterStatus" | "lacksMemory" | "storeId"
  >;
  readonly timing: RaftTiming;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Identifies the node's data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** Whether other nodes can connect to this one. */
  readonly hasPort: boolean;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** Whether the operator set that URL with `--advertise`. */
  readonly isAdvertised: boolean;
  /** The members in the node's settings, which may be out of date. */
  readonly listed: readonly Member[];
  /** Members that another node named while the log names none. */
  readonly knownMembers: readonly Member[];
  /** URLs of nodes that may know the members. */
  readonly urls: readonly string[];
  /** Ends all tasks when it is aborted. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: NodeEvent) => void;
  /** Called if the listed members belong to another cluster than the node's data. */
  readonly onOtherCluster: (error: unknown) => void;
  /** Called if the cluster has removed the node; may be called again until the node has ended. */
  readonly onRemoved: (error: NotAMemberError) => void;
  /** Called if the node must yield to members that know it by another directory. */
  readonly onFenced: (fence: Fence) => void;
}

/**
 * Starts the tasks.
 *
 * @returns A function to call after each turn of the replica. It runs the tasks if the members or the
 *   leader have changed.
 */
export function startMembershipTasks(options: MembershipTaskOptions): () => void {
  const { clusterId, replica, service, isAdvertised, listed, signal, onEvent } = options;
  const { clock } = options.host;
  const timeoutMs = REQUEST_MS;
  const peers = new PeerConnections({
    ...options,
    clock,
    onDropped: (peer) => options.push({ kind: "peer_down", peer }),
  });
  const tasks = [
    peers,
    startRounds(options, peers),
    new AdvertisedUrlUpdater({
      clock,
      replica,
      url: options.url,
      isAdvertised,
      signal,
      isOwn: (url) =>
        isNodeAt(url, { clusterId, nodeId: replica.id, members: replica.members }, {
          ...options,
          timeoutMs,
        }),
      move: (move, expectedIndex) => {
        const change = { add: [], remove: [], promote: [], move };
        return service.changeMembership({ change, expectedIndex }, { timeoutMs });
      },
      onRefused: (error) => onEvent({ kind: "internal_error", error }),
    }),
    learnerProgressOf(options),
  ];
  const { snapshotIndex } = replica.status();
  watchListedCluster(
    () => ({ clusterId, listed, known: replica.members, nodeId: replica.id, snapshotIndex }),
    options,
  ).catch((error) => {
    if (!signal.aborted) options.onOtherCluster(error);
  });

  let configuration: Configuration | null = null;
  let isCommitted = false;
  let leaderId: NodeId | null = null;
  const onTurn = () => {
    if (
      replica.configuration === configuration && replica.leaderId === leaderId &&
      replica.isConfigurationCommitted === isCommitted
    ) return;
    ({ configuration, leaderId, isConfigurationCommitted: isCommitted } = replica);
    for (const task of tasks) task.update();
  };
  onTurn();
  return onTurn;
}

/** Starts the rounds in which the node introduces itself and asks for the members. */
function startRounds(options: MembershipTaskOptions, connections: PeerConnections): RemovalCheck {
  const removal = new RemovalCheck({
    ...options,
    urls: [...options.urls, ...options.listed.map(({ url }) => url)],
    pauseMs: options.timing.electionTimeoutMsMax,
    onMembers: (members) => connections.addMembers(members),
    onFound: (member) => connections.addUrl(member),
  });
  // A node without a port has no peers, and the timers would keep its program alive.
  if (!options.hasPort) return removal;
  options.transport.startIntroductions(
    new Introductions({
      ...options,
      connections,
      onHeard: (sender) => removal.onIntroduction(sender),
    }),
  );
  removal.start();
  return removal;
}

function learnerProgressOf(options: MembershipTaskOptions): LearnerProgressReporter {
  const { host: { clock }, replica, service, timing, knownMembers, url, signal, onEvent } = options;
  return new LearnerProgressReporter({
    clock,
    replica,
    signal,
    onEvent,
    registeredUrl: () =>
      [...replica.members, ...knownMembers].find(({ id }) => id === replica.id)?.url ?? url,
    isReceiving: () => options.transport.isReceiving,
    lacksMemory: () => service.lacksMemory(replica.id),
    statuses: async () => {
      const members = await service.clusterStatus({ timeoutMs: timing.electionTimeoutMsMin });
      return members.map(({ status }) => status);
    },
  });
}

const REQUEST_MS = 5_000;
