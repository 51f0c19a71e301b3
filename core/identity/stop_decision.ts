// Decides when a node must stop itself. The node passes what it observes to `decideWhetherNodeMustStop`, which returns
// one of four decisions:
//
//   continue  The observation proves nothing against the node.
//   wait      A node without data ("empty") must not bootstrap a store yet. It waits for a member
//             that has not responded, or for the cluster to give it a new id.
//   exit      The node stops: it is not a member, another process has its id, its settings list a
//             different cluster, or it has failed.
//   fence     The node has lost its data or holds wrong data. It writes a marker into its directory
//             before it stops, since it may not get the same proof after its next start.
//
// Only proof stops a node, and missing information proves nothing. No decision deletes a file. A
// store that an operator has restored or recovered differs from its predecessor on purpose, so its
// nodes never stop in favour of that predecessor. mod.ts lists the ids that distinguish two stores.
//
// Most observations come from server/membership/. The member lists of peers pass through
// `SecondStoreGuard`, and the replica throws errors for what it detects itself (../raft/errors.ts).
// A decision to stop becomes an error in server/membership/stop_errors.ts. A starting node rejects
// with that error, and a running node ends in `Node.#stopItself`. A start also refuses files that
// it cannot use: see server/node/start_node.ts.

import type { Configuration, Member } from "../raft/membership/configuration.ts";
import { ContentsOutvotedError, LogSetBackError } from "../raft/errors.ts";
import type { NodeId } from "../raft/ids.ts";
import { hasName } from "../raft/membership/member_name.ts";
import {
  compareIds,
  compareStores,
  haveDifferentClusterIds,
  isIncarnationMismatch,
  type MemberIncarnation,
  type Relation,
} from "./relation.ts";
import {
  belongToDifferentStores,
  findMemberById,
  isFromSelfOrCopy,
  isIndexOfRestoredStore,
  type Roster,
  type RosterAnswer,
} from "./member_list.ts";

/** Something that a node has observed, as the input of `decideWhetherNodeMustStop`. `own` describes the node itself. */
export type IdentityObservation =
  /**
   * An empty node with `--heal on` has queried all listed members. `leaders` are the leaders among
   * them.
   */
  | {
    kind: "survey";
    own: EmptyNode;
    surveys: readonly Survey[];
    leaders: readonly LeaderUrlAndClusterId[];
  }
  /**
   * An empty node without `--heal on`, which would bootstrap a store alone, was dialled by `peer`,
   * whose configuration has a member at the node's URL.
   */
  | { kind: "former_peer"; peer: Member; url: string }
  /** A running node with an empty log has received a member list from the URL of a listed member. */
  | { kind: "listed_member_response"; own: Roster; member: NodeId; answer: RosterAnswer }
  /**
   * A listed member has told an empty node that it cannot start, but holds the data of `clusterId`.
   */
  | { kind: "member_cannot_start"; own: Roster; member: NodeId; clusterId: string }
  /** An authenticated peer has sent its member list in the handshake of a link. */
  | { kind: "handshake"; own: RosterAnswer; peer: Roster }
  /** Another node has sent the members in its log during peer discovery. */
  | { kind: "discovery"; own: OwnMembership; members: readonly Member[] }
  /**
   * A peer whose discovery message needed confirmation has returned its members by a linearizable
   * read, which proves that it has a quorum.
   */
  | {
    kind: "conflicting_membership";
    own: OwnMembership;
    witness: NodeId;
    list: QuorumConfirmedMemberList;
  }
  /**
   * A running node has read the member list from another node, to check that it is still a member.
   */
  | { kind: "member_list"; own: OwnMembership; list: QuorumConfirmedMemberList }
  /**
   * A starting node has read the member list, since it has joined and its log names no members yet.
   */
  | { kind: "member_list_at_start"; own: OwnMembership; list: QuorumConfirmedMemberList }
  /**
   * A node with data was started with `--cluster`. `surveys` are the responses of the listed
   * members.
   */
  | { kind: "listed_cluster"; own: NodeWithClusterSetting; surveys: readonly Survey[] }
  /** A starting node has received a member list from its own URL, as recorded in its log. */
  | { kind: "own_url"; own: Roster; url: string; answer: RosterAnswer }
  /** A peer reports that an earlier process with this node's id is still running. */
  | { kind: "earlier_process"; peer: NodeId }
  /** The node's own log has committed its removal. */
  | { kind: "removed" }
  /** The data directory has a fence marker, which an earlier run wrote to forbid its further use. */
  | { kind: "fence_marker"; explanation: string }
  /** The replica or the storage has thrown an error. */
  | { kind: "failure"; error: unknown };

