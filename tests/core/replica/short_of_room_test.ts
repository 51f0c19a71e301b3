// What a node does whose disk has no room but for what frees some.

import { assertEquals } from "@std/assert";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";
import { line } from "../../support/core/journal_machine.ts";
import type { ForwardResponse, NodeId, Term } from "@raftkv/core/raft";

/** A leader alone, or of three, of whose commands those that say "free" free room. */
function shortLeader(size: number): ReplicaHarness {
  const harness = new ReplicaHarness({ size });
  Object.assign(harness.machine, {
    frees: (payload: Uint8Array) => new TextDecoder().decode(payload) === "free",
  });
  harness.lead();
  return harness.step({ kind: "disk_room", isShort: true });
}

// [P-7]
Deno.test("a leader with a full disk refuses commands that need space and accepts those that free some", () => {
  const harness = shortLeader(1);
  const before = harness.lastIndex;
  assertEquals([harness.end(harness.propose("grow")), harness.lastIndex], ["storage_full", before]);
  assertEquals(harness.end(harness.propose("free")), "applied");
  assertEquals(harness.end(harness.read()), "readable");
  harness.step({ kind: "disk_room", isShort: false });
  assertEquals(harness.end(harness.propose("grow")), "applied");
});

// [P-7]
Deno.test("a leader whose disk becomes full transfers its leadership once, and waiting commands go to the next leader", () => {
  const harness = shortLeader(3).acknowledge();
  assertEquals(harness.take("timeout_now").length, 1);
  const waiting = harness.propose("grow");
  assertEquals(harness.end(waiting), null);
  harness.follow(harness.replica.term + 1);
  assertEquals(harness.take("forward_request").length, 1);
});

// [P-7]
Deno.test("a leader with a full disk whose leadership transfer fails rejects commands and does not retry the transfer", () => {
  const harness = shortLeader(3).acknowledge();
  harness.take("timeout_now");
  for (let ms = 0; ms < 3_000; ms += 100) harness.wait(100).acknowledge();
  assertEquals(harness.replica.role, "leader");
  assertEquals(harness.end(harness.propose("grow")), "storage_full");
  assertEquals(harness.take("timeout_now").length, 0);
});

Deno.test("a follower with a full disk still forwards commands, and relays the leader's storage_full error", () => {
  const harness = new ReplicaHarness().linked().follow(4);
  harness.step({ kind: "disk_room", isShort: true });
  const requestId = harness.propose("grow");
  const [request] = harness.take("forward_request");
  const { sender, requestId: forwarded } = request!;
  const response: ForwardResponse = {
    type: "forward_response",
    sender,
    requestId: forwarded,
    end: { kind: "failed", reason: "storage_full" },
  };
  harness.receive("n2", response);
  assertEquals(harness.end(requestId), "storage_full");
});

Deno.test("a leader with a full disk rejects forwarded commands unless they free space", () => {
  const harness = shortLeader(3).acknowledge();
  for (let ms = 0; ms < 2_000; ms += 100) harness.wait(100).acknowledge();
  const { term } = harness.replica;
  const forward = (requestId: number, text: string) => ({
    type: "forward_request" as const,
    sender: 7,
    requestId,
    term: term as Term,
    payload: line(text),
    isTraced: false,
  });
  harness.receive("n2" as NodeId, forward(1, "grow")).receive("n2", forward(2, "free"))
    .acknowledge();
  const ends = harness.take("forward_response").map(({ end }) =>
    end.kind === "failed" ? end.reason : end.kind
  );
  assertEquals(ends, ["storage_full", "applied"]);
});
