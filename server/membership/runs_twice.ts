// Detects a second process of the same node, started on a copy of its data directory: the two could vote
// twice in one term.

import type { NodeId, Roster } from "@raftkv/core/raft";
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

/** A node that does not serve yet. */
export interface StartingNode extends Roster {
  /** The node's URL in the log. */
  readonly loggedUrl: string;
}

/**
 * Checks that no process answers as the node at its URL in the log. The handshake finds only a copy that
 * dials, and the member with the largest id does not. A silent URL delays the start by 1.5 s.
 *
 * @throws {RunsTwiceError} if it does
 */
export async function checkNotRunning(
  node: StartingNode,
  client: MembersClientOptions,
): Promise<void> {
  const { nodeId, loggedUrl } = node;
  if (await isNodeAt(loggedUrl, node, { ...client, timeoutMs: REQUEST_MS })) {
    throw new RunsTwiceError(nodeId, `${loggedUrl} still leads to`);
  }
}

const REQUEST_MS = 500;
