// The leader's side of a change of the membership, and what every node makes of configurations in
// its log. Letters and numbers in brackets name known bugs of other systems.

import { assert, assertEquals } from "@std/assert";
import {
  type Configuration,
  configurationOf,
  type MembershipChange,
  type NodeId,
} from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  configurationEntry,
  heartbeatAnswer,
  members,
  preVote,
  rejected,
  snapshot,
  vote,
} from "../../support/harness/raft_messages.ts";

const id = (name: string) => name as NodeId;
const newcomer = (name: string) => ({
  id: id(name),
  url: `sim://${name}`,
  votes: true,
  replaces: null,
});

function request(harness: RaftHarness, content: Partial<MembershipChange>, expected?: number) {
  const change = { add: [], remove: [], promote: [], move: [], ...content };
  const result = harness.node.changeMembership(change, expected ?? null);
  harness.drain().sync();
  return result.kind === "refused" ? result.reason : result.kind;
}

/** Every peer holds the whole log. */
function acknowledge(harness: RaftHarness, ...peers: string[]): RaftHarness {
  for (const peer of peers) {
    harness.receive(peer, accepted(harness.node.term, harness.node.lastIndex));
  }
  return harness.drain().sync();
}

/** A leader in term 2 whose no-op at 1 is committed. */
function leader(size = 3): RaftHarness {
  const harness = new RaftHarness({ term: 1, size }).becomeLeader().sync();
  return acknowledge(harness, ...members(size).voters.slice(1)).quiet();
}

function roles({ configuration }: RaftHarness["node"]): string {
  const { voters, votersOutgoing, learners } = configuration;
  return [voters, votersOutgoing, learners].map((ids) => ids.join(" ")).join("|");
}

/** The change of three voters to n1, n4 and n5 as a predecessor left it half done. */
const JOINT: Configuration = {
  ...configurationOf(members(5).members),
  voters: ["n1", "n4", "n5"].map(id),
  votersOutgoing: ["n1", "n2", "n3"].map(id),
};

/** A node that finds the joint configuration at the end of its log. */
function amidChange(): RaftHarness {
  return new RaftHarness({ term: 1, stored: [configurationEntry([1, 1], JOINT)] });
}

/** Wins the votes of n2 and n4, one of each half. */
function elected(harness: RaftHarness): RaftHarness {
  harness.wait(2_100);
  for (const peer of ["n2", "n4"]) harness.receive(peer, preVote(2, true));
  harness.sync();
  for (const peer of ["n2", "n4"]) harness.receive(peer, vote(2, true));
  return harness.sync();
}

// [M-13]
Deno.test("a caught-up learner is not promoted while mayPromote returns false", () => {
  let mayVote = false;
  const harness = new RaftHarness({ term: 1, mayPromote: () => mayVote }).becomeLeader().sync();
  request(acknowledge(harness, "n2", "n3"), { add: [newcomer("n4")] });
  acknowledge(harness, "n2", "n3", "n4");
  assertEquals(request(harness, { promote: [id("n4")] }), "not_caught_up");
  assertEquals(roles(harness.node), "n1 n2 n3||n4");
  mayVote = true;
  assertEquals(roles(harness.drain().node), "n1 n2 n3 n4|n1 n2 n3|");
});

// [M-2]
Deno.test("a leader refuses changes before it has committed an entry of its own term (M1)", () => {
  const harness = new RaftHarness({ term: 1 }).becomeLeader().sync();
  assertEquals(request(harness, { remove: [id("n3")] }), "change_in_progress");
  acknowledge(harness, "n2");
  assertEquals(request(harness, { remove: [id("n3")] }), "appended");
});

// [M-2]
Deno.test("a new leader rejects membership changes until it has finished the previous leader's change (M1)", () => {
  const harness = elected(amidChange());
  assertEquals(harness.node.role, "leader");
  assertEquals(request(harness, { remove: [id("n5")] }), "change_in_progress");
});

// [M-2] [M-6]
Deno.test("a membership change is rejected while another is in progress or if the expected configuration index differs", () => {
  const harness = leader();
  assertEquals(request(harness, { add: [newcomer("n4")] }, 2), "configuration_changed");
  assertEquals(request(harness, { add: [newcomer("n4")] }, 0), "appended");
  assertEquals(request(harness, { add: [newcomer("n5")] }), "change_in_progress");
  acknowledge(harness, "n2");
  assertEquals(request(harness, { add: [newcomer("n5")] }, 0), "configuration_changed");
  assertEquals(request(harness, { add: [newcomer("n5")] }, 2), "appended");
});

