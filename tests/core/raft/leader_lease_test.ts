import { assertEquals, assertThrows } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { type BenchOptions, RaftBench } from "../../../tools/harness/raft_harness.ts";
import {
  accepted,
  heartbeat,
  heartbeatAnswer,
  preVote,
  preVoteRequest,
  timeoutNow,
  voteRequest,
} from "../../../tools/harness/raft_messages.ts";

const n2 = "n2" as NodeId;
/** Leases of 900 ms: an election timeout of 1,000 without what clocks may run apart in it. */
const timing = { leaseDriftMs: 100 };

/** A leader in term 2, 200 ms and two heartbeats old, its no-op committed, and no promise heard. */
function leader(options: BenchOptions = {}): RaftBench {
  const bench = new RaftBench({ term: 1, timing, ...options }).becomeLeader().sync();
  for (const peer of bench.node.configuration.voters.slice(1)) {
    bench.receive(peer, accepted(2, bench.node.lastIndex));
  }
  return bench.wait(200).quiet();
}

/** The promise of `from` in answer to the heartbeat that left `sentAtMs` after the election. */
function promise(bench: RaftBench, from: string, sentAtMs: number, withheldMs = 1_000): RaftBench {
  return bench.receive(from, heartbeatAnswer(2, 0, { sentAtMs, withheldMs }));
}

/** Whether a lease read is granted at once. */
function grants(bench: RaftBench): boolean {
  const before = bench.grants.length;
  bench.node.read("lease", { lease: true });
  return bench.drain().grants.length > before;
}

/** A follower of n2 in term 3 that has promised its vote away now. */
function promised(options: BenchOptions = {}): RaftBench {
  return new RaftBench({ term: 3, log: [1], timing, ...options }).receive(n2, heartbeat(3)).quiet();
}

//
Deno.test("a leader with the lease of a quorum serves a read without a message", () => {
  const bench = promise(leader(), "n2", 200);
  assertEquals(grants(bench), true);
  const [grant] = bench.grants;
  assertEquals([grant?.index === 1, grant?.proof, bench.take()], [true, "lease", []]);
});

//
Deno.test("a lease counts from when the heartbeat was sent, and ends early by the drift", () => {
  const bench = promise(leader().wait(600).quiet(), "n2", 200);
  assertEquals(grants(bench.wait(299)), true);
  assertEquals(grants(bench.wait(1)), false);
});

//
Deno.test("an answer to an older heartbeat does not shorten a lease, and one to a newer extends it", () => {
  const bench = promise(promise(leader().wait(600), "n2", 700), "n2", 100);
  assertEquals(grants(bench.wait(700)), true);
  promise(bench, "n3", 1_400);
  assertEquals(grants(bench.wait(700)), true);
});

//
Deno.test("the leases of a minority are not enough", () => {
  const bench = leader({ size: 5 });
  assertEquals(grants(promise(bench, "n2", 200)), false);
  assertEquals(grants(promise(bench, "n2", 200)), false);
  assertEquals(grants(promise(bench, "n3", 200)), true);
});

//
Deno.test("a voter may grant a shorter lease, or none", () => {
  const bench = leader();
  assertEquals(grants(promise(bench, "n2", 200, 0)), false);
  promise(bench, "n2", 200, 300);
  assertEquals([grants(bench.wait(150)), grants(bench.wait(50))], [true, false]);
  // The drift allowed for is that within the own election timeout.
  promise(bench, "n2", 400, 60_000);
  assertEquals(grants(bench.wait(899)), true);
  assertEquals(grants(bench.wait(1)), false);
});

//
Deno.test("without a lease a lease read waits for a quorum", () => {
  const bench = leader();
  bench.node.read("a", { lease: true });
  bench.drain().receive("n2", heartbeatAnswer(2, 1));
  assertEquals(bench.grants.map(({ token, proof }) => [token, proof]), [["a", "quorum"]]);
});

//
Deno.test("a read that needs a quorum waits for it, with or without a lease", () => {
  const bench = promise(leader(), "n2", 200);
  bench.node.read("a");
  assertEquals(bench.drain().grants, []);
  bench.receive("n3", heartbeatAnswer(2, 1));
  assertEquals(bench.grants.map(({ token, proof }) => [token, proof]), [["a", "quorum"]]);
});

//
Deno.test("leases are off by default", () => {
  const bench = leader({ timing: {} });
  assertEquals(bench.wait(100).take()[0], "n2 <- heartbeat_request t2 commit=1 round=0");
  assertEquals(grants(promise(bench, "n2", 200)), false);
  const follower = new RaftBench({ term: 3 }).receive(n2, heartbeat(3));
  assertEquals(follower.take(), ["n2 <- heartbeat_response t3 round=0"]);
});

//
Deno.test("no lease before a commit in the leader's own term (L2)", () => {
  const bench = new RaftBench({ term: 1, log: [1], timing }).becomeLeader().sync().wait(200);
  assertEquals(grants(promise(bench, "n2", 200)), false);
  bench.receive("n2", accepted(2, 2));
  assertEquals(grants(bench), true);
});

//
Deno.test("no lease during a leadership transfer, nor after one that failed: its request may arrive late", () => {
  const bench = promise(leader(), "n2", 200);
  bench.node.propose(new Uint8Array(1));
  bench.node.transferLeadership(n2);
  assertEquals(grants(bench.drain()), false);
  bench.sync().receive("n2", accepted(2, 2));
  assertEquals(bench.take().includes("n2 <- timeout_now t2"), true);
  for (let at = 300; at < 1_600; at += 100) promise(bench.wait(100), "n2", at);
  assertEquals([bench.node.isHandingOver, grants(bench)], [false, false]);
});

