import { assertEquals, assertGreaterOrEqual } from "@std/assert";
import { ADAPTIVE_TIMING, DEFAULT_TIMING, type RaftTiming } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import { heartbeat, preVote, preVoteRequest } from "../../support/harness/raft_messages.ts";

const regular = (count: number): number[] => Array(count).fill(100);

/** A follower of n2 that has heard a heartbeat after each of these silences. */
function follower(
  silencesMs: readonly number[],
  timing: RaftTiming = ADAPTIVE_TIMING,
): RaftHarness {
  const harness = new RaftHarness({ term: 3, log: [1, 1, 2], timing }).receive("n2", heartbeat(3));
  for (const ms of silencesMs) harness.wait(ms).receive("n2", heartbeat(3));
  return harness.quiet();
}

/** Returns how long the follower goes on believing in its leader. It wakes only when it asks to. */
function patienceMsOf({ node, nowMs: startMs }: RaftHarness): number {
  for (;;) {
    const monotonicMs = node.wakeAtMs;
    node.tick({ monotonicMs, wallMs: monotonicMs });
    if (node.leaderId === null) return monotonicMs - startMs;
  }
}

// [E-18]
Deno.test("after regular heartbeats, a follower suspects its leader after 500 ms of silence", () => {
  assertEquals(patienceMsOf(follower(regular(10))), 500);
  const harness = follower(regular(10)).wait(500).wait(5);
  assertEquals([harness.node.role, harness.node.term], ["pre_candidate", 3]);
  assertEquals(harness.receive("n2", heartbeat(3)).node.leaderId, "n2");
});

// [E-18]
Deno.test("a follower suspects its leader after three times the longest heartbeat gap of the last minute", () => {
  assertEquals(patienceMsOf(follower([250, ...regular(590)])), 750);
  assertEquals(patienceMsOf(follower([250, ...regular(610)])), 500);
  assertGreaterOrEqual(patienceMsOf(follower([350, ...regular(20)])), 1_000);
});

// [E-18]
Deno.test("a follower waits the full election timeout if the leader is new, leases are on, or adaptive timing is off", () => {
  const successor = follower(regular(20)).receive("n3", heartbeat(4)).sync();
  const leased = follower(regular(20), { ...ADAPTIVE_TIMING, leaseDriftMs: 100 });
  const told = follower(regular(20), DEFAULT_TIMING);
  for (const harness of [follower(regular(9)), successor, leased, told]) {
    assertGreaterOrEqual(patienceMsOf(harness), 1_000);
  }
});

// [E-18]
Deno.test("a follower that resumes from a pause waits for queued messages before suspecting its leader", () => {
  const harness = follower(regular(10));
  const monotonicMs = harness.nowMs + 900;
  harness.node.tick({ monotonicMs, wallMs: monotonicMs });
  assertEquals([harness.node.leaderId, harness.node.wakeAtMs], ["n2", monotonicMs + 100]);
});

// [E-19]
Deno.test("a pre-candidate retries at once when a voter that rejected it starts its own pre-vote", () => {
  const harness = follower(regular(10)).wait(500).wait(5).receive("n3", preVote(3, false)).quiet();
  assertEquals(harness.receive("n3", preVoteRequest(4, [2, 1])).wait(5).take(), [
    "n3 <- pre_vote_response t3 refused",
    "n2 <- pre_vote_request t4 last=3/2",
    "n3 <- pre_vote_request t4 last=3/2",
  ]);
});