/**
 * The decision of `decideWhetherNodeMustStop`: whether the node continues, waits, exits or fences its directory, and
 * why.
 */
export type IdentityDecision =
  | ContinueDecision
  | { readonly action: "wait"; readonly reason: Exclude<HealingStep, { kind: "first_start" }> }
  | StopDecision;

interface ContinueDecision {
  readonly action: "continue";
  /**
   * - `no_proof`: the observation proves nothing.
   * - `member`: a quorum counts the node as a member.
   * - `other_store`: the other node belongs to a different store. Both keep running, but must not
   *   link.
   * - `needs_confirmation`: the node may have to stop, and must ask the other nodes for confirmation.
   */
  readonly reason: "no_proof" | "member" | "other_store" | "needs_confirmation";
}

/** A decision that stops the node: it exits, or fences its directory and then exits. */
export type StopDecision =
  | { readonly action: "exit"; readonly reason: ExitReason }
  | FenceDecisionCausedByPeer
  | { readonly action: "fence"; readonly reason: { kind: "set_back" | "outvoted"; error: Error } };

interface FenceDecisionCausedByPeer {
  readonly action: "fence";
  /**
   * `stores` is set if a sole voter stops in favour of another store that has a quorum. It
   * describes both stores, since the operator may want to keep either.
   */
  readonly reason: Fence & {
    readonly stores?: { own: OwnMembership; other: QuorumConfirmedMemberList };
  };
}

type ExitReason =
  | Extract<
    IdentityObservation,
    { kind: "former_peer" | "earlier_process" | "removed" | "fence_marker" | "failure" }
  >
  /** A quorum has recorded a different data directory for this node. */
  | { kind: "other_directory" }
  /** Another process with this node's id and incarnation responds at this node's URL. */
  | { kind: "url_in_use"; url: string }
  /**
   * The node is empty, and a listed member leads a different cluster, which does not know the node.
   */
  | { kind: "other_leader"; leader: LeaderUrlAndClusterId }
  /**
   * The node has run as a cluster of its own, and the cluster that `--cluster` lists exists as
   * well.
   */
  | { kind: "listed_cluster_exists"; own: NodeWithClusterSetting; member: Member };

/** The reason why a node is fenced: it must stop, and not serve from its data directory again. */
export interface Fence {
  /**
   * What the peer named in `witness` has revealed:
   * - `other_directory`: the peer has recorded a different data directory for this node, or lists a
   *   member that has rejoined under this node's name.
   * - `removed`: this node is empty, and the peer's cluster has removed it.
   * - `restored`: this node is empty, and the peer belongs to a restored or recovered cluster.
   * - `other_cluster`: this node is empty, and the peer has the data of some other cluster.
   */
  readonly kind: "other_directory" | "removed" | "restored" | "other_cluster";
  /** The peer that has the data, and whose report caused the fence. */
  readonly witness: NodeId;
}

/** Decides whether the member list of another node forces this node to fence its directory. */
export function decideWhetherNodeMustStop(
  facts: IdentityObservation & { kind: "listed_member_response" | "handshake" },
): ContinueDecision | FenceDecisionCausedByPeer;
/**
 * Decides from an observation whether the node may continue, or must wait, exit or fence its
 * directory.
 */
