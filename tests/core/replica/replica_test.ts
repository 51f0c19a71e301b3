import { assertEquals } from "@std/assert";
import { DEFAULT_TIMING, type LogIndex, type NodeId, type NodeStatus } from "@raftkv/core/raft";
import {
  append,
  configurationEntry,
  members,
  position,
  snapshot,
} from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;
const n3 = "n3" as NodeId;

function statusOf(harness: ReplicaHarness, requestId: number): (NodeStatus | null)[] | null {
  const reply = harness.replies.find((each) => each.requestId === requestId);
  return reply?.kind === "cluster_status" ? reply.nodes.map(({ status }) => status) : null;
}

Deno.test("a cluster status query completes when every connected member has responded", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestId = harness.askStatus();
  const [toN2, toN3] = harness.take("status_request");
  const status = harness.replica.status();
  harness.receive("n2", { type: "status_response", requestId: toN2!.requestId, status });
  assertEquals(statusOf(harness, requestId), null);
  harness.receive("n3", { type: "status_response", requestId: toN3!.requestId, status });
  assertEquals(statusOf(harness, requestId), [status, status, status]);
});

// [P-4]
Deno.test("each member gets one status request at a time, however many clients wait", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestIds = Array.from({ length: 50 }, () => harness.askStatus());
  const [toN2, toN3, ...others] = harness.take("status_request");
  const status = harness.replica.status();
  harness.receive("n2", { type: "status_response", requestId: toN2!.requestId, status });
  harness.receive("n3", { type: "status_response", requestId: toN3!.requestId, status });
  assertEquals([others, requestIds.filter((requestId) => statusOf(harness, requestId) === null)], [
    [],
    [],
  ]);
  harness.askStatus();
  assertEquals(harness.take("status_request").length, 2);
});

Deno.test("a status request to a silent member is resent with the same id, and only the first response counts", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  harness.askStatus();
  const [first] = harness.take("status_request");
  for (let waited = 0; waited < 500; waited += 50) harness.wait(50).follow(3);
  const requestId = harness.askStatus();
  const [second] = harness.take("status_request");
  const status = harness.replica.status();
  harness.step({ kind: "peer_down", peer: n3 });
  harness.receive("n2", { type: "status_response", requestId: first!.requestId, status });
  assertEquals([second!.requestId, statusOf(harness, requestId)?.[1]], [first!.requestId, status]);
  const next = harness.askStatus();
  harness.receive("n2", { type: "status_response", requestId: second!.requestId, status });
  assertEquals(statusOf(harness, next), null);
});

// [P-4]
Deno.test("a cluster status query is rejected as overloaded when 10,000 are already waiting", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  for (let count = 0; count < 10_000; count++) harness.askStatus();
  assertEquals(harness.end(harness.askStatus()), "overloaded");
});

Deno.test("a status query does not wait for a disconnected member", () => {
  const harness = new ReplicaHarness({ term: 3 });
  assertEquals(statusOf(harness, harness.askStatus())?.slice(1), [null, null]);
});

Deno.test("a status query stops waiting for a member whose connection closes", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestId = harness.askStatus();
  harness.step({ kind: "peer_down", peer: n2 }).step({ kind: "peer_down", peer: n3 });
  assertEquals(statusOf(harness, requestId)?.slice(1), [null, null]);
});

// [P-5]
Deno.test("a status query ends at its deadline with the responses so far", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestId = harness.askStatus(300);
  // The leader's heartbeats must not put the deadline off.
  for (let waited = 0; waited < 400; waited += 50) harness.wait(50).follow(3);
  assertEquals(statusOf(harness, requestId)?.slice(1), [null, null]);
});

Deno.test("a node responds to a peer's status_request with its own status", () => {
  const harness = new ReplicaHarness({ term: 3 }).receive("n2", {
    type: "status_request",
    requestId: 8,
  });
  assertEquals(harness.take("status_response"), [
    { type: "status_response", requestId: 8, status: harness.replica.status() },
  ]);
});

// [S-10]
Deno.test("a snapshot starts once enough log bytes were applied, but only after those entries are durable", () => {
  const harness = new ReplicaHarness({ term: 3, snapshotLogBytesMin: 60 });
  harness.diskHangs = true;
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3], commit: 2 }));
  assertEquals([harness.machine.lines.length, harness.tasks], [2, []]);
  harness.diskHangs = false;
  harness.sync();
  assertEquals(
    harness.tasks.map((task) => task.kind === "save_snapshot" && task.point.last.index),
    [
      2 as LogIndex,
    ],
  );
});