// [M-6]
Deno.test("only a leader accepts a change, and not during a leadership transfer", () => {
  assertEquals(request(new RaftHarness({ term: 1 }), { remove: [id("n2")] }), "not_leader");
  const harness = leader();
  assert(harness.node.transferLeadership(id("n2")));
  assertEquals(request(harness, { remove: [id("n3")] }), "handing_over");
});

// [M-1]
Deno.test("a candidate counts votes by the configuration in its log, applied or not (M2)", () => {
  const harness = amidChange().wait(2_100);
  harness.receive("n2", preVote(2, true)).receive("n3", preVote(2, true)).sync();
  assertEquals(harness.node.role, "pre_candidate");
  harness.receive("n4", preVote(2, true)).sync();
  assertEquals(harness.node.role, "candidate");
  harness.receive("n4", vote(2, true)).receive("n5", vote(2, true));
  assertEquals(harness.node.role, "candidate");
  harness.receive("n2", vote(2, true));
  assertEquals(harness.node.role, "leader");
});

// [M-3]
Deno.test("in a joint configuration an entry needs both majorities (R11)", () => {
  const harness = leader(3);
  request(harness, { remove: [id("n2"), id("n3")] });
  assertEquals(roles(harness.node), "n1|n1 n2 n3|");
  assertEquals(harness.node.commitIndex as number, 1);
  acknowledge(harness, "n2");
  assertEquals(roles(harness.node), "n1||");
  assertEquals([harness.node.commitIndex, harness.node.lastIndex] as number[], [3, 3]);
});

// [M-4]
Deno.test("a new leader finishes the previous leader's joint-consensus change (M3)", () => {
  const harness = elected(amidChange());
  acknowledge(harness, "n2", "n4");
  assertEquals(roles(harness.node), "n1 n4 n5||");
  acknowledge(harness, "n4");
  assert(harness.node.isConfigurationCommitted);
  assertEquals(harness.node.peers.map((peer) => peer.id as string), ["n4", "n5"]);
});

// [M-5]
Deno.test("a learner that never answered is not promoted (M7)", () => {
  const harness = leader();
  request(harness, { add: [{ ...newcomer("n4"), votes: false }] });
  acknowledge(harness, "n2");
  assertEquals(request(harness, { promote: [id("n4")] }), "not_caught_up");
  acknowledge(harness, "n4");
  assertEquals(request(harness, { promote: [id("n4")] }), "appended");
});

// [M-5]
Deno.test("a learner that has gone silent, or is far behind, is not promoted (M7)", () => {
  const harness = leader();
  request(harness, { add: [{ ...newcomer("n4"), votes: false }] });
  acknowledge(harness, "n2", "n4");
  for (let waited = 0; waited < 1_100; waited += 50) {
    for (const peer of ["n2", "n3"]) harness.receive(peer, heartbeatAnswer(harness.node.term));
    harness.wait(50);
  }
  assertEquals(request(harness, { promote: [id("n4")] }), "not_caught_up");
  harness.receive("n4", heartbeatAnswer(harness.node.term));
  const entry = () => harness.node.propose(new Uint8Array(1));
  for (let count = 0; count < 1_001; count++) entry();
  assertEquals(request(harness, { promote: [id("n4")] }), "not_caught_up");
  harness.receive("n4", accepted(harness.node.term, 3)).drain().sync();
  assertEquals(request(harness, { promote: [id("n4")] }), "appended");
});

// [M-6]
Deno.test("a membership change is rejected if a majority of the resulting voters is unreachable", () => {
  const harness = leader();
  for (let waited = 0; waited < 1_100; waited += 50) {
    harness.receive("n2", heartbeatAnswer(harness.node.term)).wait(50);
  }
  assertEquals(request(harness, { remove: [id("n2")] }), "voters_unreachable");
  assertEquals(request(harness, { remove: [id("n1")] }), "voters_unreachable");
  assertEquals(request(harness, { add: [newcomer("n4")] }), "appended");
  acknowledge(harness, "n2").quiet();
  assertEquals(request(harness, { remove: [id("n3")] }), "appended");
});

