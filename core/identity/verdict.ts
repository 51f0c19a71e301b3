// Why a node stops itself. The facts that it learns go into `judge`, and a verdict comes out:
//
//   continue  The facts prove nothing against the node.
//   wait      An empty node must not found a store. It waits for a silent member, or for a new id.
//   exit      The node ends: it is no member, runs twice, lists another cluster, or has failed.
//   fence     It has lost its data or holds wrong data. It marks its directory before it ends, since
//             its next start may not get the proof.
//
// Only a proof stops a node, and a missing fact proves nothing. No verdict deletes a file. A store
// that an operator has restored or recovered differs from its predecessor on purpose, and never
// yields to it. mod.ts has the evidence that tells two stores apart.
//
// Most facts come from server/membership/. Those of peers pass `SecondStoreGuard`, and the replica
// throws its own (../raft/errors.ts). A verdict to stop becomes an error in
// server/membership/stop_errors.ts. A start rejects with it, and a running node ends in
// `Node.#stopItself`. A start also refuses files that it cannot use: see server/node/start_node.ts.

import type { Configuration, Member } from "../raft/membership/configuration.ts";
import { ContentsOutvotedError, LogSetBackError } from "../raft/errors.ts";
import type { NodeId } from "../raft/ids.ts";
import { hasName } from "../raft/membership/member_name.ts";
import {
  areTwoClusters,
  compareIds,
  compareStores,
  isOtherDirectory,
  type MemberDirectory,
  type Relation,
} from "./relation.ts";
import {
  areTwoStores,
  isFromSelf,
  isRestored,
  memberIn,
  type Roster,
  type RosterAnswer,
} from "./roster.ts";

/** The facts that a node has learned. `own` describes the node itself. */
export type Facts =
  /** An empty node that heals has asked all listed members. `leaders` are those that lead. */
  | { kind: "survey"; own: EmptyNode; surveys: readonly Survey[]; leaders: readonly Leader[] }
  /** An empty node that runs has a response from the URL of a listed member. */
  | { kind: "roster"; own: Roster; member: NodeId; answer: RosterAnswer }
  /** That response says only that the member cannot start, and keeps the data of a cluster. */
  | { kind: "kept_data"; own: Roster; member: NodeId; clusterId: string }
  /** A peer has proven its identity, and wants a link. */
  | { kind: "handshake"; own: RosterAnswer; peer: Roster }
  /** A node without a link has shown the members in its log. */
  | { kind: "introduction"; own: OwnMembership; members: readonly Member[] }
  /** The sender of a doubtful introduction has a quorum. */
  | { kind: "rival_list"; own: OwnMembership; witness: NodeId; list: MemberList }
  /** A running node has asked another whether it is still a member. */
  | { kind: "member_list"; own: OwnMembership; list: MemberList }
  /** A starting node has asked the same, since it has joined and its log names no members. */
  | { kind: "first_list"; own: OwnMembership; list: MemberList }
  /** A node with data has a list of members in its settings, and these responses from them. */
  | { kind: "listed_cluster"; own: ListedNode; surveys: readonly Survey[] }
  /** A starting node has a response from the URL that its log records for it. */
  | { kind: "own_url"; own: Roster; url: string; answer: RosterAnswer }
  /** A peer has a link with an earlier process of the node. */
  | { kind: "earlier_process"; peer: NodeId }
  /** The node's own log has committed its removal. */
  | { kind: "removed" }
  /** An earlier run has fenced the directory. */
  | { kind: "fence_marker"; explanation: string }
  /** The replica or the disk has thrown. */
  | { kind: "failure"; error: unknown };

/** The action that follows from facts, and its reason. */
export type Verdict =
  | Continue
  | { readonly action: "wait"; readonly reason: Exclude<HealingStep, { kind: "first_start" }> }
  | Stop;

interface Continue {
  readonly action: "continue";
  /**
   * - `no_proof`: nothing follows.
   * - `member`: a quorum counts the node as a member.
   * - `other_store`: the two nodes must not link, and both run.
   * - `doubt`: the node must ask for the facts that decide.
   */
  readonly reason: "no_proof" | "member" | "other_store" | "doubt";
}

/** A verdict that ends the node. */
export type Stop =
  | { readonly action: "exit"; readonly reason: ExitReason }
  | FencedByWitness
  | { readonly action: "fence"; readonly reason: { kind: "set_back" | "outvoted"; error: Error } };

interface FencedByWitness {
  readonly action: "fence";
  /** `stores` is there if a sole voter yields to a quorum. The operator may want either store. */
  readonly reason: Fence & { readonly stores?: { own: OwnMembership; other: MemberList } };
}

