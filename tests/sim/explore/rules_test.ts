// Each rule of the explorer refuses a picture that breaks it, by its name.

import { assert, assertEquals } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import type { LogIndex, NodeId, Term } from "@raftkv/core/raft";
import type { SentMessageWithDisk } from "../../../sim/explore/model_node.ts";
import {
  checkAndRecordCommit,
  checkAndRecordLeader,
  checkAndRecordVote,
  NO_HISTORY,
  type SafetyHistory,
} from "../../../sim/explore/history.ts";
import {
  checkDurableBeforeSent,
  checkNodePair,
  checkReadIndex,
  checkStepNeverGoesBack,
} from "../../../sim/explore/rules.ts";
import type { ExploredNodeView } from "../../../sim/explore/view.ts";
import { accepted, entries, vote } from "../../support/harness/raft_messages.ts";

const N1 = "n1" as NodeId;
const N2 = "n2" as NodeId;

/** A follower of term 3 whose log has entries of these terms, all of them durable. */
function view(terms: readonly number[], other: Partial<ExploredNodeView> = {}): ExploredNodeView {
  const log = entries(0, terms);
  return {
    id: N1,
    role: "follower",
    term: 3 as Term,
    commitIndex: 0 as LogIndex,
    log,
    durable: log,
    hardState: { term: 3 as Term, votedFor: N1 },
    matches: new Map(),
    ...other,
  };
}

const leader = (terms: readonly number[], other: Partial<ExploredNodeView> = {}) =>
  view(terms, { role: "leader", ...other });

const commit = (index: number) => ({ commitIndex: index as LogIndex });

function sent(
  message: SentMessageWithDisk["message"],
  durable: { term: number; log: number[] },
): SentMessageWithDisk {
  const hardState = { term: durable.term as Term, votedFor: null };
  return { to: N2, message, disk: { hardState, entries: entries(0, durable.log) } };
}

/** A past in which entry 1 of term 1 was committed by the leader of term 1. */
const COMMITTED: SafetyHistory = checkAndRecordCommit(
  NO_HISTORY,
  leader([1], { ...commit(1), term: 1 as Term }),
  [view([1]), view([1])],
);

const BROKEN: readonly (readonly [rule: string, () => void])[] = [
  [
    "I1",
    () =>
      checkAndRecordLeader(checkAndRecordLeader(NO_HISTORY, leader([])), leader([], { id: N2 })),
  ],
  ["I2", () => {
    const once = checkAndRecordVote(NO_HISTORY, { voter: N1, term: 3 as Term, candidate: N1 });
    checkAndRecordVote(once, { voter: N1, term: 3 as Term, candidate: N2 });
  }],
  ["I2", () => checkDurableBeforeSent(view([]), sent(vote(3, true), { term: 3, log: [] }))],
  [
    "I2",
    () =>
      checkStepNeverGoesBack(
        view([]),
        view([], { hardState: { term: 3 as Term, votedFor: null } }),
      ),
  ],
  ["I3", () => checkDurableBeforeSent(view([]), sent(vote(3, false), { term: 2, log: [] }))],
  ["I3", () => checkStepNeverGoesBack(view([]), view([], { term: 2 as Term }))],
  ["I4", () => checkStepNeverGoesBack(leader([1, 3]), leader([1]))],
  ["I5", () => checkNodePair(view([1, 2, 3]), view([1, 1, 3], { id: N2 }))],
  ["I6", () => checkAndRecordLeader(COMMITTED, leader([2]))],
  ["I8", () => checkAndRecordCommit(COMMITTED, view([2], commit(1)), [view([1])])],
  [
    "I9",
    () =>
      checkAndRecordCommit(NO_HISTORY, leader([3], commit(1)), [leader([3]), view([]), view([])]),
  ],
  ["I10", () => checkAndRecordCommit(NO_HISTORY, leader([2], commit(1)), [view([2]), view([2])])],
  ["I11", () => checkStepNeverGoesBack(view([1, 1], commit(2)), view([1, 1], commit(1)))],
  [
    "I15",
    () =>
      checkNodePair(leader([1], { matches: new Map([[N2, 1 as LogIndex]]) }), view([], { id: N2 })),
  ],
  ["I19", () => checkDurableBeforeSent(view([]), sent(accepted(3, 2), { term: 3, log: [1] }))],
  ["I24", () => checkReadIndex({ token: 2, index: 1 as LogIndex })],
];

for (const [at, [rule, breakIt]] of BROKEN.entries()) {
  Deno.test(`the model checker detects a violation of invariant ${rule} (case ${at + 1})`, () => {
    assertEquals(brokenBy(breakIt)?.split(" ")[0], rule);
  });
}

Deno.test("the model checker's invariants accept valid Raft states and steps", () => {
  assert(COMMITTED.committed.length === 1);
  const next = checkAndRecordLeader(COMMITTED, leader([1, 3], { id: N2 }));
  const third = [leader([1, 3]), view([1, 3]), view([1])];
  assertEquals(checkAndRecordCommit(next, leader([1, 3], commit(2)), third).committed.length, 2);
  // The leader of a term that is over owes nothing to later ones.
  const late = leader([], { id: N2, term: 1 as Term });
  assertEquals(checkAndRecordLeader({ ...COMMITTED, leaders: new Map() }, late).leaders.size, 1);
  checkNodePair(leader([1, 2]), view([1, 1], { id: N2 }));
  checkStepNeverGoesBack(view([1, 2]), view([1, 3]));
});

function brokenBy(work: () => void): string | null {
  try {
    work();
    return null;
  } catch (error) {
    if (error instanceof InvariantViolation) return error.message;
    throw error;
  }
}
