import { assertEquals } from "@std/assert";
import { DEFERRING_FLOW_CONTROL, type NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import { accepted, heartbeatAnswer } from "../../support/harness/raft_messages.ts";

const DEFERRAL_MS = DEFERRING_FLOW_CONTROL.deferralMsMax!;

/** A leader of term 1 whose followers have its first entry, and have heard nothing for a moment. */
function idle(): RaftHarness {
  const harness = new RaftHarness({ windows: DEFERRING_FLOW_CONTROL }).becomeLeader().sync();
  return harness.receive("n2", accepted(1, 1)).receive("n3", accepted(1, 1)).wait(10).wait(10)
    .quiet();
}

function write(harness: RaftHarness): RaftHarness {
  harness.node.propose(Uint8Array.of(1));
  return harness.drain().sync();
}

function read(harness: RaftHarness, from?: string): RaftHarness {
  harness.node.read("read", { lease: false, ...from && { from: from as NodeId } });
  return harness.drain();
}

/** Returns the receiver and the type of each message since the last call. */
function sent(harness: RaftHarness): string[] {
  return harness.take().map((line) => line.replace(/ <- (\w+)_request.*/, " $1"));
}

/** A leader that has just committed entry 2 with n2, before n3 acknowledged it. */
function busy(): RaftHarness {
  return write(idle()).receive("n2", accepted(1, 2)).receive("n3", accepted(1, 2)).quiet();
}

//
Deno.test("after an idle period, a write and its commit index are sent to every follower at once", () => {
  const harness = write(busy().wait(DEFERRAL_MS).quiet());
  assertEquals(sent(harness), ["n2 append", "n3 append"]);
  harness.receive("n2", accepted(1, 3)).receive("n3", accepted(1, 3));
  assertEquals(sent(harness), ["n2 heartbeat", "n3 heartbeat"]);
});

//
Deno.test("under continuous writes, the follower not needed for the quorum gets several entries batched in one append", () => {
  const harness = busy();
  for (const index of [3, 4, 5]) write(harness).receive("n2", accepted(1, index));
  assertEquals(sent(harness), ["n2 append", "n2 append", "n2 append"]);
  assertEquals([harness.node.commitIndex, harness.node.wakeAtMs], [5, harness.nowMs + DEFERRAL_MS]);
  const { sent: late } = harness.wait(DEFERRAL_MS);
  const sizes = late.map((
    { to, message },
  ) => [`${to}`, "entries" in message && message.entries.length]);
  assertEquals(sizes, [["n2", false], ["n3", 3]]);
});

//
Deno.test("if the quorum follower stalls, the deferred append to the other follower commits the write and they swap roles", () => {
  const harness = write(busy()).wait(DEFERRAL_MS).receive("n3", accepted(1, 3));
  assertEquals(harness.node.commitIndex, 3);
  write(harness.quiet()).receive("n3", accepted(1, 4)).quiet();
  assertEquals(sent(write(harness)), ["n3 append"]);
});

//
Deno.test("appends are not deferred for a follower that serves reads", () => {
  const harness = read(busy(), "n3").receive("n2", heartbeatAnswer(1, 1)).quiet();
  assertEquals(sent(write(harness)), ["n2 append", "n3 append"]);
  harness.receive("n2", accepted(1, 3)).receive("n3", accepted(1, 3));
  assertEquals(sent(harness), ["n3 heartbeat"]);
});

//
Deno.test("a back-to-back read round sends heartbeats only to a quorum, and to the others if the quorum stalls", () => {
  const harness = read(idle());
  assertEquals(sent(harness), ["n2 heartbeat", "n3 heartbeat"]);
  read(harness.receive("n3", heartbeatAnswer(1, 1)));
  assertEquals(sent(harness), ["n3 heartbeat"]);
  // The late answer to the first round confirms nothing.
  assertEquals(harness.receive("n2", heartbeatAnswer(1, 1)).grants.length, 1);
  assertEquals(harness.node.wakeAtMs, harness.nowMs + DEFERRAL_MS);
  assertEquals(sent(harness.wait(DEFERRAL_MS)), ["n2 heartbeat"]);
  assertEquals(harness.receive("n2", heartbeatAnswer(1, 2)).grants.length, 2);
});

//
Deno.test("a follower left out of every read round still gets the regular heartbeats", () => {
  const harness = read(idle()).quiet();
  for (let round = 1; round <= 250; round++) {
    read(harness.receive("n3", heartbeatAnswer(1, round)).wait(1));
  }
  assertEquals(sent(harness).filter((line) => line.startsWith("n2")).length, 2);
});
