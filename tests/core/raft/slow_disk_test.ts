import { assertEquals } from "@std/assert";
import { DEFERRING_FLOW_CONTROL, type NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  heartbeat,
  heartbeatAnswer,
  preVote,
  preVoteRequest,
  vote,
  voteRequest,
} from "../../support/harness/raft_messages.ts";

/** A leader in term 2 whose log is on all disks. */
function leader(size = 3): RaftHarness {
  const harness = new RaftHarness({ term: 1, size }).becomeLeader().sync();
  return store(harness);
}

/** A leader in term 2 whose vote and first entry have each taken this time. */
function slowLeader(syncMs: number, size = 3): RaftHarness {
  const harness = new RaftHarness({ term: 1, size });
  while (harness.node.role === "follower") harness.wait(50);
  for (const peer of peersOf(harness)) harness.receive(peer, preVote(2, true));
  harness.wait(syncMs).syncOnce();
  for (const peer of peersOf(harness)) harness.receive(peer, vote(2, true));
  return store(pass(harness, syncMs)).sync();
}

/** Commits one batch in each of these times. */
function commit(harness: RaftHarness, syncsMs: readonly number[]): RaftHarness {
  for (const syncMs of syncsMs) store(pass(write(harness), syncMs)).sync();
  return harness;
}

function peersOf({ node }: RaftHarness): readonly string[] {
  return node.configuration.voters.slice(1);
}

function write(harness: RaftHarness): RaftHarness {
  harness.node.propose(new Uint8Array(8));
  return harness.drain();
}

/** Lets followers acknowledge the whole log. */
function store(harness: RaftHarness, peers = peersOf(harness)): RaftHarness {
  for (const peer of peers) harness.receive(peer, accepted(2, harness.node.lastIndex));
  return harness;
}

/** Lets time pass, in which all followers answer heartbeats. */
function pass(harness: RaftHarness, ms: number): RaftHarness {
  for (let waited = 0; waited < ms; waited += 50) {
    for (const peer of peersOf(harness)) harness.receive(peer, heartbeatAnswer(2));
    harness.wait(50);
  }
  return harness;
}

/** Returns after which time and for which reason the leader steps down. */
function stepDownOf(harness: RaftHarness): readonly [number, string | null] {
  const startMs = harness.nowMs;
  while (harness.node.role === "leader" && harness.nowMs < startMs + 60_000) pass(harness, 50);
  return [harness.nowMs - startMs, harness.node.stepDownReason];
}

// [E-13]
Deno.test("a leader with a hung disk steps down as slow_disk if followers commit without it, else as stalled_disk", () => {
  assertEquals(stepDownOf(store(write(leader(5)), ["n2", "n3", "n4"])), [1_000, "slow_disk"]);
  assertEquals(stepDownOf(store(write(leader(5)), ["n2", "n3"])), [1_000, "stalled_disk"]);
});

// [E-13]
Deno.test("one quick append does not depose a leader whose followers were as slow during the same batch", () => {
  const harness = store(pass(write(leader()), 900));
  pass(store(write(harness)), 500);
  assertEquals(harness.node.role, "leader");
  // The slow append does not count for the next batch.
  assertEquals(stepDownOf(store(write(harness.sync()))), [1_000, "slow_disk"]);
});

// [E-13]
Deno.test("a leader elected on slow disks does not step down while all disks stay equally slow", () => {
  for (const size of [1, 3]) {
    const harness = commit(slowLeader(1_500, size), [1_500, 6_000, 1_500, 0, 1_500]);
    assertEquals([harness.node.role, harness.node.stepDownReason], ["leader", null]);
  }
});

// [E-13]
Deno.test("a leader does not step down when equally slow followers finish a batch first because they started earlier", () => {
  const harness = write(write(slowLeader(1_200)));
  store(pass(harness, 1_200).syncOnce());
  assertEquals(pass(harness, 1_200).node.role, "leader");
});

// [E-20]
Deno.test("a leader whose disk blocks all commits is marked stalled after an election timeout and steps down later", () => {
  for (const size of [1, 3]) {
    const harness = write(slowLeader(500, size));
    assertEquals(pass(harness, 950).node.isStalled, false);
    assertEquals(pass(harness, 50).node.isStalled, true);
    assertEquals(stepDownOf(harness), [3_000, "stalled_disk"]);
  }
});