type ExitReason =
  | Extract<Facts, { kind: "earlier_process" | "removed" | "fence_marker" | "failure" }>
  /** A quorum knows the node by another directory. */
  | { kind: "other_directory" }
  /** A process with its id and directory runs at its URL. */
  | { kind: "url_in_use"; url: string }
  /** It is empty, and a listed member leads a cluster that does not know it. */
  | { kind: "other_leader"; leader: Leader }
  /** It has run alone, and the cluster in its settings exists beside it. */
  | { kind: "listed_cluster_exists"; own: ListedNode; member: Member };

/** The reason why a node must not serve from its directory. */
export interface Fence {
  /**
   * - `other_directory`: the witness knows the node by another directory.
   * - `removed`: the node is empty, and the witness has removed it.
   * - `restored`: the node is empty, and the witness belongs to a restored or recovered cluster.
   * - `other_cluster`: the node is empty, and the witness has the data of some other cluster.
   */
  readonly kind: "other_directory" | "removed" | "restored" | "other_cluster";
  /** The member that has the data. */
  readonly witness: NodeId;
}

/** Returns the verdict on the roster of another node. */
export function judge(facts: Facts & { kind: "roster" | "handshake" }): Continue | FencedByWitness;
/** Returns the verdict on any facts. */
export function judge(facts: Facts): Verdict;
export function judge(facts: Facts): Verdict {
  switch (facts.kind) {
    case "survey":
      return judgeSurvey(facts);
    case "roster":
      return judgeRoster(facts);
    case "kept_data":
      return judgeKeptData(facts);
    case "handshake":
      return judgeHandshake(facts);
    case "introduction":
      return proceed(mayBeEmptiedFounder(facts.own, facts.members) ? "doubt" : "no_proof");
    case "rival_list":
      return judgeRivalList(facts);
    case "member_list":
    case "first_list":
      return judgeMemberList(facts);
    case "listed_cluster":
      return judgeListedCluster(facts);
    case "own_url":
      // Two processes on copies of one directory could vote twice in a term.
      return isFromSelf(facts.answer, facts.own)
        ? exit({ kind: "url_in_use", url: facts.url })
        : proceed("no_proof");
    case "earlier_process":
    case "removed":
    case "fence_marker":
      return exit(facts);
    case "failure":
      return judgeFailure(facts);
  }
}

type FactsOf<Kind> = Extract<Facts, { kind: Kind }>;

function proceed(reason: Continue["reason"]): Continue {
  return { action: "continue", reason };
}

function exit(reason: ExitReason): Stop {
  return { action: "exit", reason };
}

function fence(kind: Fence["kind"], witness: NodeId): FencedByWitness {
  return { action: "fence", reason: { kind, witness } };
}

// An empty node must not found a store while another member has the data.

/** An empty node, by its settings. */
export interface EmptyNode extends Member {
  /** The id of the cluster that its list of members would found. */
  readonly clusterId: string;
}

/** The response of another listed member to an empty node. */
export interface Survey {
  /** The member in the list. */
  readonly member: Member;
  /** Its roster; `empty` if it has no directory yet, and null if it did not answer. */
  readonly answer: RosterAnswer | "empty" | null;
}

/** The next step of an empty node. */
export type HealingStep =
  /** The cluster has never met the node, which starts under the id in its settings. */
  | { readonly kind: "first_start" }
  /** These members have the cluster's data. The node asks them for a new id. */
  | { readonly kind: "rejoin"; readonly witnesses: readonly Member[] }
  /** This member is silent or in another cluster, and may have the data. The node asks again. */
  | { readonly kind: "wait"; readonly member: Member };

interface Leader {
  readonly url: string;
  readonly clusterId: string;
}

function judgeSurvey({ own, surveys, leaders }: FactsOf<"survey">): Verdict {
  const step = nextHealingStep(own, surveys);
  if (step.kind === "first_start") return proceed("no_proof");
  // A follower's log may be behind, but a leader that does not know the node never will.
  const leader = leaders.find((each) => areTwoClusters(each, own));
  if (step.kind === "wait" && leader !== undefined) return exit({ kind: "other_leader", leader });
  return { action: "wait", reason: step };
}

/** Returns the next step of an empty node, by the responses of all other listed members. */
export function nextHealingStep(node: EmptyNode, surveys: readonly Survey[]): HealingStep {
  const witnesses: Member[] = [];
  let unknown: Member | undefined;
  for (const { member, answer } of surveys) {
    if (answer === null) unknown ??= member;
    else if (answer === "empty" || answer.index === 0 || awaits(answer, node)) continue;
    else if (isClusterOf(node, answer)) witnesses.push(member);
    else unknown ??= member;
  }
  if (witnesses.length > 0) return { kind: "rejoin", witnesses };
  return unknown === undefined ? { kind: "first_start" } : { kind: "wait", member: unknown };
}

