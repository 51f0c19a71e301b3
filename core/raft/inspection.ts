// A copy of the state of a node that its status leaves out, for tools that show the protocol.

import type { Entry } from "./entry.ts";
import type { LogIndex, NodeId } from "./ids.ts";
import type { NodeState } from "./state.ts";

/** A copy of a node's votes, election timer, last log entries and followers' progress. */
export interface Inspection {
  /** The candidate that has the node's vote in its term. */
  readonly votedFor: NodeId | null;
  /** Nodes that granted their vote or pre-vote; empty unless the node campaigns. */
  readonly votes: readonly NodeId[];
  /** The end of the election timeout, on the node's monotonic clock. */
  readonly electionDeadlineMs: number;
  /** The last entry that is on disk. */
  readonly durableIndex: LogIndex;
  /** The last compacted entry. */
  readonly baseIndex: LogIndex;
  /** The last entries of the log, as far as they are in memory and intact. */
  readonly entries: readonly Entry[];
  /** Match and next index of each follower (§5.3); empty unless the node leads. */
  readonly progress: readonly {
    readonly id: NodeId;
    readonly matchIndex: LogIndex;
    readonly nextIndex: LogIndex;
  }[];
}

/** Copies the state, with at most `entriesMax` entries. */
export function inspectNodeState(state: NodeState<unknown>, entriesMax: number): Inspection {
  const { role, log } = state;
  const votes = "votes" in role ? [...role.votes] : [];
  const progress = role.kind === "leader" ? [...role.progress.values()] : [];
  return {
    votedFor: state.votedFor,
    votes: votes.filter(([, isGranted]) => isGranted).map(([id]) => id),
    electionDeadlineMs: state.electionDeadlineMs,
    durableIndex: state.durability.index,
    baseIndex: log.base.index,
    entries: log.entriesInMemoryAfter(Math.max(0, log.lastIndex - entriesMax) as LogIndex),
    progress: progress.map(({ id, matchIndex, nextIndex }) => ({ id, matchIndex, nextIndex })),
  };
}
