// Operators' orders on their way through one replica.

import { assert, assertEquals } from "@std/assert";
import {
  configurationOf,
  type ForwardAdminRequest,
  type LogIndex,
  type MembershipChange,
  type NodeId,
  type Term,
} from "@raftkv/core/raft";
import {
  accepted,
  append,
  chunk,
  configurationEntry,
  heartbeat,
  members,
  snapshot,
} from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;
const n3 = "n3" as NodeId;
const WITHOUT_N3: Partial<MembershipChange> = { remove: [n3] };

// [M-11]
Deno.test("a membership change succeeds only when its final configuration is committed", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.changeMembership(WITHOUT_N3);
  const joint = harness.lastIndex;
  harness.receive("n2", accepted(1, joint)).receive("n3", accepted(1, joint));
  assertEquals([harness.end(requestId), harness.lastIndex], [null, joint + 1]);
  harness.receive("n2", accepted(1, joint + 1));
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assertEquals(reply, {
    kind: "membership_changed",
    requestId,
    index: harness.lastIndex,
    configuration: { ...configurationOf(members(2).members), index: harness.lastIndex },
  });
});

Deno.test("removing an unknown member returns membership_refused with the reason unknown_member", () => {
  const harness = new ReplicaHarness().lead();
  const refused = harness.changeMembership({ remove: ["n9" as NodeId] });
  const reply = harness.replies.find((each) => each.requestId === refused);
  assertEquals(reply, {
    kind: "membership_refused",
    requestId: refused,
    reason: "unknown_member",
  });
});

/** The request that a follower sent to its leader. */
function forwarded(harness: ReplicaHarness): ForwardAdminRequest {
  const [request] = harness.take("order_request");
  assert(request !== undefined, "an order was sent to the leader");
  return request;
}

const changed = (index: number) => ({
  kind: "membership_changed" as const,
  index: index as LogIndex,
  configuration: { ...members(2), index: index as LogIndex },
});

// [M-11]
Deno.test("a follower forwards an administrative request to its leader and returns the response", () => {
  const harness = new ReplicaHarness().linked().follow(1);
  const requestId = harness.changeMembership(WITHOUT_N3);
  const request = forwarded(harness);
  const { order } = request;
  assert(order.kind === "change_membership");
  assertEquals([order.change.remove, request.term as number], [[n3], 1]);
  harness.receive("n2", { ...request, type: "order_response", end: changed(7) });
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assertEquals(reply, { ...changed(7), requestId });
  const again = harness.changeMembership(WITHOUT_N3);
  const end = { kind: "membership_refused", reason: "unknown_member" } as const;
  harness.receive("n2", { ...forwarded(harness), type: "order_response", end });
  assertEquals(harness.end(again), "membership_refused");
});

// [M-11]
Deno.test("an admin request waits for a leader, and fails with no_leader at its deadline", () => {
  const harness = new ReplicaHarness().linked();
  const requestId = harness.changeMembership(WITHOUT_N3, 300);
  assertEquals([harness.take("order_request").length, harness.end(requestId)], [0, null]);
  harness.wait(400);
  assertEquals(harness.end(requestId), "no_leader");
  const other = harness.changeMembership(WITHOUT_N3);
  harness.follow(5);
  assertEquals(forwarded(harness).term as number, 5);
  assertEquals(harness.end(other), null);
});

Deno.test("an admin request rejected with not_leader is forwarded to the next leader", () => {
  const harness = new ReplicaHarness().linked().follow(1);
  const requestId = harness.changeMembership(WITHOUT_N3);
  const end = { kind: "failed", reason: "not_leader" } as const;
  harness.receive("n2", { ...forwarded(harness), type: "order_response", end });
  assertEquals([harness.take("order_request").length, harness.end(requestId)], [0, null]);
  harness.receive("n3", heartbeat(2));
  const request = forwarded(harness);
  assertEquals(request.term as number, 2);
  harness.receive("n3", { ...request, type: "order_response", end: changed(9) });
  assertEquals(harness.end(requestId), "membership_changed");
});

