// The rules of core/raft/RULES.md that the playground cites. The build copies their text and
// their code into `rules.json`, and fails if either is missing.

/** The file in `core/raft/` and the function that keep each rule. */
export const SOURCE_FUNCTION_BY_RULE = {
  "E-1": ["election.ts", "grantVote"],
  "E-2": ["ids.ts", "isUpToDate"],
  "E-3": ["election.ts", "becomePreCandidate"],
  "E-5": ["election.ts", "hasActiveLeader"],
  "E-7": ["term_check.ts", "onLaterTermMessage"],
  "E-8": ["roles.ts", "onLeaderContact"],
  "E-9": ["election.ts", "countVotes"],
  "E-11": ["election.ts", "onLeaderPresumedLost"],
  "E-12": ["timing/step_down.ts", "isQuorumActive"],
  "E-13": ["timing/slow_disk.ts", "diskReasonToStepDown"],
  "E-15": ["timing/campaign.ts", "isPeerBetterCandidate"],
  "R-1": ["leader.ts", "becomeLeader"],
  "R-2": ["follower.ts", "onAppendRequest"],
  "R-3": ["follower.ts", "appendEntries"],
  "R-6": ["replication.ts", "maybeSendAppend"],
  "C-1": ["leader.ts", "maybeCommit"],
  "C-2": ["leader.ts", "maybeCommit"],
  "C-3": ["follower.ts", "onHeartbeatRequest"],
  "D-1": ["outbox.ts", "mustWaitForDisk"],
  "D-3": ["outbox.ts", "isGrantOrAckDurable"],
  "S-1": ["snapshot/snapshot_transfer.ts", "startSnapshotTransfer"],
  "S-5": ["snapshot/snapshot_transfer.ts", "onInstalled"],
  "S-10": ["snapshot/snapshot_demand.ts", "compactLog"],
  "M-3": ["quorum.ts", "quorumValue"],
  "M-5": ["membership/membership_change.ts", "hasCaughtUp"],
  "M-8": ["leader.ts", "stepDownToSuccessor"],
  "Q-1": ["reads/read_index.ts", "confirmReads"],
  "Q-2": ["reads/read_index.ts", "confirmReads"],
} as const;

/** The number of a rule. */
export type RuleId = keyof typeof SOURCE_FUNCTION_BY_RULE;

/** The content of `rules.json`. */
export interface RuleBook {
  readonly rules: Readonly<Record<string, RuleText>>;
  /** The change of the source that makes each bug, by the name of the bug. */
  readonly patches: Readonly<Record<string, BugSourcePatch>>;
}

/** A rule and the function that keeps it. */
export interface RuleText {
  readonly statement: string;
  readonly reason: string;
  readonly source: string;
  /** File and line of the function. */
  readonly location: string;
  readonly code: string;
}

/** Lines of a file, and the lines in their place. */
export interface BugSourcePatch {
  readonly file: string;
  readonly removed: string;
  readonly added: string;
}