export function decideWhetherNodeMustStop(facts: IdentityObservation): IdentityDecision;
export function decideWhetherNodeMustStop(facts: IdentityObservation): IdentityDecision {
  switch (facts.kind) {
    case "survey":
      return decideEmptyNodeStart(facts);
    case "listed_member_response":
      return decideOnListedMemberResponse(facts);
    case "member_cannot_start":
      return decideOnPeerThatCannotStart(facts);
    case "handshake":
      return decideOnHandshakeMemberList(facts);
    case "discovery":
      return continueDecision(
        mayBeAloneAfterDataLoss(facts.own, facts.members) ? "needs_confirmation" : "no_proof",
      );
    case "conflicting_membership":
      return decideOnSoleVoterConflict(facts);
    case "member_list":
    case "member_list_at_start":
      return decideWhetherStillMember(facts);
    case "listed_cluster":
      return decideOnClusterSetting(facts);
    case "own_url":
      // Two processes on copies of one directory could vote twice in a term.
      return isFromSelfOrCopy(facts.answer, facts.own)
        ? exitDecision({ kind: "url_in_use", url: facts.url })
        : continueDecision("no_proof");
    case "former_peer":
    case "earlier_process":
    case "removed":
    case "fence_marker":
      return exitDecision(facts);
    case "failure":
      return decideExitOrFenceOnFailure(facts);
  }
}

type ObservationOfKind<Kind> = Extract<IdentityObservation, { kind: Kind }>;

function continueDecision(reason: ContinueDecision["reason"]): ContinueDecision {
  return { action: "continue", reason };
}

function exitDecision(reason: ExitReason): StopDecision {
  return { action: "exit", reason };
}

function fenceDecision(kind: Fence["kind"], witness: NodeId): FenceDecisionCausedByPeer {
  return { action: "fence", reason: { kind, witness } };
}

// An empty node must not bootstrap a new store while another member has the data.

/** A node with an empty data directory, as its settings describe it. */
export interface EmptyNode extends Member {
  /** The id of the cluster that the member list in the node's settings would bootstrap. */
  readonly clusterId: string;
}

/** The result of a node's query to one of the other members in its settings. */
export interface Survey {
  /** The member that was queried. */
  readonly member: Member;
  /**
   * The member list that it returned. `empty` if it told an empty node that it has no data
   * directory yet, and null if it returned no list for any other reason.
   */
  readonly answer: RosterAnswer | "empty" | null;
}

/** What a node with an empty data directory and `--heal on` does next. */
type HealingStep =
  /** No member has seen this node before, so it starts under the id in its settings. */
  | { readonly kind: "first_start" }
  /**
   * The members in `witnesses` have the cluster's data. The node asks them to add it under a new
   * id.
   */
  | { readonly kind: "rejoin"; readonly witnesses: readonly Member[] }
  /**
   * `member` did not respond or is in another cluster, and may have the data. The node asks again.
   */
  | { readonly kind: "wait"; readonly member: Member };

interface LeaderUrlAndClusterId {
  readonly url: string;
  readonly clusterId: string;
}

function decideEmptyNodeStart(
  { own, surveys, leaders }: ObservationOfKind<"survey">,
): IdentityDecision {
  const step = nextHealingStep(own, surveys);
  if (step.kind === "first_start") return continueDecision("no_proof");
  // A follower's log may be behind, but a leader that does not know the node never will.
  const leader = leaders.find((each) => haveDifferentClusterIds(each, own));
  if (step.kind === "wait" && leader !== undefined) {
    return exitDecision({ kind: "other_leader", leader });
  }
  return { action: "wait", reason: step };
}

/**
 * Decides whether a node with an empty data directory starts as an initial member, rejoins under a
 * new id, or waits. `surveys` holds the responses of all other members in its settings.
 */
export function nextHealingStep(node: EmptyNode, surveys: readonly Survey[]): HealingStep {
  const witnesses: Member[] = [];
  let unknown: Member | undefined;
  for (const { member, answer } of surveys) {
    if (answer === null) unknown ??= member;
    else if (answer === "empty" || answer.index === 0 || listsAsUnstartedMember(answer, node)) {
      continue;
    } else if (isFromEmptyNodesCluster(node, answer)) witnesses.push(member);
    else unknown ??= member;
  }
  if (witnesses.length > 0) return { kind: "rejoin", witnesses };
  return unknown === undefined ? { kind: "first_start" } : { kind: "wait", member: unknown };
}

