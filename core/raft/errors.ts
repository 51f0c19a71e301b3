// The errors that stop a node whose log or state contradicts that of the others.

import { InvariantViolation } from "../assert.ts";
import type { LogIndex, LogPosition, NodeId, Term } from "./ids.ts";

/**
 * Replicas have different states after the same entries, and this one has no majority on its side.
 * It stops, since its state may be wrong.
 */
export class StateDivergedError extends Error {
  /** Always `StateDivergedError`. */
  override readonly name = "StateDivergedError";
  /** The entry after which the states were compared. */
  readonly index: LogIndex;
  /** The hash of this replica's state there. */
  readonly own: string;
  /** The hashes of other replicas. */
  readonly heard: ReadonlyMap<NodeId, string>;

  /** Creates the error from this replica's hash and those of its peers. */
  constructor(
    found: {
      readonly index: LogIndex;
      readonly own: string;
      readonly heard: ReadonlyMap<NodeId, string>;
    },
  ) {
    const others = found.heard.entries().map(([peer, hash]) => `${hash} on ${peer}`).toArray();
    super(
      `Cannot continue with this state: After entry ${found.index} its hash is ${found.own} here, ` +
        others.sort().join(", "),
    );
    this.index = found.index;
    this.own = found.own;
    this.heard = new Map(found.heard);
  }
}

/**
 * A majority of the voters have different contents from this node. This node may still be the
 * correct one.
 */
export class ContentsOutvotedError extends StateDivergedError {
  /** Creates the error from the hashes that members have sent, including this node's own. */
  constructor(
    { index, hashes, nodeId }: {
      readonly index: LogIndex;
      readonly hashes: ReadonlyMap<NodeId, string>;
      readonly nodeId: NodeId;
    },
  ) {
    const heard = new Map(hashes.entries().filter(([member]) => member !== nodeId));
    super({ index, own: hashes.get(nodeId)!, heard });
    this.message += ". A majority has other contents. Keep this data directory, which may hold " +
      "the last good copy, test the host's memory, and replace the member";
  }
}

/**
 * The leader has another entry where this node has a committed one. A member was started on an
 * older copy of its directory, so that a majority elected a leader without that entry. This node
 * may be the only one with it, and must not replace it.
 */
export class CommitForgottenError extends StateDivergedError {
  /**
   * Creates the error from this node's committed entry, and the term that the leader has at its
   * index.
   */
  constructor(
    { index, term }: LogPosition,
    { leader, theirs }: { readonly leader: NodeId; readonly theirs: Term },
  ) {
    super({ index, own: `of term ${term}`, heard: new Map([[leader, `of term ${theirs}`]]) });
    this.message =
      `Cannot continue with this log: Entry ${index} was committed in term ${term}, but the leader ` +
      `${leader} has one of term ${theirs} there. ${MAY_HOLD_LAST_COPY_MESSAGE}`;
  }
}

/** A member's snapshot contradicts the entries that this node has committed. */
export class SnapshotConflictError extends CommitForgottenError {
  /** Creates the error from this node's last committed entry and the snapshot's last entry. */
  constructor(
    committed: LogPosition,
    { sender, last }: { readonly sender: NodeId; readonly last: LogPosition },
  ) {
    super(committed, { leader: sender, theirs: last.term });
    this.message =
      `Cannot continue with this log: Entry ${committed.index} was committed in term ${committed.term}, ` +
      `but the snapshot of ${sender} at entry ${last.index} has another history. ${MAY_HOLD_LAST_COPY_MESSAGE}`;
  }
}

const MAY_HOLD_LAST_COPY_MESSAGE =
  "Some member was rolled back to an earlier state, and this node may be the " +
  "only one with entries that were acknowledged since";

/**
 * The leader's commit index shows that this node has acknowledged entries that its log lacks. The
 * machine or the directory was replaced by an older copy, and the node may have lost its vote, too.
 */
export class LogSetBackError extends InvariantViolation {
  /** Always `LogSetBackError`. */
  override readonly name = "LogSetBackError";

  /**
   * Creates the error from the leader's commit index, which this node has acknowledged, and the
   * last index in its log.
   */
  constructor(detail: { readonly to: LogIndex; readonly last: LogIndex }) {
    super("the commit index stays inside the log", detail);
    this.message =
      "Cannot continue with the data directory: It was rolled back to an earlier state. The node has " +
      `acknowledged entry ${detail.to}, but its log ends at ${detail.last}. The node must be replaced`;
  }
}