// [M-11]
Deno.test("a forwarded admin request is resent with the same id after reconnecting to the leader", () => {
  const harness = new ReplicaHarness().linked().follow(1);
  const lost = harness.changeMembership(WITHOUT_N3);
  const late = harness.changeMembership(WITHOUT_N3, 50);
  harness.receive("n2", heartbeat(1)).wait(100);
  assertEquals(harness.end(late), "timeout");
  harness.step({ kind: "peer_down", peer: "n2" as NodeId });
  const first = forwarded(harness);
  harness.step({ kind: "peer_up", peer: n2 }).follow(1);
  assertEquals([harness.end(lost), harness.take("order_request")], [null, [first]]);
});

/** A peer's order, as it arrives. */
function orderOf(n: number, content: Partial<ForwardAdminRequest> = {}): ForwardAdminRequest {
  const change = { add: [], remove: [n3], promote: [], move: [] };
  const order = { kind: "change_membership", change, expectedIndex: null } as const;
  return {
    type: "order_request",
    sender: 77,
    requestId: n,
    term: 1 as Term,
    order,
    ...content,
  };
}

// [M-11]
Deno.test("a leader executes a forwarded administrative request once and responds once", () => {
  const harness = new ReplicaHarness().lead();
  harness.receive("n2", orderOf(1)).receive("n2", orderOf(1));
  const joint = harness.lastIndex;
  harness.receive("n2", accepted(1, joint)).receive("n3", accepted(1, joint));
  harness.receive("n2", accepted(1, joint + 1)).receive("n2", orderOf(1));
  assertEquals(harness.take("order_response"), [
    { type: "order_response", sender: 77, requestId: 1, end: changed(joint + 1) },
  ]);
  harness.receive("n2", orderOf(2));
  const end = { kind: "membership_refused", reason: "unknown_member" } as const;
  assertEquals(harness.take("order_response").map((each) => each.end), [end]);
});

// [M-11]
Deno.test("a node rejects a forwarded admin request unless it is the leader of the request's term", () => {
  const refusal = { kind: "failed", reason: "not_leader" } as const;
  const harness = new ReplicaHarness().lead();
  harness.receive("n2", orderOf(1, { term: 9 as Term }));
  assertEquals(harness.take("order_response").map((each) => each.end), [refusal]);
  const follower = new ReplicaHarness().linked().follow(1).receive("n3", orderOf(1));
  assertEquals(follower.take("order_response").map((each) => each.end), [refusal]);
  const restarted = new ReplicaHarness({ term: 1 }).linked().receive("n3", orderOf(1));
  const unknown = { kind: "failed", reason: "unknown" } as const;
  assertEquals(restarted.take("order_response").map((each) => each.end), [unknown]);
});

// [M-11]
Deno.test("a leadership transfer succeeds once the target leads, and other admin requests wait until then", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.transfer(n2);
  const order = harness.changeMembership(WITHOUT_N3);
  assertEquals([harness.take("timeout_now").length, harness.end(requestId)], [1, null]);
  assertEquals(harness.end(order), null);
  harness.receive("n2", heartbeat(2));
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assertEquals(reply, { kind: "leadership_transferred", requestId, leaderId: n2, term: 2 as Term });
  assertEquals(forwarded(harness).term as number, 2);
});

// [T-3]
Deno.test("a failed leadership transfer reports unknown_member, not_a_voter or not_taken_over", () => {
  const harness = new ReplicaHarness().lead();
  const reasonOf = (requestId: number) => {
    const reply = harness.replies.find((each) => each.requestId === requestId);
    return reply?.kind === "transfer_refused" ? reply.reason : reply?.kind;
  };
  assertEquals(reasonOf(harness.transfer("n9" as NodeId)), "unknown_member");
  assertEquals(reasonOf(harness.transfer(harness.replica.id)), "leadership_transferred");
  const ignored = harness.transfer(n3, 60_000);
  for (let beat = 0; beat < 30; beat++) harness.wait(50).acknowledge();
  assertEquals(reasonOf(ignored), "not_taken_over");
  const learner = { id: "n4" as NodeId, url: "sim://n4", votes: false, replaces: null };
  harness.changeMembership({ add: [learner] });
  harness.acknowledge();
  assertEquals(reasonOf(harness.transfer(learner.id)), "not_a_voter");
  const alone = new ReplicaHarness({ size: 1 }).wait(10);
  assertEquals(alone.replica.role, "leader");
  assertEquals(alone.end(alone.transfer(null)), "transfer_refused");
});