// [E-20]
Deno.test("when normally fast disks stall, the leader steps down after an election timeout, despite earlier slow syncs", () => {
  for (
    const harness of [commit(leader(), [900, 900, 900]), commit(slowLeader(1_500), [0, 0, 900])]
  ) {
    assertEquals(stepDownOf(write(harness)), [1_000, "stalled_disk"]);
  }
});

// [E-20]
Deno.test("when normally slow disks stall, the leader steps down after 6.5 s or twice the usual sync time if longer", () => {
  assertEquals(stepDownOf(write(commit(slowLeader(1_500), [6_000]))), [6_500, "stalled_disk"]);
  assertEquals(stepDownOf(write(slowLeader(8_000))), [16_000, "stalled_disk"]);
});

// [E-20]
Deno.test("a leader with a slow disk is not marked stalled while its followers keep committing", () => {
  const harness = slowLeader(700);
  for (let count = 0; count < 6; count++) {
    pass(write(harness), 700);
    assertEquals([harness.node.role, harness.node.isStalled], ["leader", false]);
    store(harness);
  }
});

// [E-20]
Deno.test("follower commits postpone the step-down of a leader whose normally fast disk is stuck on a batch", () => {
  const afterCommits = (count: number) => {
    const harness = leader();
    for (let at = 0; at < count; at++) store(pass(write(harness), 700));
    return harness;
  };
  assertEquals(stepDownOf(afterCommits(7)), [100, "stalled_disk"]);
  assertEquals(stepDownOf(write(afterCommits(2))), [1_000, "stalled_disk"]);
});

// [T-2]
Deno.test("on slow disks, the leadership transfer timeout is extended by the target's sync time", () => {
  const harness = write(slowLeader(1_200));
  harness.node.transferLeadership("n2" as NodeId);
  store(pass(harness, 2_400).sync().quiet());
  assertEquals(harness.take().filter((line) => line.includes("timeout_now")).length, 1);
  assertEquals(pass(harness, 1_200).node.isHandingOver, true);
  assertEquals(pass(harness, 1_000).node.isHandingOver, false);
});

/** A candidate of term 4 whose own vote has just become durable. */
function candidate(syncMs: number): RaftHarness {
  const harness = new RaftHarness({ term: 3 });
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  return harness.receive("n2", preVote(4, true)).wait(syncMs).sync().quiet();
}

// [E-21]
Deno.test("on slow disks, a candidate extends its election timeout by the voters' sync time, even after a rejection", () => {
  assertEquals(candidate(1_200).wait(2_350).node.role, "candidate");
  const refused = candidate(1_200).receive("n2", vote(4, false));
  assertEquals(refused.wait(2_350).node.role, "candidate");
  assertEquals(refused.wait(100).node.role, "pre_candidate");
});

// [E-21]
Deno.test("one quick sync on slow disks does not shorten a candidate's wait for the votes", () => {
  const harness = new RaftHarness({ term: 3 });
  for (const previous of [[0, 0], [1, 3]] as const) {
    harness.receive("n2", append(3, { previous, entries: [3] })).wait(900).sync();
  }
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).wait(300).sync().receive("n2", vote(4, false));
  assertEquals(harness.wait(1_750).node.role, "candidate");
  assertEquals(harness.wait(100).node.role, "pre_candidate");
});

// [E-21]
Deno.test("a single 30 s disk stall delays a candidate's next campaign by at most 6 s", () => {
  assertEquals(candidate(30_000).wait(6_000).node.role, "pre_candidate");
});

// [E-21]
Deno.test("granting a pre-vote delays a node's own campaign by the candidate's disk sync time, but only once", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] })).wait(900).sync();
  harness.node.onPeerDown("n2" as NodeId);
  harness.receive("n3", preVoteRequest(4, [1, 3])).wait(1_750);
  assertEquals(harness.node.role, "follower");
  harness.receive("n3", preVoteRequest(4, [1, 3])).wait(100);
  assertEquals(harness.node.role, "pre_candidate");
});