/** Whether the node is a founder that the member has not met. */
function awaits(answer: RosterAnswer, node: EmptyNode): boolean {
  return !areTwoClusters(answer, node) &&
    answer.members.some(({ id, incarnation }) => id === node.id && incarnation === undefined);
}

/** A restored or recovered cluster has another id, and so has one that grew from a shorter list. */
function isClusterOf(node: EmptyNode, answer: RosterAnswer): boolean {
  return !areTwoClusters(answer, node) || isRestored(answer.index) ||
    answer.members.some(({ url }) => url === node.url);
}

function judgeRoster({ own, member, answer }: FactsOf<"roster">): Continue | FencedByWitness {
  if (recordsDirectory(own, member)) return proceed("no_proof");
  const isFromMember = hasName(answer.nodeId, member);
  if (isFromMember && provesLoss({ ...answer, nodeId: member }, own)) {
    return fence("other_directory", member);
  }
  if (areTwoClusters(answer, own)) {
    if (isRestored(answer.index)) return fence("restored", member);
    // An empty member with another list can still correct it.
    return answer.index > 0 ? fence("other_cluster", member) : proceed("no_proof");
  }
  if (!isFromMember || memberIn(answer, own.nodeId) !== undefined) return proceed("no_proof");
  const hasSuccessor = answer.members.some(({ id }) => hasName(id, own.nodeId));
  return fence(hasSuccessor ? "other_directory" : "removed", member);
}

function judgeKeptData({ own, member, clusterId }: FactsOf<"kept_data">): Verdict {
  const wouldHideData = !recordsDirectory(own, member) && areTwoClusters({ clusterId }, own);
  return wouldHideData ? fence("other_cluster", member) : proceed("no_proof");
}

/** Whether the node has got data since it asked, and has founded no store without the member. */
function recordsDirectory(own: Roster, member: NodeId): boolean {
  return memberIn(own, member)?.incarnation !== undefined;
}

// Emptied members may have founded a second store all the same. It ends when the first returns.

function judgeHandshake({ own, peer }: FactsOf<"handshake">): Continue | FencedByWitness {
  const isOnPurpose = isRestored(own.index);
  if (!isOnPurpose && provesLoss(peer, own)) return fence("other_directory", peer.nodeId);
  return proceed(areTwoStores(own, peer) ? "other_store" : "no_proof");
}

/**
 * Whether `witness` has the data of a store in which the node of `own` had another directory. Only a
 * member that the node's store has never met counts: any other was removed or superseded.
 */
export function provesLoss(witness: Roster, own: Roster): boolean {
  const member = memberIn(own, witness.nodeId);
  if (member === undefined || member.incarnation !== undefined) return false;
  const before = memberIn(witness, own.nodeId);
  const now = memberIn(own, own.nodeId);
  // An empty node derives the cluster's id from its settings, which need not give the id that it had.
  const isSameNode = !areTwoClusters(witness, own) || before?.url === now?.url;
  return isSameNode && compareIds(before?.incarnation, now?.incarnation) === "other";
}

/** A sole voter yields to its former peers. Their quorum does not show which store came first. */
function judgeRivalList({ own, witness, list }: FactsOf<"rival_list">): Verdict {
  if (areTwoClusters(own, list)) return proceed("other_store");
  if (!mayBeEmptiedFounder(own, list.members)) return proceed("no_proof");
  // Indexes compare only within one store.
  if (relationOf(list, own) !== "other" && isOutdated(list, own)) return proceed("no_proof");
  const stores = { own, other: list };
  return { action: "fence", reason: { kind: "other_directory", witness, stores } };
}

/**
 * Whether a node is a founder that has lost its directory, if a quorum confirms these members. It is
 * then the sole voter of a store that began empty, and they know its name or URL by another directory.
 */
function mayBeEmptiedFounder(own: OwnMembership, members: readonly Member[]): boolean {
  const { self, configuration } = own;
  const voters = new Set<string>([...configuration.voters, ...configuration.votersOutgoing]);
  const isSoleVoter = voters.size === 1 && voters.has(self.id);
  if (!isSoleVoter || isRestored(own.index)) return false;
  if (compareStores({ members: [self] }, { members }) === "same") return false;
  return members.some(({ id, url, incarnation }) =>
    (hasName(id, self.id) || url === self.url) && isOtherDirectory(incarnation, self.incarnation)
  );
}

// A member leaves when a quorum no longer counts it. Ids are never reused, so that is final.