Deno.test("isRemoved becomes true once the node's removal is committed, but not for a node that is still joining", () => {
  const harness = new ReplicaHarness().linked();
  const without = configurationOf(members(3).members.filter(({ id }) => id !== "n1"));
  const request = append(1, { previous: [0, 0], commit: 0 });
  harness.receive("n2", { ...request, entries: [configurationEntry([1, 1], without)] });
  assertEquals(harness.replica.isRemoved, false);
  harness.receive("n2", heartbeat(1, { commit: 1 }));
  assertEquals(harness.replica.isRemoved, true);

  const joining = new ReplicaHarness({ configuration: configurationOf([]) });
  joining.receive("n2", { ...request, entries: [configurationEntry([1, 1], without)] });
  joining.receive("n2", heartbeat(1, { commit: 1 }));
  assertEquals([joining.replica.isRemoved, joining.replica.role], [false, "follower"]);
});

Deno.test("a node that knows of no members never campaigns", () => {
  const harness = new ReplicaHarness({ configuration: configurationOf([]) }).wait(30_000);
  assertEquals([harness.replica.role, harness.replica.term as number], ["follower", 0]);
});

// [M-11]
Deno.test("a membership change whose entry was overwritten is forwarded to the next leader", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.changeMembership(WITHOUT_N3);
  harness.receive("n2", append(2, { previous: [1, 1], entries: [2], commit: 2 }));
  assertEquals([harness.end(requestId), forwarded(harness).term as number], [null, 2]);
});

// [M-11]
Deno.test("a membership change that the next leader completes succeeds at the node that began it", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.changeMembership(WITHOUT_N3);
  harness.receive("n2", append(2, { previous: [2, 1], entries: [2], commit: 3 }));
  assertEquals(harness.end(requestId), null);
  const final = configurationEntry([4, 2], members(2));
  const request = append(2, { previous: [3, 2], commit: 4 });
  harness.receive("n2", { ...request, entries: [final] });
  assertEquals(harness.end(requestId), "membership_changed");
});

Deno.test("the outcome of a membership change is unknown if a snapshot replaced its entry", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.changeMembership(WITHOUT_N3);
  const meta = snapshot([9, 2]);
  harness.receive("n2", chunk(2, { meta }));
  const from = "n2" as NodeId;
  harness.step({ kind: "chunk_staged", from, meta, nextOffsetBytes: meta.sizeBytes });
  harness.step({ kind: "installed", meta, ok: true });
  assertEquals(harness.end(requestId), "unknown");
});

// [M-11]
Deno.test("a membership change that is incomplete at its deadline times out but is not rolled back", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.changeMembership(WITHOUT_N3, 300);
  harness.wait(400);
  assertEquals(harness.end(requestId), "timeout");
  assertEquals(harness.replica.configuration.votersOutgoing.length, 3);
});

// [T-4]
Deno.test("a stopping node rejects a membership change", () => {
  const harness = new ReplicaHarness().lead().step({ kind: "stop" });
  assertEquals(harness.end(harness.changeMembership(WITHOUT_N3)), "stopping");
});

// [S-7]
Deno.test("a snapshot carries the configuration at its index, not a later one (M11)", () => {
  const harness = new ReplicaHarness({ snapshotLogBytesMin: 1 }).linked();
  const request = append(1, { previous: [0, 0], entries: [1, 1], commit: 2 });
  const later = configurationEntry([3, 1], members(5));
  harness.receive("n2", { ...request, entries: [...request.entries, later] });
  const [task] = harness.tasks.filter((each) => each.kind === "save_snapshot");
  assertEquals(task?.point.last.index as number, 2);
  assertEquals(task?.point.configuration, { ...members(3), index: 0 as LogIndex });
  assertEquals(harness.replica.configuration, members(5));
});
