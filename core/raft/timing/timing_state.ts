// The part of a node's state that the files of this folder get. They decide when something happens:
// when to campaign, step down, transfer the leadership or send a message. Raft is safe under any
// timing (§5.6), so a mistake here can make the cluster slow or unavailable, and so let key leases
// expire, but cannot lose a committed entry.
//
// These types keep it that way. They can write only timers and measurements. They cannot reach the
// outbox, and cannot change the term, the vote, the log, a match index or the commit index.

import type { DurabilityTracker } from "../durability.ts";
import type { NodeId } from "../ids.ts";
import type { RaftLog } from "../log/log.ts";
import type { Progress } from "../progress.ts";
import type { LeaderState, NodeState } from "../state.ts";

/** The fields of a node that timing may change. */
type WritableNodeFields = Pick<
  NodeState<unknown>,
  "electionDeadlineMs" | "votesDueMs" | "detector" | "campaigns" | "isDeposed"
>;

/** The fields of a node that timing may only read. */
type ReadOnlyNodeFields = Pick<
  NodeState<unknown>,
  | "id"
  | "timing"
  | "windows"
  | "random"
  | "isQuick"
  | "nowMs"
  | "term"
  | "votedFor"
  | "leaderId"
  | "leaseUntilMs"
  | "commitIndex"
  | "applyingIndex"
  | "configuration"
>;

/** A node as timing sees it. Every {@linkcode NodeState} has this type. */
export interface TimingState extends WritableNodeFields, Readonly<ReadOnlyNodeFields> {
  readonly role: LeaderStateForTiming | {
    readonly kind: "follower" | "pre_candidate" | "candidate";
  };
  readonly log: Pick<
    RaftLog,
    "last" | "lastIndex" | "base" | "unloadedIndex" | "entriesInMemoryAfter"
  >;
  readonly durability: Pick<
    DurabilityTracker,
    "index" | "holds" | "isWriting" | "writingForMs" | "lastWriteMs" | "usualWriteMs"
  >;
}

type ReadOnlyLeaderFields = Pick<
  LeaderState<unknown>,
  "kind" | "roundStartedMs" | "uncommittedSinceMs" | "voteWriteMs"
>;

/** The state of a leader as timing sees it. */
export interface LeaderStateForTiming extends Readonly<ReadOnlyLeaderFields> {
  readonly progress: ReadonlyMap<NodeId, FollowerProgressForTiming>;
  readonly reads: { readonly isOpen: boolean };
}

type ReadOnlyProgressFields = Pick<
  Progress,
  | "id"
  | "matchIndex"
  | "nextIndex"
  | "expectedIndex"
  | "lastContactMs"
  | "roundTripMs"
  | "appendTimer"
  | "deferral"
  | "maySend"
  | "onPartArrived"
>;

/** The leader's {@linkcode Progress} of one follower as timing sees it. */
export interface FollowerProgressForTiming extends Readonly<ReadOnlyProgressFields> {
  readonly state: Pick<Progress["state"], "kind">;
}
