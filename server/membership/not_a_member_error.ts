// Errors of a node that does not belong to its cluster.

import { unreachable } from "@raftkv/core";
import type { Member } from "@raftkv/core/raft";
import type { Fence } from "@raftkv/core/replica";

/** The node is not a member of its cluster. It must not be started on the same data again. */
export class NotAMemberError extends Error {
  /** The name of the class. */
  override readonly name = "NotAMemberError";
  /** The node. */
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

/** Returns the error of a node that the cluster has removed. */
export function removedError(nodeId: string): NotAMemberError {
  return new NotAMemberError(nodeId, REMOVED);
}

/** Returns the error of a node that was started under its old id after it had lost its directory. */
export function otherDirectoryError(nodeId: string, url: string): NotAMemberError {
  return new NotAMemberError(
    nodeId,
    `The cluster knows it by another data directory. If that one is lost, replace the node by a new ` +
      `one with an empty directory: raftkv serve --join URL --replaces ${nodeId} --advertise ${url}`,
  );
}

/** The facts of a store that a node can show; null for those that it does not know. */
export interface StoreFacts {
  readonly storeId: string | null;
  readonly revision: number | null;
  readonly members: readonly Member[];
}

/** The fence of a sole voter that yields to a quorum. Either store may be the one that is wanted. */
export interface Yielding extends Fence {
  readonly own: StoreFacts;
  readonly other: StoreFacts;
}

/** Returns why a node must not serve, and the ways out. */
export function explainFence(fence: Fence | Yielding, { id, url }: Member): string {
  if ("own" in fence) return explainYielding(fence, { id, url });
  const { kind, witness } = fence;
  switch (kind) {
    case "other_directory":
      return `${witness} has the cluster's data and knows ${id} by another data directory. Start ` +
        `${id} on that one if it exists. If a majority still has its data, replace the node, with ` +
        `an empty directory: raftkv serve --join URL --replaces ${id} --advertise ${url}. If not, ` +
        `stop all nodes, run ${RECOVER} on the directory of ${witness}, and add the others with ` +
        `--join. Keep this directory if clients wrote to it (${MANUAL})`;
    case "restored":
      return `Its directory is empty, and ${witness} belongs to a cluster that was restored or ` +
        "recovered. Delete the directory, then restore the same backup here, or start the node " +
        "with --join in place of --cluster";
    case "other_cluster":
      return `Its directory is empty, and ${witness} has the data of another cluster, so a new ` +
        `store would hide that data. To add this node to the cluster of ${witness}, start it on an ` +
        "empty directory with --join in place of --id and --cluster. If a list is wrong, correct " +
        "it and empty this directory";
    case "removed":
      return REMOVED;
    default:
      return unreachable(kind);
  }
}

function explainYielding({ witness, own, other }: Yielding, { id, url }: Member): string {
  return `There are two stores, and it cannot tell which one you want. This directory has ` +
    `${
      describeStore(own)
    }. ${witness} knows ${id} by another data directory, and has a quorum in ` +
    `${describeStore(other)}. To keep this store, stop the nodes of the other, run ${RECOVER} on ` +
    `this directory, and start ${id}. To keep the other, move this directory aside, and start ${id} ` +
    `on its other directory or on an empty one: raftkv serve --join URL --replaces ${id} ` +
    `--advertise ${url}. Delete neither store before you are sure (${MANUAL})`;
}

function describeStore({ storeId, revision, members }: StoreFacts): string {
  const name = storeId === null ? "a store" : `the store ${storeId}`;
  const state = revision === null ? "" : ` at revision ${revision}`;
  return `${name}${state} (members: ${members.map(({ id }) => id).join(", ")})`;
}

/** Returns why a node must not serve from a directory that was set back, and the ways out. */
export function explainSetBack({ id, url }: Member): string {
  return "Its data directory was rolled back, and lacks entries that it has acknowledged. Start " +
    `${id} on the newer directory if that exists. Otherwise replace the node, with an empty ` +
    `directory: raftkv serve --join URL --replaces ${id} --advertise ${url}. If no other member ` +
    `has its data, run ${RECOVER} on this one`;
}

/** Returns why a node whose contents differed must not serve again, and the ways out. */
export function explainOutvoted({ id, url }: Member): string {
  return "A majority had other contents. Keep this directory, which may hold the last good copy, " +
    "and test the host's memory. Then replace the node, with an empty directory: raftkv serve " +
    `--join URL --replaces ${id} --advertise ${url}. If the majority is wrong, stop it and run ` +
    `${RECOVER} on this directory`;
}

const REMOVED = "It was removed, or replaced. To add it again, start it with --join and an empty " +
  "directory; with --heal on, an empty directory is enough if --cluster names a member";

/** The command that continues with a minority. */
export const RECOVER = "raftkv recover --force-new-cluster";
const MANUAL = "see docs/troubleshooting.md#two-stores";

/** The reason why a node gets no link at a peer's URL, where a quorum serves another store. */
export const OTHER_STORE = "Its URL leads to another store. Keep this directory: it may hold the " +
  `only copy of its data (${MANUAL})`;
