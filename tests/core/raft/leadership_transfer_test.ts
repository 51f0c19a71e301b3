import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { type HarnessOptions, RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  configurationEntry,
  heartbeatAnswer,
  members,
} from "../../support/harness/raft_messages.ts";

const payload = new Uint8Array(8);

/** A leader in term 2 whose no-op at 1 is committed and whose followers replicate. */
function settled(options: HarnessOptions = {}): RaftHarness {
  const harness = new RaftHarness({ term: 1, ...options }).becomeLeader().sync();
  for (const peer of harness.node.configuration.voters.slice(1)) {
    harness.receive(peer, accepted(harness.node.term, harness.node.lastIndex));
  }
  return harness.quiet();
}

/** Keeps `peers` in touch for a while. */
function keepTouch(harness: RaftHarness, options: { ms: number; peers: readonly string[] }): void {
  for (let waited = 0; waited < options.ms; waited += 50) {
    for (const peer of options.peers) harness.receive(peer, heartbeatAnswer(harness.node.term));
    harness.wait(50);
  }
}

// [T-1]
Deno.test("a leadership transfer waits until its target has the whole log (thesis §3.10)", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().sync().quiet();
  assertEquals(harness.node.transferLeadership("n3" as NodeId), true);
  assertEquals(harness.drain().take(), []);
  harness.receive("n2", accepted(2, 2)).quiet().receive("n3", accepted(2, 2));
  assertEquals(harness.take().includes("n3 <- timeout_now t2"), true);
});

// [T-3]
Deno.test("a leadership transfer skips a disconnected voter", () => {
  for (const [gone, heir] of [["n2", "n3"], ["n3", "n2"]]) {
    const harness = settled();
    harness.node.onPeerDown(gone as NodeId);
    harness.node.transferLeadership(null);
    assertEquals(harness.drain().take().includes(`${heir} <- timeout_now t2`), true);
  }
});

// [T-3]
Deno.test("a leadership transfer picks the voter with the longest log, and fails if there is no eligible voter", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().sync().receive("n3", accepted(2, 2)).quiet();
  assertEquals(harness.node.transferLeadership(null), true);
  assertEquals(harness.drain().take(), ["n3 <- timeout_now t2"]);
  assertEquals(settled().node.transferLeadership("n9" as NodeId), false);
  assertEquals(settled({ size: 1 }).node.transferLeadership(null), false);
});

// [T-3]
Deno.test("a leadership transfer goes to no node that has not answered recently", () => {
  const harness = settled();
  keepTouch(harness, { ms: 1_000, peers: ["n3"] });
  harness.quiet();
  assertEquals(harness.node.transferLeadership("n2" as NodeId), false);
  assertEquals(harness.node.transferLeadership(null), true);
  assertEquals(harness.drain().take(), ["n3 <- timeout_now t2"]);
});

// [T-3]
Deno.test("a leadership transfer goes to no learner, however long its log is", () => {
  const { voters } = members(3);
  const configuration = { ...members(4), voters, learners: ["n4" as NodeId] };
  const harness = settled({ stored: [configurationEntry([1, 1], configuration)] });
  harness.node.propose(payload);
  harness.drain().sync().receive("n4", accepted(2, 3)).quiet();
  assertEquals(harness.node.transferLeadership("n4" as NodeId), false);
  assertEquals(harness.node.transferLeadership(null), true);
  assertEquals(harness.drain().take(), []);
  assertEquals(harness.receive("n2", accepted(2, 3)).take().includes("n2 <- timeout_now t2"), true);
});

// [T-2]
Deno.test("proposals are refused during a leadership transfer, and accepted again if it fails", () => {
  const harness = settled();
  harness.node.transferLeadership("n3" as NodeId);
  assertEquals(harness.node.propose(payload), { kind: "refused", reason: "handing_over" });
  keepTouch(harness, { ms: 1_050, peers: ["n2", "n3"] });
  assertEquals(harness.node.propose(payload).kind, "appended");
});

// [T-2]
Deno.test("repeated leadership transfers do not block writes", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.node.transferLeadership("n3" as NodeId);
  harness.drain().sync();
  for (let waited = 0; waited < 1_000; waited += 50) {
    assertEquals(harness.node.propose(payload).kind, "refused");
    assertEquals(harness.node.transferLeadership("n3" as NodeId), true);
    keepTouch(harness, { ms: 50, peers: ["n2", "n3"] });
  }
  keepTouch(harness, { ms: 50, peers: ["n2", "n3"] });
  assertEquals(
    harness.node.transferLeadership("n3" as NodeId),
    false,
    "writes have their turn first",
  );
  assertEquals(harness.node.propose(payload).kind, "appended");
  keepTouch(harness, { ms: 100, peers: ["n2", "n3"] });
  assertEquals(harness.node.transferLeadership("n3" as NodeId), true);
});

// [T-2]
Deno.test("a leadership transfer to another target is rejected while one is in progress", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.node.transferLeadership("n3" as NodeId);
  assertEquals(
    [harness.node.transferLeadership(null), harness.node.transferLeadership("n2" as NodeId)],
    [true, false],
  );
});

// [T-2]
Deno.test("the leader appends no entry of its own during a leadership transfer", () => {
  const harness = settled({ incarnation: "a" });
  harness.node.propose(payload);
  harness.node.transferLeadership("n3" as NodeId);
  const lastIndex = harness.drain().sync().node.lastIndex;
  harness.node.onPeerUp("n2" as NodeId, "b");
  harness.receive("n2", accepted(2, lastIndex));
  assertEquals(harness.node.lastIndex, lastIndex);
});