// [E-21]
Deno.test("a vote that arrives after the election timed out still wins the election of its term", () => {
  const harness = candidate(0).wait(5_000);
  assertEquals(harness.node.role, "pre_candidate");
  assertEquals(harness.receive("n2", vote(3, true)).node.role, "pre_candidate");
  assertEquals(harness.receive("n3", vote(4, false)).node.role, "pre_candidate");
  harness.receive("n2", vote(4, true));
  assertEquals([harness.node.role, harness.node.term as number], ["leader", 4]);
});

// [E-21]
Deno.test("late votes do not win a term that already had a leader", () => {
  for (const message of [vote(4, true), heartbeat(4)]) {
    const harness = candidate(0).receive("n2", message).sync().wait(5_000);
    harness.receive("n2", vote(4, true)).receive("n3", vote(4, true));
    assertEquals(harness.node.role, "pre_candidate");
  }
});

// [E-17]
Deno.test("a voter does not respond to a pre-vote request while its vote is not yet durable", () => {
  const harness = new RaftHarness({ term: 3 }).receive("n2", voteRequest(4, [0, 0]));
  assertEquals(harness.receive("n2", preVoteRequest(5, [0, 0])).take(), []);
  assertEquals(harness.sync().receive("n2", preVoteRequest(5, [0, 0])).take(), [
    "n2 <- vote_response t4 granted",
    "n2 <- pre_vote_response t5 granted",
  ]);
});

// [E-17]
Deno.test("a voter does not campaign while its vote is queued behind another disk write", () => {
  const timing = { electionTimeoutMsMax: 1_001 };
  const harness = new RaftHarness({ term: 3, timing }).receive("n3", preVote(4, false));
  harness.receive("n2", voteRequest(5, [0, 0])).wait(900).syncOnce().wait(900);
  assertEquals(harness.node.role, "follower");
});

// [E-22]
Deno.test("a leader deposed by a disk stall delays its campaign while it writes its queued entries", () => {
  const catchingUp = () => {
    const harness = write(write(leader()));
    assertEquals(stepDownOf(harness), [1_000, "stalled_disk"]);
    return harness.wait(400).syncOnce();
  };
  assertEquals(catchingUp().wait(850).node.role, "follower");
  assertEquals(catchingUp().wait(900).node.role, "pre_candidate");
  assertEquals(catchingUp().wait(100).sync().wait(50).node.role, "pre_candidate");
});

// [E-11] [E-22]
Deno.test("a disk write in progress does not delay a campaign if the disk has not hung", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] })).wait(900).sync();
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3] }));
  harness.node.onPeerDown("n2" as NodeId);
  assertEquals(harness.wait(5).node.role, "pre_candidate");
});

// [E-21]
Deno.test("a node that grants a pre-vote during its first slow disk write delays its own campaign accordingly", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] })).wait(900);
  harness.receive("n2", heartbeat(3)).wait(300).receive("n2", preVoteRequest(4, [1, 3]));
  assertEquals(harness.wait(100).sync().wait(2_250).node.role, "follower");
  assertEquals(harness.wait(100).node.role, "pre_candidate");
});

/** Returns the voters that the leader has asked to take over. */
function successorsOf({ sent }: RaftHarness): string[] {
  return sent.filter(({ message }) => message.type === "timeout_now").map(({ to }) => to);
}

// [E-13] [M-8]
Deno.test("a leader with a hung disk does not pick as successor a voter whose latest appends were deferred", () => {
  const harness = new RaftHarness({ term: 1, size: 5, windows: DEFERRING_FLOW_CONTROL });
  store(harness.becomeLeader().sync()).wait(10);
  pass(store(write(harness)), 950).wait(49);
  // All four acknowledge the same entry. n2 is last, so the next entry is deferred for it.
  write(store(write(harness), ["n3", "n4", "n5", "n2"])).wait(1);
  assertEquals([harness.node.stepDownReason, successorsOf(harness)], ["slow_disk", ["n3"]]);
});

// [E-13] [M-8]
Deno.test("a leader with a hung disk does not pick as successor a voter that has not acknowledged its latest entries", () => {
  const harness = store(write(leader(5)), ["n3", "n4", "n5"]);
  assertEquals(successorsOf(pass(harness, 1_000)), ["n3"]);
});