/**
 * Whether the responding member lists `node` as an initial member of the same cluster, and has not
 * recorded a data directory for it yet.
 */
function listsAsUnstartedMember(answer: RosterAnswer, node: EmptyNode): boolean {
  return !haveDifferentClusterIds(answer, node) &&
    answer.members.some(({ id, incarnation }) => id === node.id && incarnation === undefined);
}

/**
 * Whether the responding member belongs to the cluster of the empty node. The cluster ids need not
 * match: the id differs after a restore or recovery, and if the cluster grew from a shorter list.
 */
function isFromEmptyNodesCluster(node: EmptyNode, answer: RosterAnswer): boolean {
  return !haveDifferentClusterIds(answer, node) || isIndexOfRestoredStore(answer.index) ||
    answer.members.some(({ url }) => url === node.url);
}

function decideOnListedMemberResponse(
  { own, member, answer }: ObservationOfKind<"listed_member_response">,
): ContinueDecision | FenceDecisionCausedByPeer {
  if (recordsIncarnationOf(own, member)) return continueDecision("no_proof");
  const isFromMember = hasName(answer.nodeId, member);
  if (isFromMember && provesLoss({ ...answer, nodeId: member }, own)) {
    return fenceDecision("other_directory", member);
  }
  if (haveDifferentClusterIds(answer, own)) {
    if (isIndexOfRestoredStore(answer.index)) return fenceDecision("restored", member);
    // A member that has a different list but no data yet can still be corrected.
    return answer.index > 0 ? fenceDecision("other_cluster", member) : continueDecision("no_proof");
  }
  if (!isFromMember || findMemberById(answer, own.nodeId) !== undefined) {
    return continueDecision("no_proof");
  }
  const hasSuccessor = answer.members.some(({ id }) => hasName(id, own.nodeId));
  return fenceDecision(hasSuccessor ? "other_directory" : "removed", member);
}

function decideOnPeerThatCannotStart(
  { own, member, clusterId }: ObservationOfKind<"member_cannot_start">,
): IdentityDecision {
  const wouldHideData = !recordsIncarnationOf(own, member) &&
    haveDifferentClusterIds({ clusterId }, own);
  return wouldHideData ? fenceDecision("other_cluster", member) : continueDecision("no_proof");
}

/**
 * Whether the node's configuration records the incarnation of `member`. If so, the node has
 * received data since it sent its query, and has not bootstrapped a store without that member.
 */
function recordsIncarnationOf(own: Roster, member: NodeId): boolean {
  return findMemberById(own, member)?.incarnation !== undefined;
}

// Members that lost their data may have bootstrapped a second store despite those checks. They stop
// when a member of the original store returns.

function decideOnHandshakeMemberList(
  { own, peer }: ObservationOfKind<"handshake">,
): ContinueDecision | FenceDecisionCausedByPeer {
  const isOnPurpose = isIndexOfRestoredStore(own.index);
  if (!isOnPurpose && provesLoss(peer, own)) return fenceDecision("other_directory", peer.nodeId);
  return continueDecision(belongToDifferentStores(own, peer) ? "other_store" : "no_proof");
}

/**
 * Whether the member list `witness` proves that the node of `own` has lost its data directory,
 * because it records a different incarnation for that node. It counts only if it comes from a
 * member whose incarnation `own` has never recorded. Any other sender was removed or superseded.
 */
function provesLoss(witness: Roster, own: Roster): boolean {
  const member = findMemberById(own, witness.nodeId);
  if (member === undefined || member.incarnation !== undefined) return false;
  const before = findMemberById(witness, own.nodeId);
  const now = findMemberById(own, own.nodeId);
  // An empty node derives the cluster id from its settings, which may yield a different id than it
  // had before. The URL then identifies it.
  const isSameNode = !haveDifferentClusterIds(witness, own) || before?.url === now?.url;
  return isSameNode && compareIds(before?.incarnation, now?.incarnation) === "other";
}

