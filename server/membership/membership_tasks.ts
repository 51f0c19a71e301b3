// Membership: how a node gets its identity in a cluster, keeps it, and learns that it has lost it.
//
// Raft changes the members through the log (rules M in core/raft/RULES.md). It assumes that an id
// always means the same disk, and that members can reach each other. In practice operators replace
// disks, restore images and move nodes. If a node without its data votes under its old id, a term
// can have two leaders. And a node that was away has an old list of members, so no leader may be in
// touch with it.
//
// Every data directory therefore has a random incarnation, which the configuration records.
// ../node/start_node.ts gives a node its identity, and core/identity/stop_decision.ts decides that it has
// lost it.
//
// This file starts the tasks of a running node. They choose its peers (peer_connections.ts), find
// members that its log does not name yet (peer_discovery.ts), correct its URL
// (advertised_url.ts), and ask whether it is still a member (removal_check.ts).
//
// Invariants:
//
// - An id that has voted never passes to another directory. A joining node takes over an existing
//   id only from a learner whose incarnation no member has seen.
// - A joining node becomes a voter only after the leader has dialled its URL, so a wrong URL costs
//   no quorum. The link itself is the proof: a separate probe could meet another process.
// - Two members share a URL only while one replaces the other.
// - A node with data believes that it was removed only from its own log, or from a linearizable read
//   at another node. A discovery message is not enough, since its configuration may be uncommitted.
//
// A node trusts the response at a member's URL. Whoever can respond there can stop the node, but
// cannot corrupt it. `https:` URLs prevent that.

