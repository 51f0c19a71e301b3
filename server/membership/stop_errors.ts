// The errors of a node that stops itself, with the cause and the remedies. core/identity/stop_decision.ts
// decides when it does.

import { unreachable } from "@raftkv/core";
import type {
  IdentityDecision,
  OwnMembership,
  QuorumConfirmedMemberList,
  StopDecision,
} from "@raftkv/core/replica";
import type { Member, NodeId } from "@raftkv/core/raft";
import { ConfigError } from "../config/config_sources.ts";
import type { SettingNames } from "../config/setting_names.ts";

/** The node is not a member of its cluster. It must not be started on the same data again. */
export class NotAMemberError extends Error {
  /** Always `"NotAMemberError"`. */
  override readonly name = "NotAMemberError";
  /** The id of the node that is not a member. */
  readonly nodeId: string;

  /**
   * Builds the message.
   *
   * @param reason The cause, and what the operator can do.
   */
  constructor(nodeId: string, reason: string) {
    super(`Node ${nodeId} is not a member of its cluster: ${reason}`);
    this.nodeId = nodeId;
  }
}

/**
 * Another process with the same node id and a copy of the same data was started earlier, and is
 * still running.
 */
export class RunsTwiceError extends Error {
  /** Always `"RunsTwiceError"`. */
  override readonly name = "RunsTwiceError";

  /**
   * Builds the message.
   *
   * @param nodeId The id that both processes use.
   * @param found The start of a sentence about the other process: `n2 is connected to`.
   */
  constructor(nodeId: NodeId, found: string) {
    super(
      `Cannot run as ${nodeId}: ${found} an earlier process of ${nodeId}. This process runs on a copy ` +
        "of that one's data directory: start it as a new member with an empty directory",
    );
  }
}

/** The cluster refuses to add the node, and another attempt would fail, too. */
export class JoinRefusedError extends Error {
  /** Always `"JoinRefusedError"`. */
  override readonly name = "JoinRefusedError";

  /**
   * Builds the message.
   *
   * @param reason The cause, and what the operator can do.
   */
  constructor(reason: string) {
    super(`Cannot join the cluster: ${reason}`);
  }
}

/** The node that stops. */
export interface StoppingNode extends Member {
  readonly names: SettingNames;
}

/** Aborts a node's start by throwing the matching error, if the decision is to exit or to fence. */
export function throwIfDecidedToStop(
  verdict: IdentityDecision,
  node: Omit<StoppingNode, "url">,
): asserts verdict is Exclude<IdentityDecision, StopDecision> {
  if (verdict.action === "continue" || verdict.action === "wait") return;
  // A node may not know its URL before it has opened its port.
  throw stopErrorOf(verdict, { ...node, url: "URL" });
}

/** Returns the error that a node ends with after a decision to exit or to fence. */
export function stopErrorOf({ action, reason }: StopDecision, self: StoppingNode): unknown {
  const { id, names } = self;
  if (action === "fence") {
    return "error" in reason ? reason.error : new NotAMemberError(id, explainFence(reason, self));
  }
  switch (reason.kind) {
    case "failure":
      return reason.error;
    case "removed":
      return new NotAMemberError(id, removedAdvice(names));
    case "fence_marker":
      return new NotAMemberError(id, reason.explanation);
    case "other_directory":
      return new NotAMemberError(
        id,
        "The cluster knows it by another data directory. If that one is lost, replace the node by " +
          `a new one with an empty directory: ${replaceMemberCommandLine(self)}`,
      );
    case "former_peer":
      return new NotAMemberError(
        id,
        `It has no data, but ${reason.peer.id} at ${reason.peer.url} knows a member at ${reason.url}, ` +
          "and a new store would hide that cluster's data. Start the node on its own directory if " +
          `that exists, or else with ${
            names.of("heal", true)
          }, so that it rejoins. To begin a new ` +
          "store, stop the other nodes first",
      );
    case "earlier_process":
      return new RunsTwiceError(id, `${reason.peer} is connected to`);
    case "url_in_use":
      return new RunsTwiceError(id, `${reason.url} still leads to`);
    case "other_leader":
      return new JoinRefusedError(
        `${reason.leader.url}: ${explainListedMemberOfOtherCluster(reason.leader, names)}`,
      );
    case "listed_cluster_exists": {
      const { member, own: { clusterId, listed } } = reason;
      return new ConfigError(
        names.sourceOf("cluster"),
        `${member.id} at ${member.url} belongs to cluster ${listed.clusterId}, but this node's data ` +
          `belongs to ${clusterId}: Correct the list, and keep this directory. ${
            joinInsteadOfBootstrapAdvice(names)
          }`,
      );
    }
    default:
      return unreachable(reason);
  }
}

/**
 * Returns the explanation and advice for the operator that is stored in a fenced directory's
 * marker.
 */