/**
 * A sole voter stops in favour of its former peers if they have a quorum. That quorum does not show
 * which store came first, so the decision describes both.
 */
function decideOnSoleVoterConflict(
  { own, witness, list }: ObservationOfKind<"conflicting_membership">,
): IdentityDecision {
  if (haveDifferentClusterIds(own, list)) return continueDecision("other_store");
  if (!mayBeAloneAfterDataLoss(own, list.members)) return continueDecision("no_proof");
  // Log indexes are comparable only within one store.
  if (compareWithOwnStore(list, own) !== "other" && isMemberListOutdated(list, own)) {
    return continueDecision("no_proof");
  }
  const stores = { own, other: list };
  return { action: "fence", reason: { kind: "other_directory", witness, stores } };
}

/**
 * Whether this node seems to have lost its data directory and bootstrapped a new store alone. It is
 * then the sole voter of a store that began empty, and `members` records a different incarnation
 * under its name or URL. This is proof only if a quorum confirms `members`.
 */
function mayBeAloneAfterDataLoss(own: OwnMembership, members: readonly Member[]): boolean {
  const { self, configuration } = own;
  const voters = new Set<string>([...configuration.voters, ...configuration.votersOutgoing]);
  const isSoleVoter = voters.size === 1 && voters.has(self.id);
  if (!isSoleVoter || isIndexOfRestoredStore(own.index)) return false;
  if (compareStores({ members: [self] }, { members }) === "same") return false;
  return members.some(({ id, url, incarnation }) =>
    (hasName(id, self.id) || url === self.url) &&
    isIncarnationMismatch(incarnation, self.incarnation)
  );
}

// A member exits when a quorum no longer lists it. Ids are never reused, so that is final.

/**
 * What a node knows about its own membership, for comparison with a member list from another node.
 */
export interface OwnMembership {
  /** The id of the node's cluster. */
  readonly clusterId: string;
  /** The id of the node's store; null if the node does not know it. */
  readonly storeId: string | null;
  /** The revision of the node's store; null if the node does not know it. */
  readonly revision: number | null;
  /** The node itself, with its current incarnation, and its URL once it has one. */
  readonly self: MemberIncarnation & { readonly url?: string };
  /** The latest configuration in the node's log. */
  readonly configuration: Configuration;
  /** The log index of `configuration`, or the commit index if that is smaller. */
  readonly index: number;
  /**
   * Whether the node has lost its snapshot or log entries to corruption. It may then have lost all
   * evidence of which store it belongs to.
   */
  readonly hasCorruption: boolean;
}

/** A member list from a linearizable read, which proves that the list's store has a quorum. */
export interface QuorumConfirmedMemberList
  extends Pick<OwnMembership, "clusterId" | "storeId" | "revision"> {
  readonly members: readonly Member[];
  /** The log index of the configuration that lists these members. */
  readonly index: number;
  /** Whether the configuration at `index` is committed. */
  readonly committed: boolean;
}

function decideWhetherStillMember(
  { kind, own, list }: ObservationOfKind<"member_list" | "member_list_at_start">,
): IdentityDecision {
  const relation = compareWithOwnStore(list, own);
  if (relation === "other") {
    return runsSecondStoreAfterDataLoss(own, list)
      ? exitDecision({ kind: "other_directory" })
      : continueDecision("other_store");
  }
  if (!list.committed) return continueDecision("no_proof");
  if (compareStores({ members: [own.self] }, list) === "same") return continueDecision("member");
  // A node whose log is intact and records no incarnation has no data to lose. It can also get no
  // better proof that the list is from its own store.
  const hasData = own.hasCorruption ||
    own.configuration.members.some(({ incarnation }) => incarnation !== undefined);
  if (relation === "unknown" && hasData) return continueDecision("no_proof");
  const listed = findMemberById(list, own.self.id);
  if (listed === undefined) {
    return isMemberListOutdated(list, own)
      ? continueDecision("no_proof")
      : exitDecision({ kind: "removed" });
  }
  if (!isIncarnationMismatch(listed.incarnation, own.self.incarnation)) {
    return continueDecision("member");
  }
  // A starting node repeats this check once it is running.
  return kind === "member_list_at_start"
    ? continueDecision("no_proof")
    : exitDecision({ kind: "other_directory" });
}

