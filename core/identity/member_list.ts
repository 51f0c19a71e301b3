// Decides what the member list of another node means for a node that has a directory.

import type { Configuration, Member } from "../raft/configuration.ts";
import { hasName } from "../raft/member_name.ts";
import {
  areTwoClusters,
  compareStores,
  isOtherDirectory,
  type MemberDirectory,
  type Relation,
  type StoreIdentity,
} from "./relation.ts";
import { isRestored, type Roster, type RosterAnswer } from "./roster.ts";

/** A node that judges a list. */
export interface OwnMembership {
  /** The id of its cluster. */
  readonly clusterId: string;
  /** The id of its store; null if it knows none. */
  readonly storeId: string | null;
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
export interface MemberList extends StoreIdentity {
  /** The members. */
  readonly members: readonly Member[];
  /** The log index of their configuration. */
  readonly index: number;
  /** Whether that configuration is committed. */
  readonly committed: boolean;
}

/** The place of a node by a list; `other_store` and `unknown` prove nothing about it. */
export type Standing = "member" | "removed" | "other_directory" | "other_store" | "unknown";

/** Returns what a list proves about a node. Ids are never reused, so a removal is final. */
export function standingIn(list: MemberList, own: OwnMembership): Standing {
  const relation = relationOf(list, own);
  if (relation === "other") return isEmptiedMember(own, list) ? "other_directory" : "other_store";
  if (!list.committed) return "unknown";
  if (compareStores({ members: [own.self] }, list) === "same") return "member";
  // A node whose sound log records no directory has no data to lose, and can get no better proof.
  const hasData = own.isDamaged ||
    own.configuration.members.some(({ incarnation }) => incarnation !== undefined);
  if (relation === "unknown" && hasData) return "unknown";
  const listed = list.members.find(({ id }) => id === own.self.id);
  if (listed === undefined) return isOutdated(list, own) ? "unknown" : "removed";
  return isOtherDirectory(listed.incarnation, own.self.incarnation) ? "other_directory" : "member";
}

/**
 * Whether a node is a founder that has lost its directory, if a quorum confirms these members. It is
 * then the sole voter of a store that began empty, and they know its name or URL by another directory.
 */
export function mayBeEmptiedFounder(own: OwnMembership, members: readonly Member[]): boolean {
  const { self, configuration } = own;
  const voters = new Set<string>([...configuration.voters, ...configuration.votersOutgoing]);
  const isSoleVoter = voters.size === 1 && voters.has(self.id);
  if (!isSoleVoter || isRestored(own.index)) return false;
  if (compareStores({ members: [self] }, { members }) === "same") return false;
  return members.some(({ id, url, incarnation }) =>
    (hasName(id, self.id) || url === self.url) && isOtherDirectory(incarnation, self.incarnation)
  );
}

/**
 * Whether a node must stop serving, since members that it has founded a cluster with have a quorum in
 * another store. That does not show which of the two came first.
 */
export function mustYield(own: OwnMembership, list: MemberList): boolean {
  if (areTwoClusters(own, list) || !mayBeEmptiedFounder(own, list.members)) return false;
  // Indexes compare only within one store.
  return relationOf(list, own) === "other" || !isOutdated(list, own);
}

/** Whether a response comes from this node itself, or from a process on a copy of its directory. */
export function isFromSelf(response: RosterAnswer, own: Roster): boolean {
  return response.nodeId === own.nodeId && response.index > 0 &&
    compareStores(own, response) !== "other";
}

/**
 * Whether the cluster that a node's settings list exists and counts the node as a member. A node
 * that has run alone under other settings would serve a second store to the clients of that cluster.
 */
export function isListedCluster(
  response: RosterAnswer,
  listed: Pick<Roster, "clusterId" | "nodeId">,
): boolean {
  return response.index > 0 && !areTwoClusters(listed, response) &&
    response.members.some(({ id }) => hasName(id, listed.nodeId));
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