export function explainFence(
  reason: Extract<StopDecision, { action: "fence" }>["reason"],
  self: StoppingNode,
): string {
  const { id, names } = self;
  const join = names.of("join");
  const replace = replaceMemberCommandLine(self);
  switch (reason.kind) {
    case "other_directory": {
      const { witness, stores } = reason;
      if (stores !== undefined) return explainRivalClusterStores({ witness, ...stores }, self);
      return `${witness} has the cluster's data and knows ${id} by another data directory. Start ` +
        `${id} on that one if it exists. If a majority still has its data, replace the node, with ` +
        `an empty directory: ${replace}. If not, stop all nodes, run ${RECOVER_COMMAND_LINE} on the directory ` +
        `of ${witness}, and add the others with ${join}. ${MEMBER_TO_RECOVER_ADVICE}. Keep this directory if ` +
        `clients wrote to it (${RIVAL_STORES_DOCS_LINK})`;
    }
    case "restored":
      return `Its directory is empty, and ${reason.witness} belongs to a cluster that was ` +
        "restored or recovered. Delete the directory, then restore the same backup here, or start " +
        `the node with ${join} in place of ${names.of("cluster")}`;
    case "other_cluster":
      return `Its directory is empty, and ${reason.witness} has the data of another cluster, so a ` +
        `new store would hide that data. To add this node to the cluster of ${reason.witness}, ` +
        `start it on an empty directory with ${joinInPlaceOfList(names)}. If a list is ` +
        "wrong, correct it and empty this directory";
    case "removed":
      return removedAdvice(names);
    case "set_back":
      return "Its data directory was rolled back, and lacks entries that it has acknowledged. " +
        `Start ${id} on the newer directory if that exists. Otherwise replace the node, with an ` +
        `empty directory: ${replace}. If no other member has its data, run ${RECOVER_COMMAND_LINE} on this one`;
    case "outvoted":
      return "Its data differed from that of a majority of the voters. Keep this directory, which may " +
        "hold the last good copy, and test the host's memory. Then replace the node, with an " +
        `empty directory: ${replace}. If the majority is wrong, stop it and run ${RECOVER_COMMAND_LINE} on ` +
        "this directory";
    default:
      return unreachable(reason);
  }
}

function explainRivalClusterStores(
  { witness, own, other }: {
    witness: NodeId;
    own: OwnMembership;
    other: QuorumConfirmedMemberList;
  },
  self: StoppingNode,
): string {
  const { id } = self;
  const ownStore = describeStoreAndMembers(own, own.configuration.members);
  return "There are two stores, and it cannot tell which one you want. This directory has " +
    `${ownStore}. ${witness} knows ${id} by another data directory, and has a quorum in ` +
    `${
      describeStoreAndMembers(other, other.members)
    }. To keep this store, stop the nodes of the other, ` +
    `run ${RECOVER_COMMAND_LINE} on this directory, and start ${id}. ${MEMBER_TO_RECOVER_ADVICE}. ` +
    `To keep the other store, move this directory aside, and start ${id} on its other ` +
    `directory or on an empty one: ${replaceMemberCommandLine(self)}. ` +
    `Delete neither store before you are sure (${RIVAL_STORES_DOCS_LINK})`;
}

function describeStoreAndMembers(
  { storeId, revision }: OwnMembership | QuorumConfirmedMemberList,
  members: readonly Member[],
): string {
  const name = storeId === null ? "a store" : `the store ${storeId}`;
  const state = revision === null ? "" : ` at revision ${revision}`;
  return `${name}${state} (members: ${members.map(({ id }) => id).join(", ")})`;
}

function replaceMemberCommandLine({ id, url, names }: StoppingNode): string {
  return names.startWith({ join: ["URL"], replaces: id, advertise: url });
}

function joinInPlaceOfList(names: SettingNames): string {
  return `${names.of("join")} in place of ${names.of("id")} and ${names.of("cluster")}`;
}

/** Returns the advice to an empty node whose list names a member of another cluster. */
export function explainListedMemberOfOtherCluster(
  { clusterId }: { readonly clusterId: string },
  names: SettingNames,
): string {
  return `It belongs to cluster ${clusterId}, which does not know this node. To add the node to ` +
    `that cluster, start it with ${joinInPlaceOfList(names)}. If not, compare ` +
    `${names.of("cluster")} of both`;
}

/** Returns the advice to a node with data whose list would bootstrap a different cluster. */
export function joinInsteadOfBootstrapAdvice(names: SettingNames): string {
  return `${names.of("cluster")} only bootstraps a new cluster: to add members, start this node ` +
    `without it, and the others with ${names.of("join")} on empty directories`;
}

function removedAdvice(names: SettingNames): string {
  return `It was removed, or replaced. To add it again, start it with ${names.of("join")} and an ` +
    `empty directory; with ${names.of("heal", true)}, an empty directory is enough if ` +
    `${names.of("cluster")} names a member`;
}

/** The command that forces a new cluster from one surviving member, after a majority is lost. */
export const RECOVER_COMMAND_LINE = "raftkv recover --force-new-cluster";
/** Advice on which member to recover, so that the fewest acknowledged writes are lost. */
export const MEMBER_TO_RECOVER_ADVICE =
  "If several members have the data, recover the one whose last entry has " +
  "the highest term, and then the highest index, as raftkv wal verify shows";
const RIVAL_STORES_DOCS_LINK = "see docs/troubleshooting.md#two-stores";

/**
 * The reason that is logged when there is no link to a peer because a quorum of another store
 * serves at its URL.
 */
export const PEER_URL_HAS_OTHER_STORE_MESSAGE =
  "Its URL leads to another store. Keep this directory: it may hold the " +
  `only copy of its data (${RIVAL_STORES_DOCS_LINK})`;