function compareWithOwnStore(list: QuorumConfirmedMemberList, own: OwnMembership): Relation {
  return compareStores({ ...own, members: own.configuration.members }, list);
}

/**
 * Whether `list` shows that this node lost its directory and now runs a second store. The list
 * records a different incarnation for the node, and knows the incarnation of an initial member that
 * the node's store has never seen. This replaces `provesLoss` when that other member has healed: it
 * then has a new id, so there is no handshake with it.
 */
function runsSecondStoreAfterDataLoss(
  own: OwnMembership,
  list: QuorumConfirmedMemberList,
): boolean {
  if (haveDifferentClusterIds(own, list) || isIndexOfRestoredStore(own.index)) return false;
  const isMetByList = (name: string) =>
    list.members.some(({ id, incarnation }) => hasName(id, name) && incarnation !== undefined);
  return compareStores({ members: [own.self] }, list) === "other" &&
    own.configuration.members.some(({ id, incarnation }) =>
      incarnation === undefined && isMetByList(id)
    );
}

/**
 * Whether the node's own log has a later configuration than `list`, and that includes the node.
 * This happens if the list comes from a node with an old disk.
 */
function isMemberListOutdated(
  list: QuorumConfirmedMemberList,
  { self, configuration, index }: OwnMembership,
): boolean {
  return list.index < index && configuration.members.some(({ id }) => id === self.id);
}

// `--cluster` differs from the log after every membership change, which is normally harmless. But a
// node may have bootstrapped a cluster of its own because its first list was wrong. It would then
// serve a second store to the clients of the listed cluster.

/** A node that has data. `listed` is the cluster that its `--cluster` setting would bootstrap. */
export interface NodeWithClusterSetting extends Roster {
  /** The index of the node's snapshot; 0 if it has none. */
  readonly snapshotIndex: number;
  readonly listed: Pick<Roster, "clusterId" | "members">;
}

function decideOnClusterSetting(
  { own, surveys }: ObservationOfKind<"listed_cluster">,
): IdentityDecision {
  const { nodeId, members, listed } = own;
  const isAlone = members.length === 1 && members[0]?.id === nodeId;
  const listsOtherCluster = listed.members.length > 1 && haveDifferentClusterIds(listed, own);
  if (!isAlone || !listsOtherCluster || isIndexOfRestoredStore(own.snapshotIndex)) {
    return continueDecision("no_proof");
  }
  // Empty members do not stop this node, since only its responses keep them from bootstrapping a
  // store.
  const bootstrapped = surveys.find(({ answer }) =>
    answer !== null && answer !== "empty" && answer.index > 0 &&
    !haveDifferentClusterIds(listed, answer) &&
    answer.members.some(({ id }) => hasName(id, nodeId))
  );
  if (bootstrapped === undefined) return continueDecision("needs_confirmation");
  return exitDecision({ kind: "listed_cluster_exists", own, member: bootstrapped.member });
}

// A node whose replica or disk has failed must not acknowledge anything more.

function decideExitOrFenceOnFailure({ error }: ObservationOfKind<"failure">): StopDecision {
  // The leader knows that the node has acknowledged more than its log has.
  if (error instanceof LogSetBackError) {
    return { action: "fence", reason: { kind: "set_back", error } };
  }
  if (error instanceof ContentsOutvotedError) {
    return { action: "fence", reason: { kind: "outvoted", error } };
  }
  // Other errors include a leader with a conflicting history, a violated invariant and a failed
  // write.
  return exitDecision({ kind: "failure", error });
}
