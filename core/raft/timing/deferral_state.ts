// The facts about one follower from which deferral.ts decides how long its messages may wait.

import { INDEX_ZERO, type LogIndex } from "../ids.ts";

/**
 * What the leader last sent to a follower, and whether commits or reads are waiting for that
 * follower.
 */
export class DeferralState {
  /** The highest commit index sent to the follower. */
  sentCommit: LogIndex = INDEX_ZERO;
  /** The time at which that index was first sent. */
  commitSentMs = -Infinity;
  /** The time of the last append. A probe resets it, so that the next append is not deferred. */
  appendSentMs = -Infinity;
  /** The time at which the follower last asked for a read index. */
  lastReadMs = -Infinity;
  /** Whether the follower had the last commit's entries when the leader committed them. */
  isInQuorum = true;
  /** Whether the follower was left out of the last round of reads. */
  lacksRound = false;

  /** Records that a message has carried a commit index. */
  onCommitSent(index: LogIndex, nowMs: number): void {
    if (index <= this.sentCommit) return;
    this.sentCommit = index;
    this.commitSentMs = nowMs;
  }
}
