// The first election of a cluster, and its first entry.

import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import { members, preVote, vote } from "../../support/harness/raft_messages.ts";

function preCandidate(log: readonly number[] = []): RaftHarness {
  const harness = new RaftHarness({ term: 1, log, configuration: members(3) });
  for (const peer of ["n2", "n3"]) harness.node.onPeerUp(peer as NodeId, `directory of ${peer}`);
  return harness.wait(2_000);
}

// [E-24]
Deno.test("a node with an empty log needs the pre-vote and the vote of every founder", () => {
  const harness = preCandidate().receive("n2", preVote(2, true));
  assertEquals(harness.node.role, "pre_candidate");
  harness.receive("n3", preVote(2, true)).sync().receive("n2", vote(2, true));
  assertEquals(harness.node.role, "candidate");
  assertEquals(harness.receive("n3", vote(2, true)).node.role, "leader");
});

// [E-24]
Deno.test("one refusal ends the campaign of a node with an empty log", () => {
  assertEquals(preCandidate().receive("n3", preVote(1, false)).node.role, "follower");
});

// [E-24]
Deno.test("the first entry of the log records the directories of all founders", () => {
  const harness = preCandidate();
  for (const message of [preVote(2, true), vote(2, true)]) {
    harness.receive("n2", message).receive("n3", message).sync();
  }
  const { configurationIndex, configuration: { members: [, ...peers] } } = harness.node;
  assertEquals(configurationIndex as number, 1);
  assertEquals(peers.map((peer) => peer.incarnation), ["directory of n2", "directory of n3"]);
});

// [E-24]
Deno.test("a majority elects a node whose log has entries, even without a configuration", () => {
  const harness = preCandidate([1]).receive("n2", preVote(2, true)).sync();
  assertEquals(harness.receive("n2", vote(2, true)).node.role, "leader");
});