Deno.test("a replacement node may replace an unresponsive member but not a responsive one", () => {
  const harness = leader();
  for (let waited = 0; waited < 1_100; waited += 50) {
    harness.receive("n2", heartbeatAnswer(harness.node.term)).wait(50);
  }
  const succeed = (name: string) =>
    request(harness, { add: [{ ...newcomer(`${name}.0123abcd`), replaces: id(name) }] });
  assertEquals(succeed("n1"), "already_member");
  assertEquals(succeed("n2"), "already_member");
  assertEquals(succeed("n3"), "appended");
});

// [M-5]
Deno.test("a learner becomes a voter once it has caught up", () => {
  const harness = leader();
  request(harness, { add: [newcomer("n4")] });
  acknowledge(harness, "n2");
  assertEquals(roles(harness.node), "n1 n2 n3||n4");
  harness.receive("n4", rejected(harness.node.term, { index: 2, hint: [0, 0] }));
  assertEquals(roles(harness.node), "n1 n2 n3||n4");
  acknowledge(harness, "n4");
  assertEquals(roles(harness.node), "n1 n2 n3 n4|n1 n2 n3|");
  acknowledge(harness, "n2", "n4");
  assertEquals(roles(harness.node), "n1 n2 n3 n4||");
});

// [S-7]
Deno.test("on restart, the snapshot's configuration applies unless a later log entry has a newer one (M11)", () => {
  const meta = { ...snapshot([5, 1]), configuration: members(2) };
  const later = configurationEntry([6, 1], members(1));
  const harness = new RaftHarness({ term: 1, snapshot: meta, stored: [later] });
  assertEquals(roles(harness.node), "n1||");
  const old = configurationEntry([4, 1], members(5));
  const after = new RaftHarness({ term: 1, snapshot: meta, base: [3, 1], stored: [old] });
  assertEquals(roles(after.node), "n1 n2||");
});

// [S-7]
Deno.test("a follower that installs a snapshot applies its configuration (M11)", () => {
  const meta = { ...snapshot([9, 2]), configuration: members(5) };
  const harness = new RaftHarness({ term: 2, log: [1] });
  harness.receive("n2", chunk(2, { meta }));
  harness.node.onChunkStaged(id("n2"), { meta, nextOffsetBytes: meta.sizeBytes });
  harness.drain().node.onInstalled({ meta, ok: true });
  harness.drain();
  assertEquals(roles(harness.node), "n1 n2 n3 n4 n5||");
  assertEquals(harness.node.configurationIndex as number, 9);
});

// [M-1]
Deno.test("a follower reverts to the previous configuration when its configuration entry is overwritten", () => {
  const harness = new RaftHarness({ term: 1, log: [1] });
  const request = append(1, { previous: [1, 1], entries: [1] });
  harness.receive("n2", { ...request, entries: [configurationEntry([2, 1], members(5))] });
  assertEquals(roles(harness.node), "n1 n2 n3 n4 n5||");
  harness.receive("n3", append(2, { previous: [1, 1], entries: [2] }));
  assertEquals(roles(harness.node), "n1 n2 n3||");
});

// [M-8]
Deno.test("a leader that removes itself leads until that is committed, and then steps down (M12)", () => {
  const harness = leader();
  request(harness, { remove: [id("n1")] });
  acknowledge(harness, "n2");
  assertEquals(roles(harness.node), "n2 n3|n1 n2 n3|");
  acknowledge(harness, "n3");
  assertEquals([roles(harness.node), harness.node.role], ["n2 n3||", "leader"]);
  harness.quiet().receive("n2", accepted(2, 3));
  assertEquals([harness.node.role, harness.node.isConfigurationCommitted], ["leader", false]);
  harness.receive("n3", accepted(2, 3));
  assertEquals(harness.node.isConfigurationCommitted, true);
  assertEquals(harness.node.role, "follower");
  const told = harness.take().filter((line) => !line.includes("append"));
  assertEquals(told.slice(-2), [
    "n2 <- heartbeat_request t2 commit=3 round=0",
    "n2 <- timeout_now t2",
  ]);
});

// [M-8]
Deno.test("a leader that removes itself transfers leadership to the voter with the longest log", () => {
  const harness = leader(5);
  request(harness, { remove: [id("n1")] });
  acknowledge(harness, "n2", "n3", "n4");
  assertEquals(roles(harness.node), "n2 n3 n4 n5||");
  harness.quiet();
  acknowledge(harness, "n5", "n4", "n3");
  assertEquals(harness.node.role, "follower");
  assertEquals(harness.take().at(-1), "n3 <- timeout_now t2", "n2 lacks the last entry");
});