/** A node that judges a list. */
export interface OwnMembership {
  /** The id of its cluster. */
  readonly clusterId: string;
  /** The id of its store; null if it knows none. */
  readonly storeId: string | null;
  /** The revision of its store; null if it knows none. */
  readonly revision: number | null;
  /** The node, with its present directory, and its URL once it has one. */
  readonly self: MemberDirectory & { readonly url?: string };
  /** The latest configuration in its log. */
  readonly configuration: Configuration;
  /** The index of that configuration, or the commit index if that is smaller. */
  readonly index: number;
  /** Whether it has lost its snapshot or entries, and with them perhaps all evidence of its store. */
  readonly isDamaged: boolean;
}

/** The members by a linearizable read, which proves that their store has a quorum. */
export interface MemberList extends Pick<OwnMembership, "clusterId" | "storeId" | "revision"> {
  readonly members: readonly Member[];
  /** The log index of their configuration. */
  readonly index: number;
  /** Whether that configuration is committed. */
  readonly committed: boolean;
}

function judgeMemberList({ kind, own, list }: FactsOf<"member_list" | "first_list">): Verdict {
  const relation = relationOf(list, own);
  if (relation === "other") {
    return isEmptiedMember(own, list) ? exit({ kind: "other_directory" }) : proceed("other_store");
  }
  if (!list.committed) return proceed("no_proof");
  if (compareStores({ members: [own.self] }, list) === "same") return proceed("member");
  // A node whose sound log records no directory has no data to lose, and can get no better proof.
  const hasData = own.isDamaged ||
    own.configuration.members.some(({ incarnation }) => incarnation !== undefined);
  if (relation === "unknown" && hasData) return proceed("no_proof");
  const listed = memberIn(list, own.self.id);
  if (listed === undefined) {
    return isOutdated(list, own) ? proceed("no_proof") : exit({ kind: "removed" });
  }
  if (!isOtherDirectory(listed.incarnation, own.self.incarnation)) return proceed("member");
  // A starting node asks again once it runs.
  return kind === "first_list" ? proceed("no_proof") : exit({ kind: "other_directory" });
}

function relationOf(list: MemberList, own: OwnMembership): Relation {
  return compareStores({ ...own, members: own.configuration.members }, list);
}

/**
 * Whether a list knows the node by another directory, and has met a founder that the node's store has
 * not. This is `provesLoss` for a founder that has healed, and so gets no handshake.
 */
function isEmptiedMember(own: OwnMembership, list: MemberList): boolean {
  if (areTwoClusters(own, list) || isRestored(own.index)) return false;
  const isMetByList = (name: string) =>
    list.members.some(({ id, incarnation }) => hasName(id, name) && incarnation !== undefined);
  return compareStores({ members: [own.self] }, list) === "other" &&
    own.configuration.members.some(({ id, incarnation }) =>
      incarnation === undefined && isMetByList(id)
    );
}

/** Whether the node's log has a later membership, as when the list comes from an old disk. */
function isOutdated(list: MemberList, { self, configuration, index }: OwnMembership): boolean {
  return list.index < index && configuration.members.some(({ id }) => id === self.id);
}

// A list in the settings differs from the log after each change of members. But a node that has run
// alone by a mistake in its first list would serve a second store to the listed cluster's clients.

/** A node with data, and the cluster that its settings would found. */
export interface ListedNode extends Roster {
  /** The index of its snapshot; 0 if it has none. */
  readonly snapshotIndex: number;
  readonly listed: Pick<Roster, "clusterId" | "members">;
}

function judgeListedCluster({ own, surveys }: FactsOf<"listed_cluster">): Verdict {
  const { nodeId, members, listed } = own;
  const isAlone = members.length === 1 && members[0]?.id === nodeId;
  const listsOtherCluster = listed.members.length > 1 && areTwoClusters(listed, own);
  if (!isAlone || !listsOtherCluster || isRestored(own.snapshotIndex)) return proceed("no_proof");
  // Empty members do not stop the node: only its responses keep them from founding a store.
  const founded = surveys.find(({ answer }) =>
    answer !== null && answer !== "empty" && answer.index > 0 && !areTwoClusters(listed, answer) &&
    answer.members.some(({ id }) => hasName(id, nodeId))
  );
  if (founded === undefined) return proceed("doubt");
  return exit({ kind: "listed_cluster_exists", own, member: founded.member });
}

// A node whose replica or disk has failed must not acknowledge anything more.

function judgeFailure({ error }: FactsOf<"failure">): Stop {
  // The leader knows that the node has acknowledged more than its log has.
  if (error instanceof LogSetBackError) {
    return { action: "fence", reason: { kind: "set_back", error } };
  }
  if (error instanceof ContentsOutvotedError) {
    return { action: "fence", reason: { kind: "outvoted", error } };
  }
  // The others include a leader with another history, a broken invariant and a failed write.
  return exit({ kind: "failure", error });
}
