import { assert, assertEquals } from "@std/assert";
import type { AppendRequest } from "@raftkv/core/raft";
import { accepted } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

/** A leader whose disk is at work on a first command. */
function writing(): ReplicaHarness {
  const harness = new ReplicaHarness().lead();
  harness.acknowledge();
  harness.sent = [];
  harness.diskHangs = true;
  harness.propose("first");
  harness.take("append_request");
  return harness;
}

const sizes = (requests: readonly AppendRequest[]) => requests.map(({ entries }) => entries.length);

// [P-6]
Deno.test("commands proposed during the leader's disk write are sent as one batch when that write completes", () => {
  const harness = writing();
  for (const text of ["b", "c", "d"]) harness.propose(text);
  assertEquals(harness.take("append_request"), []);
  harness.sync();
  assertEquals(sizes(harness.take("append_request")), [3, 3]);
});

// [P-6]
Deno.test("queued commands are replicated after 5 ms even if the leader's disk write has not completed", () => {
  const harness = writing();
  harness.propose("b");
  harness.nowMs += 5;
  harness.propose("c");
  assertEquals(sizes(harness.take("append_request")), [2, 2]);
});

// [P-6]
Deno.test("a leader delays the heartbeat with a new commit index until its current disk write completes", () => {
  const harness = writing();
  const { lastIndex, replica: { term } } = harness;
  harness.receive("n2", accepted(term, lastIndex)).receive("n3", accepted(term, lastIndex));
  assertEquals([harness.replica.status().commitIndex, harness.take("heartbeat_request")], [
    lastIndex,
    [],
  ]);
  harness.sync();
  assertEquals(harness.take("heartbeat_request").map(({ commitIndex }) => commitIndex), [
    lastIndex,
    lastIndex,
  ]);
});

// [P-6]
Deno.test("followers with equal progress share the same append message object", () => {
  const harness = writing();
  for (const text of ["b", "c"]) harness.propose(text);
  harness.sync();
  const [first, second] = harness.take("append_request");
  assert(first !== undefined && first === second);
});
