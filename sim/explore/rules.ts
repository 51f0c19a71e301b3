// The safety rules that the explorer checks on a node's messages, on its steps, and on pairs of
// nodes. The rules that need the past are in `history.ts`.
//
// - I2, I3, I19: A vote, a term or an acknowledged entry is durable before a message shows it.
//   Terms never decrease, and a durable vote never changes within its term.
// - I4, I5: A leader only appends. Logs that share an entry are equal up to it.
// - I11: The commit index of a running node never decreases, and stays within the log.
// - I15: A follower's disk holds the entries up to the leader's match index for it.
// - I24: A read sees all that was committed when it began.
//
// A violation:
// 1. A follower receives an entry, and its disk lags.
// 2. It acknowledges the entry at once, which breaks I19.
// 3. The leader counts an entry that is not on the follower's disk, which breaks I15.
//
// Exceptions:
// - A pre-vote request and a granted pre-vote only propose their term, so it need not be durable.
// - A vote need not be on a disk that already holds a later term.
// - A match index is not checked once the follower's disk holds a later term than the leader's. A
//   later leader may have replaced the entries.

import { invariant } from "@raftkv/core";
import type { Entry, RaftMessage, ReadState } from "@raftkv/core/raft";
import type { SentMessageWithDisk } from "./model_node.ts";
import { type ExploredNodeView, isSameEntry } from "./view.ts";

/**
 * Checks that the term, vote or entries that a message announces are durable on its sender's disk.
 */
export function checkDurableBeforeSent(from: ExploredNodeView, sent: SentMessageWithDisk): void {
  const { disk: { hardState, entries }, message, to } = sent;
  const detail = () => ({ from: from.id, to, message, hardState, durable: entries.length });
  invariant(
    onlyProposesTerm(message) || message.term <= hardState.term,
    "I3 durable term: no message shows a term that its sender's disk does not hold",
    detail,
  );
  const vote = candidateVotedFor(from, sent);
  invariant(
    vote === null || hardState.term > message.term || hardState.votedFor === vote,
    "I2 one durable vote: a vote is durable before it is given",
    detail,
  );
  invariant(
    message.type !== "append_accepted" || message.matchIndex <= entries.length,
    "I19 durable before promised: entries are durable before they are acknowledged",
    detail,
  );
}

/** Returns the candidate that the message votes for; null if it is no vote. */
export function candidateVotedFor(
  from: ExploredNodeView,
  { message, to }: SentMessageWithDisk,
): SentMessageWithDisk["to"] | null {
  if (message.type === "vote_request") return from.id;
  return message.type === "vote_response" && message.granted ? to : null;
}

/** Whether a message is a pre-vote request or a granted pre-vote, whose term is only a proposal. */
function onlyProposesTerm(message: RaftMessage): boolean {
  return message.type === "pre_vote_request" ||
    (message.type === "pre_vote_response" && message.granted);
}

/**
 * Checks a node's state before and after one step: its term, vote and commit index must not go
 * back, and a leader must not change existing entries of its log.
 */
export function checkStepNeverGoesBack(before: ExploredNodeView, after: ExploredNodeView): void {
  const detail = () => ({ before, after });
  invariant(after.term >= before.term, "I3 terms never go back", detail);
  invariant(
    after.commitIndex >= before.commitIndex && after.commitIndex <= after.log.length,
    "I11 commit monotony: the commit index never goes back and stays inside the log",
    detail,
  );
  const old = before.hardState;
  const next = after.hardState;
  invariant(
    next.term > old.term ||
      (next.term === old.term && (old.votedFor === null || old.votedFor === next.votedFor)),
    "I2 one durable vote: a durable term never goes back, and its vote never changes",
    detail,
  );
  if (before.role !== "leader" || after.role !== "leader" || before.term !== after.term) return;
  invariant(
    before.log.every((entry, at) => hasSameEntryAt(after.log, at, entry)),
    "I4 leader append-only: a leader never cuts its own log",
    detail,
  );
}

/** Checks that the index of a read covers all that was committed when the read began. */
export function checkReadIndex({ token, index }: Pick<ReadState<number>, "token" | "index">): void {
  invariant(
    index >= token,
    "I24 no stale read: a read sees everything committed before it began",
    () => ({ committedBefore: token, index }),
  );
}

/** Checks the logs and the match indexes of two nodes in one state. */
export function checkNodePair(a: ExploredNodeView, b: ExploredNodeView): void {
  checkLogsMatch(a, b);
  checkMatchIndex(a, b);
  checkMatchIndex(b, a);
}

function checkLogsMatch(a: ExploredNodeView, b: ExploredNodeView): void {
  let agree = true;
  for (const [at, entry] of a.log.entries()) {
    const other = b.log[at];
    if (other === undefined) return;
    const isSame = isSameEntry(entry, other);
    invariant(
      entry.term !== other.term || (isSame && agree),
      "I5 log matching: entries with equal index and term, and all before them, are equal",
      () => ({ nodes: [a.id, b.id], index: entry.index }),
    );
    agree &&= isSame;
  }
}

/** Checks that a follower's disk holds the entries up to the leader's match index. */
function checkMatchIndex(leader: ExploredNodeView, follower: ExploredNodeView): void {
  const match = leader.matches.get(follower.id) ?? 0;
  if (match === 0 || follower.hardState.term > leader.term) return;
  for (let at = 0; at < match; at++) {
    const entry = leader.log[at];
    invariant(
      entry !== undefined && hasSameEntryAt(follower.durable, at, entry),
      "I15 match is durable: what a leader counts of a follower is on that follower's disk",
      () => ({ leader: leader.id, follower: follower.id, match }),
    );
  }
}

function hasSameEntryAt(log: readonly Entry[], at: number, entry: Entry): boolean {
  const other = log[at];
  return other !== undefined && isSameEntry(entry, other);
}
