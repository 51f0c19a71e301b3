import { assertEquals } from "@std/assert";
import { DEFERRING_FLOW_CONTROL, type NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import { accepted, heartbeatAnswer } from "../../support/harness/raft_messages.ts";

const N3 = "n3" as NodeId;

/** An idle leader of term 1 whose followers have answered heartbeats after these times. */
function leader(roundTripsMs: Record<string, number[]>, inFlightMessagesMax = 64): RaftHarness {
  const windows = { ...DEFERRING_FLOW_CONTROL, inFlightMessagesMax };
  const harness = new RaftHarness({ windows }).becomeLeader().sync();
  harness.receive("n2", accepted(1, 1)).receive("n3", accepted(1, 1)).wait(10).wait(190);
  for (const [peer, times] of Object.entries(roundTripsMs)) {
    for (const ms of times) {
      harness.receive(peer, heartbeatAnswer(1, 0, { sentAtMs: 200 - ms, withheldMs: 0 }));
    }
  }
  return harness.quiet();
}

/** Commits an entry with n2 alone. */
function commit(harness: RaftHarness, afterMs = 0): RaftHarness {
  harness.node.propose(Uint8Array.of(1));
  harness.drain().sync().wait(afterMs).quiet();
  return harness.receive("n2", accepted(1, harness.node.lastIndex));
}

function sentToN3(harness: RaftHarness): string[] {
  return harness.take().filter((line) => line.startsWith("n3"));
}

/** Returns the voter that is asked to campaign, once n3 has caught up too. */
function successorOf(harness: RaftHarness): string | undefined {
  harness.node.transferLeadership(null);
  harness.drain().receive("n3", accepted(1, harness.node.lastIndex));
  return harness.sent.find(({ message }) => message.type === "timeout_now")?.to;
}

// [T-3]
Deno.test("a leader transfers leadership to the voter with the lowest measured round-trip time, even after a reconnect", () => {
  assertEquals(successorOf(leader({ n2: [2], n3: [30] })), "n2");
  assertEquals(successorOf(leader({ n3: [30] })), "n3");
  const harness = leader({ n2: [30], n3: [2] });
  harness.node.onPeerDown(N3);
  harness.node.onPeerUp(N3);
  assertEquals(successorOf(harness.drain().receive("n3", accepted(1, 1))), "n3");
});

// [T-3]
Deno.test("a low-latency voter that lacks entries is chosen as the next leader only if it keeps up with replication", () => {
  const behind = (window?: number) => commit(leader({ n2: [30], n3: [2] }, window), 30);
  assertEquals(successorOf(behind()), "n3");
  assertEquals(successorOf(behind().wait(31)), "n2", "its disk hangs");
  assertEquals(successorOf(behind(1)), "n2", "its window is full");
});

// [M-8]
Deno.test("a leader that removes itself transfers leadership to the voter with the lowest round-trip time", () => {
  const harness = leader({ n2: [30], n3: [2] });
  harness.node.changeMembership({ add: [], promote: [], move: [], remove: ["n1" as NodeId] }, null);
  for (const index of [2, 3]) {
    harness.drain().sync().receive("n2", accepted(1, index)).receive("n3", accepted(1, index));
  }
  assertEquals(harness.take().at(-1), "n3 <- timeout_now t1");
});

// [C-6]
Deno.test("a high-latency follower is sent the commit index before it acknowledges the entry, and only once", () => {
  const harness = commit(leader({ n3: [80] }));
  assertEquals(sentToN3(harness), ["n3 <- append_request t1 prev=2/1 [] commit=2"]);
  harness.wait(50).wait(30).receive("n3", accepted(1, 2));
  assertEquals(sentToN3(harness), ["n3 <- heartbeat_request t1 commit=1 round=0 sent=250"]);
});

// [C-6]
Deno.test("a high-latency follower gets no commit-only append for entries that are deferred or beyond its window", () => {
  const deferred = commit(commit(leader({ n3: [80] }))).wait(4).wait(4);
  assertEquals(sentToN3(deferred).length, 1);
  assertEquals(sentToN3(commit(commit(leader({ n3: [80] }, 1)), 10)), []);
});

// [C-6]
Deno.test("a follower with low or unmeasured latency gets no early commit message when its acknowledgement is slow", () => {
  for (const n3 of [[2], [2, 150, 150, 150], []]) {
    assertEquals(sentToN3(commit(leader({ n3 }), 50).wait(10)), []);
  }
});

//
Deno.test("a follower whose round-trip time stays high is eventually treated as high-latency", () => {
  assertEquals(sentToN3(commit(leader({ n3: [2, ...Array(1_000).fill(80)] }))).length, 1);
});