// [S-10]
Deno.test("while one snapshot is written no other begins", () => {
  const harness = new ReplicaHarness({ term: 3, snapshotLogBytesMin: 60 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3], commit: 2 }));
  harness.receive("n2", append(3, { previous: [2, 3], entries: [3, 3, 3], commit: 5 }));
  assertEquals(harness.tasks.length, 1);
  harness.step({ kind: "snapshot_saved", meta: snapshot([2, 3]) });
  assertEquals(harness.tasks.map(({ kind }) => kind), [
    "save_snapshot",
    "compact",
    "save_snapshot",
  ]);
});

// [S-10]
Deno.test("the log is compacted only up to the second-newest snapshot", () => {
  const harness = new ReplicaHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3, 3], commit: 3 }));
  const throughs = [1, 2, 3].map((index) => {
    harness.tasks = [];
    harness.step({ kind: "snapshot_saved", meta: snapshot([index, 3]) });
    return harness.tasks.map((task) => task.kind === "compact" && Number(task.through));
  });
  assertEquals(throughs, [[0], [1], [2]]);
});

// [S-10]
Deno.test("entries that the newest snapshot covers are supplied until they are compacted on disk", () => {
  const harness = new ReplicaHarness({ term: 3, snapshotLogBytesMin: 560 }).linked();
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3, 3, 3, 3, 3], commit: 6 }));
  harness.step({ kind: "snapshot_saved", meta: snapshot([5, 3]) });
  harness.sent = [];
  const positions = ([[3, 3], [4, 3], [6, 3]] as const).map(position);
  harness.receive("n2", { type: "entries_request", positions, snapshot: null });
  const supplied = harness.sent.flatMap(({ message }) =>
    message.type === "entries_response" ? message.entries.map(({ index }) => Number(index)) : []
  );
  assertEquals(supplied, [3, 4, 6]);
  assertEquals(harness.tasks.map((task) => task.kind === "compact" && Number(task.through)), [0]);
});

// [S-6]
Deno.test("a local snapshot that finishes late does not supersede a newer snapshot installed meanwhile", () => {
  const harness = new ReplicaHarness({ term: 3, snapshotLogBytesMin: 30 }).linked();
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3], commit: 1 }));
  const meta = snapshot([9, 3]);
  const chunk = { meta, offsetBytes: 0, data: new Uint8Array(4) };
  harness.receive("n2", { type: "snapshot_request", term: harness.replica.term, chunk });
  harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 4 });
  harness.step({ kind: "installed", meta, ok: true });
  harness.step({ kind: "snapshot_saved", meta: snapshot([1, 3]) });
  assertEquals(harness.replica.status().snapshotIndex, 9 as LogIndex);
  assertEquals(harness.replica.status().appliedIndex, 9 as LogIndex);
});

// [S-4]
Deno.test("a corrupt snapshot does not change the state", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3], commit: 1 }));
  const meta = snapshot([9, 3]);
  const chunk = { meta, offsetBytes: 0, data: new Uint8Array(4) };
  harness.receive("n2", { type: "snapshot_request", term: harness.replica.term, chunk });
  harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 4 });
  harness.step({ kind: "installed", meta, ok: false });
  assertEquals(harness.replica.status().appliedIndex, 1 as LogIndex);
});

// [C-4]
Deno.test("a restarted single node reapplies its log to the state machine", () => {
  const harness = new ReplicaHarness({ size: 1, term: 3, log: [1, 2, 3] }).lead();
  assertEquals(harness.machine.lines, ["1.1", "2.2", "3.3"]);
});

Deno.test("the members are the voters of the configuration, in order", () => {
  assertEquals(new ReplicaHarness().replica.members, members(3).members);
});

// [P-5]
Deno.test("a replica schedules a wake-up within 50 ms while a client request is pending, but not while idle", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const idle = harness.replica.wakeAtMs;
  harness.askStatus();
  assertEquals(harness.replica.wakeAtMs <= 50, true);
  assertEquals(idle > 900, true);
});

Deno.test("a node demoted by an uncommitted configuration reports learner, but pre_candidate once it campaigns", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const voters = [n2, n3];
  const configuration = { ...members(3), voters, learners: ["n1" as NodeId] };
  const entry = configurationEntry([1, 3], configuration);
  harness.receive("n2", { ...append(3, { previous: [0, 0] }), entries: [entry] });
  assertEquals(harness.replica.status().role, "learner");
  harness.wait(DEFAULT_TIMING.electionTimeoutMsMax);
  assertEquals(harness.replica.status().role, "pre_candidate");
});