import { decideWhetherNodeMustStop, type Input } from "@raftkv/core/replica";
import { isFromSelfOrCopy } from "@raftkv/core/identity";
import type { Configuration, Member, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { SocketMesh } from "@raftkv/transport";
import type { AdminService, ServingNode } from "../service/services.ts";
import { AdvertisedUrlUpdater } from "./advertised_url.ts";
import { PeerDiscovery } from "./peer_discovery.ts";
import { LearnerProgressReporter } from "./learner_progress.ts";
import { askLocalMemberList, askReachedMembers } from "./members_client.ts";
import { PeerSelector } from "./peer_connections.ts";
import { RemovalCheck, type RemovalCheckOptions } from "./removal_check.ts";
import { recheckSoleMemberAgainstList } from "./start_checks.ts";

interface MembershipTaskOptions
  extends Omit<RemovalCheckOptions, "onFound" | "onMembers" | "pauseMs"> {
  readonly transport: SocketMesh;
  readonly service: Pick<ServingNode, "lacksMemory" | "memberStatuses" | "storeId">;
  readonly admin: AdminService;
  readonly timing: RaftTiming;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Whether the operator set `url` with `--advertise`. */
  readonly isAdvertised: boolean;
  /** Whether other nodes can connect to this one. */
  readonly hasPort: boolean;
  /** The members in the node's settings, which may be out of date. */
  readonly listed: readonly Member[];
  /** The id of the cluster that the `listed` members would bootstrap. */
  readonly listedClusterId: string;
  /** The members as another node has reported them, for use while this node's log lists none. */
  readonly knownMembers: readonly Member[];
}

/**
 * Starts the background tasks that maintain a running node's peers, URL and membership.
 *
 * @returns A function to call when the members or the leader may have changed. It runs the tasks
 *   if they have.
 */
export function startMembershipTasks(options: MembershipTaskOptions): () => void {
  const { clusterId, replica, admin, credentials, isAdvertised, signal, onEvent } = options;
  const { clock } = options.host;
  const timeoutMs = REQUEST_TIMEOUT_MS;
  const memberList = () => ({ clusterId, nodeId: replica.id, members: replica.members });
  const peers = new PeerSelector({
    ...options,
    clock,
    onDropped: (peer) => options.push({ kind: "peer_down", peer }),
  });
  const tasks = [
    {
      update: () =>
        [options.url, ...loggedUrlsOf(options)].forEach((url) => credentials?.coverUrl(url)),
    },
    peers,
    startDiscoveryAndRemovalCheck(options, peers),
    new AdvertisedUrlUpdater({
      clock,
      replica,
      url: options.url,
      isAdvertised,
      secured: (url) => credentials?.secured(url) ?? url,
      areVotersLinked: options.listed.length > 0 ? undefined : () => areVotersLinked(options),
      signal,
      isOwn: async (url) => {
        const own = memberList();
        const answer = await askLocalMemberList(url, { ...options, timeoutMs });
        return answer !== null && isFromSelfOrCopy(answer, own);
      },
      move: (move, expectedIndex) => {
        const change = { add: [], remove: [], promote: [], move };
        return admin.changeMembership({ change, expectedIndex }, { timeoutMs });
      },
      onRefused: (error) => onEvent({ kind: "internal_error", error }),
    }),
    createLearnerProgressReporter(options),
  ];
  const { snapshotIndex } = replica.status();
  const listed = { clusterId: options.listedClusterId, members: options.listed };
  recheckSoleMemberAgainstList(() => ({ ...memberList(), snapshotIndex, listed }), options).catch(
    (error) => {
      if (!signal.aborted) {
        options.onIdentityDecision(decideWhetherNodeMustStop({ kind: "failure", error }));
      }
    },
  );

  let configuration: Configuration | null = null;
  let isCommitted = false;
  let leaderId: NodeId | null = null;
  const runTasksIfChanged = () => {
    if (
      replica.configuration === configuration && replica.leaderId === leaderId &&
      replica.isConfigurationCommitted === isCommitted
    ) return;
    ({ configuration, leaderId, isConfigurationCommitted: isCommitted } = replica);
    for (const task of tasks) task.update();
  };
  runTasksIfChanged();
  return runTasksIfChanged;
}

/**
 * Whether this node or one of its peers reaches every voter. Two members that have moved together have no
 * link with each other yet.
 */
async function areVotersLinked(options: MembershipTaskOptions): Promise<boolean> {
  const { replica: { id: own, peers, configuration: { voters } }, transport, timing } = options;
  if (voters.every((id) => id === own || transport.isUp(id))) return true;
  const request = { ...options, timeoutMs: timing.electionTimeoutMsMin };
  const reports = await Promise.all(
    peers.filter(({ id }) => transport.isUp(id)).map(({ url }) => askReachedMembers(url, request)),
  );
  return reports.some((reached) => voters.every((id) => reached.includes(id)));
}

/** Returns the URLs under which the other members may know this node. */
function loggedUrlsOf({ replica, knownMembers }: MembershipTaskOptions): string[] {
  return [...replica.members, ...knownMembers].filter(({ id }) => id === replica.id)
    .map(({ url }) => url);
}

/**
 * Starts the periodic rounds of peer discovery and of the check for removal, unless the node has no
 * port. Returns the check in either case.
 */
function startDiscoveryAndRemovalCheck(
  options: MembershipTaskOptions,
  connections: PeerSelector,
): RemovalCheck {
  const removal = new RemovalCheck({
    ...options,
    urls: [...options.urls, ...options.listed.map(({ url }) => url)],
    pauseMs: options.timing.electionTimeoutMsMax,
    onMembers: (members) => connections.addMembers(members),
    onFound: (member) => connections.addUrl(member),
  });
  // A node without a port has no peers, and the timers would keep its program alive.
  if (!options.hasPort) return removal;
  options.transport.startDiscovery(
    new PeerDiscovery({
      ...options,
      connections,
      onHeard: (sender) => removal.onDiscoveryMessage(sender),
    }),
  );
  removal.start();
  return removal;
}

function createLearnerProgressReporter(options: MembershipTaskOptions): LearnerProgressReporter {
  const { host: { clock }, replica, service, timing, url, signal, onEvent } = options;
  return new LearnerProgressReporter({
    clock,
    names: options.config.names,
    replica,
    signal,
    onEvent,
    registeredUrl: () => loggedUrlsOf(options)[0] ?? url,
    isReceiving: () => options.transport.isReceiving,
    lacksMemory: () => service.lacksMemory(replica.id),
    statuses: async () => {
      const members = await service.memberStatuses({ timeoutMs: timing.electionTimeoutMsMin });
      return members.map(({ status }) => status);
    },
  });
}

const REQUEST_TIMEOUT_MS = 5_000;