// [M-8]
Deno.test("a leader that removes itself never transfers leadership to a learner, even one with the longest log", () => {
  const harness = leader();
  request(harness, { add: [{ ...newcomer("n4"), votes: false }] });
  acknowledge(harness, "n2", "n3", "n4");
  request(harness, { remove: [id("n1")] });
  acknowledge(harness, "n2", "n3");
  assertEquals(roles(harness.node), "n2 n3||n4");
  const { lastIndex } = harness.node;
  harness.node.propose(new Uint8Array(8));
  harness.drain().sync();
  acknowledge(harness, "n4");
  for (const peer of ["n2", "n3"]) harness.receive(peer, accepted(2, lastIndex));
  assertEquals(harness.node.role, "follower");
  assertEquals(harness.take().at(-1), "n2 <- timeout_now t2");
});

// [M-9]
Deno.test("a removed node learns of its removal before the leader disconnects it", () => {
  const harness = leader();
  request(harness, { remove: [id("n3")] });
  acknowledge(harness, "n2", "n3");
  acknowledge(harness, "n3");
  assertEquals(harness.node.peers.map((peer) => peer.id as string), ["n2", "n3"]);
  harness.quiet();
  acknowledge(harness, "n2");
  assert(harness.take().includes("n3 <- heartbeat_request t2 commit=3 round=0"));
  assertEquals(harness.node.peers.map((peer) => peer.id as string), ["n2"]);
  assertEquals(harness.wait(1_000).take().filter((line) => line.startsWith("n3")), []);
});

// [M-7]
Deno.test("a non-voter never campaigns", () => {
  const configuration = configurationOf(members(3).members.slice(1));
  const harness = new RaftHarness({ term: 1, snapshot: { ...snapshot([1, 1]), configuration } });
  harness.wait(10_000);
  assertEquals([harness.node.role, harness.node.term as number], ["follower", 1]);
});

// [M-10]
Deno.test("a leader records the first incarnation id it sees for each member in the configuration", () => {
  const harness = new RaftHarness({ term: 1, incarnation: "a" });
  harness.node.onPeerUp(id("n2"), "b");
  harness.becomeLeader().sync();
  const known = () => harness.node.configuration.members.map(({ incarnation }) => incarnation);
  assertEquals(known(), [undefined, undefined, undefined]);
  acknowledge(harness, "n2");
  assertEquals(known(), ["a", "b", undefined]);
  harness.node.onPeerUp(id("n3"), "c");
  harness.node.onPeerUp(id("n3"), "another, before the first is written down");
  acknowledge(harness, "n2");
  assertEquals(known(), ["a", "b", "c"]);
  harness.node.onPeerUp(id("n2"), "other");
  acknowledge(harness, "n2");
  acknowledge(harness, "n2");
  assertEquals(known(), ["a", "b", "c"]);
});

// [M-10]
Deno.test("promoting a learner records its incarnation id in the same configuration entry", () => {
  const harness = leader(1);
  request(harness, { add: [{ ...newcomer("n2"), votes: false }] });
  const add = harness.node.lastIndex;
  // It links up, catches up and is promoted before the leader has come to write anything down.
  harness.node.onPeerUp(id("n2"), "b");
  harness.node.step(id("n2"), rejected(harness.node.term, { index: add - 1, hint: [0, 0] }));
  harness.node.step(id("n2"), accepted(harness.node.term, add));
  const change = { add: [], remove: [], promote: [id("n2")], move: [] };
  assertEquals(harness.node.changeMembership(change, null).kind, "appended");
  assertEquals(roles(harness.node), "n1 n2|n1|");
  assertEquals(harness.node.configuration.members.map(({ incarnation }) => incarnation), [
    undefined,
    "b",
  ]);
});

// [M-6]
Deno.test("a new leader counts a voter for a change only once that has responded to it", () => {
  const elected = () => acknowledge(new RaftHarness({ term: 1 }).becomeLeader().sync(), "n2");
  const removal = { remove: [id("n2")] };
  const late = elected();
  assertEquals(request(late, removal), "awaiting_voters");
  assertEquals(request(acknowledge(late, "n3"), removal), "appended");

  const dead = elected();
  for (let waited = 0; waited < 1_500; waited += 100) acknowledge(dead.wait(100), "n2");
  assertEquals(request(dead, removal), "voters_unreachable");
  assertEquals(request(elected(), { remove: [id("n3")] }), "appended");
});
