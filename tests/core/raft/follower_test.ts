import { assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import { CommitForgottenError, LogSetBackError } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import { append, heartbeat, type Pair } from "../../support/harness/raft_messages.ts";

/** A follower in term 3 with this log. */
function follower(log: readonly number[]): RaftHarness {
  return new RaftHarness({ term: 3, log });
}

//
Deno.test("a follower appends entries when the previous index and term match (§5.3)", () => {
  const harness = follower([1, 2]).receive("n2", append(3, { previous: [2, 2], entries: [3, 3] }));
  assertEquals(harness.sync().take(), ["n2 <- append_accepted t3 match=4"]);
  assertEquals(harness.terms(), [1, 2, 3, 3]);
});

//
Deno.test("a conflicting entry is removed with all after it", () => {
  const harness = follower([1, 2, 2, 2]);
  harness.receive("n2", append(3, { previous: [1, 1], entries: [3, 3] })).sync();
  assertEquals(harness.terms(), [1, 3, 3]);
  assertEquals(harness.take(), ["n2 <- append_accepted t3 match=3"]);
});

//
Deno.test("a delayed, shorter append request does not truncate matching entries (R1)", () => {
  const harness = follower([1, 3, 3, 3]);
  harness.receive("n2", append(3, { previous: [1, 1], entries: [3] }));
  assertEquals([harness.terms(), harness.batch], [[1, 3, 3, 3], null]);
  assertEquals(harness.take(), ["n2 <- append_accepted t3 match=2"]);
});

//
Deno.test("a duplicated append request is not written to disk again (R1)", () => {
  const harness = follower([1]);
  const request = append(3, { previous: [1, 1], entries: [3, 3] });
  harness.receive("n2", request).sync().receive("n2", request);
  assertEquals(harness.batch, null);
});

// [C-3]
Deno.test("the commit index never exceeds the last entry that the request has matched (R2)", () => {
  const harness = follower([1, 2, 2, 2]);
  harness.receive("n2", append(3, { previous: [1, 1], entries: [], commit: 4 }));
  assertEquals([harness.node.commitIndex === 1, harness.committed.length], [true, 1]);
  harness.receive("n2", append(3, { previous: [1, 1], entries: [3], commit: 4 }));
  assertEquals([harness.node.commitIndex === 2, harness.committed.map(({ term }) => term === 3)], [
    true,
    [false, true],
  ]);
});

Deno.test("a node stops if its log lacks entries that it has acknowledged", () => {
  assertThrows(
    () => follower([1, 3]).receive("n2", heartbeat(3, { commit: 3 })),
    LogSetBackError,
    "Cannot continue with the data directory: It was rolled back",
  );
});

// [C-4]
Deno.test("a stale append request does not lower the commit index", () => {
  const harness = follower([1, 3, 3]);
  harness.receive("n2", append(3, { previous: [3, 3], commit: 3 }));
  harness.receive("n2", append(3, { previous: [1, 1], entries: [3], commit: 1 }));
  assertEquals([harness.node.commitIndex === 3, harness.committed.length], [true, 3]);
});

//
Deno.test("entries up to the commit index are skipped, not compared (R3)", () => {
  const harness = follower([1, 3, 3]);
  harness.receive("n2", append(3, { previous: [3, 3], commit: 3 })).quiet();
  harness.receive("n2", append(3, { previous: [0, 0], entries: [1] }));
  assertEquals([harness.terms(), harness.take()], [[1, 3, 3], [
    "n2 <- append_accepted t3 match=3",
  ]]);
});

//
Deno.test("a follower stops with CommitForgottenError if the leader's log conflicts with a committed entry", () => {
  const others = [
    append(3, { previous: [1, 1], entries: [3] }),
    append(3, { previous: [2, 3], entries: [3] }),
    append(3, { previous: [3, 3], entries: [3] }),
  ];
  for (const request of others) {
    const harness = follower([1, 2, 2]).receive("n2", append(3, { previous: [3, 2], commit: 3 }));
    assertThrows(() => harness.receive("n2", request), CommitForgottenError, "was rolled back");
  }
});

//
Deno.test("a heartbeat whose commit index is beyond the follower's log violates an invariant", () => {
  const harness = follower([1, 3]);
  harness.receive("n2", append(3, { previous: [2, 3], commit: 2 }));
  assertThrows(() => harness.receive("n2", heartbeat(3, { commit: 9 })), InvariantViolation);
});

const HINTS: readonly { log: number[]; previous: Pair; hint: string; why: string }[] = [
  { log: [1, 1], previous: [5, 3], hint: "2/1", why: "the last entry, if the log is too short" },
  {
    log: [1, 2, 2, 2],
    previous: [4, 3],
    hint: "4/2",
    why: "the entry at that index, if its term is older",
  },
  {
    log: [1, 1, 3, 3],
    previous: [4, 2],
    hint: "2/1",
    why: "the last entry whose term is not higher",
  },
  { log: [3, 3], previous: [2, 1], hint: "0/0", why: "index 0, if no entry can match" },
];
for (const { log, previous, hint, why } of HINTS) {
  //
  Deno.test(`an append rejection hints at the last log position that may match: ${why}`, () => {
    const harness = follower(log).receive("n2", append(3, { previous, entries: [3] }));
    assertEquals(harness.take(), [`n2 <- append_rejected t3 at=${previous[0]} hint=${hint}`]);
    assertEquals([harness.terms(), harness.node.commitIndex === 0], [log, true]);
  });
}

// [E-8]
Deno.test("a follower learns the new leader and term from the first heartbeat", () => {
  const harness = follower([1]).receive("n2", heartbeat(4));
  assertEquals([harness.node.leaderId === "n2", harness.node.term === 4], [true, true]);
});

// [C-4]
Deno.test("committed entries are emitted once, in order, and at most 512 at a time", () => {
  const terms = Array.from({ length: 1_100 }, () => 3);
  const harness = follower([]).receive("n2", append(3, { previous: [0, 0], entries: terms }));
  harness.sync().receive("n2", heartbeat(3, { commit: 1_100 }));
  assertEquals(harness.committed.length, 512);
  harness.drain().drain().drain();
  assertEquals(
    harness.committed.map(({ index }) => index === 0 ? 0 : Number(index)),
    [
      ...terms.keys(),
    ].map((at) => at + 1),
  );
});

// [C-4]
Deno.test("after a restart without a snapshot, no log entry counts as committed", () => {
  const harness = follower([1, 2, 3]);
  assertEquals([harness.node.commitIndex === 0, harness.drain().committed], [true, []]);
});