//
Deno.test("a transfer that asked no node to campaign keeps the lease", () => {
  const bench = promise(leader(), "n2", 200);
  bench.node.propose(new Uint8Array(1));
  bench.node.transferLeadership(n2);
  bench.drain().sync();
  for (let at = 300; at < 1_600; at += 100) promise(bench.wait(100), "n2", at);
  assertEquals([bench.node.isHandingOver, grants(bench)], [false, true]);
});

//
Deno.test("a leader that was paused for longer than its lease does not use it", () => {
  const bench = promise(leader(), "n2", 200);
  bench.node.tick({ monotonicMs: bench.nowMs + 901, wallMs: bench.nowMs + 901 });
  assertEquals(grants(bench), false);
});

//
Deno.test("the lease ends if the system clock ran ahead, since the machine was suspended", () => {
  const bench = promise(leader(), "n2", 200);
  const { nowMs } = bench;
  for (const aheadMs of [60, 100, 101]) {
    bench.node.tick({ monotonicMs: nowMs + 1, wallMs: nowMs + 1, systemMs: nowMs + 1 + aheadMs });
    assertEquals(grants(bench), aheadMs <= 100);
  }
  promise(bench, "n2", 200);
  assertEquals(grants(bench), false, "what was asked before the suspension counts for nothing");
  bench.node.tick({ monotonicMs: nowMs + 100, wallMs: nowMs + 100 + 101 });
  promise(bench.drain(), "n2", Math.ceil(bench.nowMs));
  assertEquals(grants(bench), true);
});

//
Deno.test("a voter answers a heartbeat with its time of sending and the length of the lease", () => {
  const bench = new RaftBench({ term: 3, timing }).receive(n2, heartbeat(3, { sentAtMs: 4_321 }));
  assertEquals(bench.take(), ["n2 <- heartbeat_response t3 round=0 sent=4321 withheld=1000"]);
});

//
Deno.test("a leader's heartbeats carry the time since it leads", () => {
  const bench = leader().wait(100);
  assertEquals(bench.take()[0], "n2 <- heartbeat_request t2 commit=1 round=0 sent=300");
});

//
Deno.test("a voter with a granted lease votes in no later term, except in a leadership transfer", () => {
  const bench = promised();
  // Some refusal pulls the voter into a later term; the promise stands.
  bench.receive("n3", preVote(9, false));
  assertEquals(bench.node.term === 9, true);
  bench.wait(900).quiet().receive("n3", preVoteRequest(10, [9, 9]), voteRequest(9, [9, 9]));
  assertEquals(bench.sync().take(), [
    "n3 <- vote_response t9 refused",
    "n3 <- pre_vote_response t9 refused",
  ]);
  bench.receive("n3", voteRequest(9, [9, 9], true)).sync();
  assertEquals(bench.take(), ["n3 <- vote_response t9 granted"]);
});

//
Deno.test("a voter votes again once its lease has ended", () => {
  const bench = promised().receive("n3", preVote(9, false)).wait(1_000).quiet();
  bench.receive("n3", voteRequest(9, [9, 9])).sync();
  assertEquals(bench.take().at(-1), "n3 <- vote_response t9 granted");
});

//
Deno.test("a broken link to the leader ends no lease, and starts no campaign before the lease ends", () => {
  const bench = promised();
  bench.node.onPeerDown(n2);
  bench.wait(950).receive("n3", preVoteRequest(4, [9, 9]));
  assertEquals([bench.node.role, bench.take()], ["follower", [
    "n3 <- pre_vote_response t3 refused",
  ]]);
  assertEquals(bench.wait(150).node.role, "pre_candidate");
});

//
Deno.test("a voter that restarts first waits for the lease that it may have granted", () => {
  const bench = new RaftBench({ term: 3, log: [1], timing });
  bench.wait(950).receive("n3", preVoteRequest(4, [9, 9]), voteRequest(3, [9, 9]));
  assertEquals(bench.sync().take(), [
    "n3 <- pre_vote_response t3 refused",
    "n3 <- vote_response t3 refused",
  ]);
  bench.wait(50).receive("n3", voteRequest(3, [9, 9])).sync();
  assertEquals(bench.take().at(-1), "n3 <- vote_response t3 granted");
});

//
Deno.test("a voter of a new cluster has granted no lease and votes at once", () => {
  const bench = new RaftBench({ timing }).receive("n3", preVoteRequest(1, [0, 0]));
  assertEquals(bench.take(), ["n3 <- pre_vote_response t1 granted"]);
});

//
Deno.test("a single voter that restarts leads only after its lease", () => {
  const bench = new RaftBench({ size: 1, term: 3, timing });
  while (bench.node.role === "follower") bench.wait(50);
  assertEquals([bench.node.role, bench.nowMs > 1_000], ["candidate", true]);
  assertEquals(bench.sync().node.role, "leader");
});

//
Deno.test("the target of a leadership transfer campaigns in spite of its lease", () => {
  assertEquals(promised().receive(n2, timeoutNow(3)).node.role, "candidate");
});

Deno.test("a drift of zero, or as long as the lease, is refused", () => {
  for (const leaseDriftMs of [0, -1, NaN, 1_000]) {
    assertThrows(() => new RaftBench({ timing: { leaseDriftMs } }), RangeError, "leaseDriftMs");
  }
});
