/**
 * Detects a second process of the same node, started on a copy of its data directory: the two could vote
 * twice in one term.
 *
 * @module
 */

import type { NodeId } from "@raftkv/core/raft";
import { isNodeAt, type MembersClientOptions } from "./members_client.ts";

/** Another process, started earlier, is the same node. */
export class RunsTwiceError extends Error {
  /** The name of the class. */
  override readonly name = "RunsTwiceError";

  /**
   * Builds the message.
   *
   * @param nodeId The node.
   * @param found The start of a sentence about the other process: `n2 is connected to`.
   */
  constructor(nodeId: NodeId, found: string) {
    super(
      `Cannot run as ${nodeId}: ${found} an earlier process of ${nodeId}. This one has a copy of its ` +
        "directory: start it as a new member with an empty one",
    );
  }
}

/** A node that has a new URL and does not serve yet. */
export interface MovedNode {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The node's URL in the log. */
  readonly formerUrl: string;
}

/**
 * Checks that the node does not answer at its former URL. Half a second without an answer is enough.
 *
 * @throws {RunsTwiceError} if it does
 */
export async function checkNotRunning(
  node: MovedNode,
  client: MembersClientOptions,
): Promise<void> {
  const { nodeId, formerUrl } = node;
  if (await isNodeAt(formerUrl, node, { ...client, timeoutMs: REQUEST_MS })) {
    throw new RunsTwiceError(nodeId, `${formerUrl} still leads to`);
  }
}

const REQUEST_MS = 500;
