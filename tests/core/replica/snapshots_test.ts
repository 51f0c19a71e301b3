import { assertEquals } from "@std/assert";
import type { Input } from "@raftkv/core/replica";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";
import { accepted, append, rejected, snapshot } from "../../support/harness/raft_messages.ts";

/** A replica that leads, alone, with nothing due. */
function alone(): ReplicaHarness {
  return new ReplicaHarness({ size: 1 }).wait(1_000);
}

/** An operator's order under a number that no client's request has. */
function order(harness: ReplicaHarness, requestId: number): ReplicaHarness {
  return harness.step({ kind: "take_snapshot", requestId, deadlineMs: harness.nowMs + 1_000 });
}

/** The last entries that the snapshots cover which the host was asked to write. */
function begun({ tasks }: ReplicaHarness): number[] {
  return tasks.flatMap((task) => task.kind === "save_snapshot" ? [task.point.last.index] : []);
}

Deno.test("a snapshot is taken when an operator wants one, though none is due", () => {
  const harness = alone();
  const last = harness.replica.status().appliedIndex;
  assertEquals(begun(harness), []);
  order(harness, 901);
  assertEquals([begun(harness), harness.end(901)], [[last], null]);
  harness.step({ kind: "snapshot_saved", meta: snapshot([last, 1]) });
  assertEquals(harness.end(901), "snapshot_taken");
  // Nothing has come since: it is there.
  order(harness, 902);
  assertEquals([begun(harness), harness.end(902)], [[last], "snapshot_taken"]);
});

Deno.test("a snapshot that began before a request does not fulfil it, and the next one begins at once", () => {
  const harness = alone();
  const last = harness.replica.status().appliedIndex;
  order(harness, 901);
  harness.propose("a line");
  order(harness, 902);
  harness.step({ kind: "snapshot_saved", meta: snapshot([last, 1]) });
  assertEquals([harness.end(901), harness.end(902)], ["snapshot_taken", null]);
  assertEquals(begun(harness), [last, last + 1]);
});

Deno.test("a snapshot request fails on a full disk, at its deadline, or when the node stops", () => {
  const ends: Record<string, Input> = {
    storage_full: { kind: "snapshot_failed" },
    stopping: { kind: "stop" },
  };
  for (const [reason, input] of Object.entries(ends)) {
    assertEquals(order(alone(), 901).step(input).end(901), reason);
  }
  assertEquals(order(alone(), 901).wait(1_100).end(901), "timeout");
});

Deno.test("a follower whose disk always lags saves a due snapshot once its entries are durable", () => {
  const harness = new ReplicaHarness({ snapshotLogBytesMin: 1 }).follow(1);
  harness.diskHangs = true;
  harness.receive("n2", append(1, { previous: [0, 0], entries: [1], commit: 1 }));
  harness.receive("n2", append(1, { previous: [1, 1], entries: [1], commit: 2 }));
  assertEquals([harness.replica.status().appliedIndex, begun(harness)], [2, []]);
  assertEquals(begun(harness.sync()), [1]);
});

/** The log may grow by 1,000 bytes during a snapshot. */
const SMALL_MARGIN = { snapshotLogBytesMin: 2_000, logMemoryBytes: 1_000 };

/** Returns a leader that is saving a snapshot, and has committed `text` since. */
function savingAfter(text: string): ReplicaHarness {
  const harness = order(new ReplicaHarness(SMALL_MARGIN).lead(), 901);
  harness.propose(text);
  return harness.acknowledge();
}

// [S-12]
Deno.test("a leader whose log has outgrown its snapshot takes commands as the snapshot proceeds, or ends", () => {
  const inputs: Input[] = [
    { kind: "snapshot_progress", writtenBytes: 200 },
    { kind: "snapshot_saved", meta: snapshot([1, 1]) },
    { kind: "snapshot_unloadable" },
  ];
  for (const input of inputs) {
    const harness = savingAfter("x".repeat(1_000));
    const request = harness.propose("a line");
    assertEquals([harness.acknowledge().end(request), harness.replica.isLogFull], [null, true]);
    assertEquals(harness.step(input).acknowledge().end(request), "applied");
  }
});

// [S-12]
Deno.test("a leader takes commands during a snapshot while its log is within the margin", () => {
  const harness = savingAfter("x".repeat(900));
  const request = harness.propose("a line");
  assertEquals(harness.acknowledge().end(request), "applied");
});

// [S-12]
Deno.test("a lease renewal overtakes the commands that wait for a snapshot, which keep their order", () => {
  const harness = savingAfter("x".repeat(1_000));
  const isRenewal = (payload: Uint8Array) => new TextDecoder().decode(payload).includes("renew");
  Object.assign(harness.machine, { isRenewal });
  const requests = ["first", "renew", "second"].map((text) => harness.propose(text));
  harness.acknowledge();
  assertEquals(requests.map((request) => harness.end(request)), [null, "applied", null]);
  harness.step({ kind: "snapshot_saved", meta: snapshot([1, 1]) }).acknowledge();
  assertEquals(harness.machine.lines.slice(1).join().match(/[a-z]+/g), [
    "renew",
    "first",
    "second",
  ]);
});

// [S-12]
Deno.test("a follower whose log has outgrown its snapshot acknowledges no entries, but answers heartbeats", () => {
  const harness = order(new ReplicaHarness(SMALL_MARGIN).follow(1), 901);
  harness.receive("n2", append(1, { previous: [0, 0], entries: Array(40).fill(1) }));
  harness.sent = [];
  harness.follow(1);
  assertEquals([harness.written, harness.sent.map(({ message }) => message.type)], [[], [
    "heartbeat_response",
  ]]);
  harness.step({ kind: "snapshot_progress", writtenBytes: 2_000 });
  assertEquals(harness.take("append_accepted"), [accepted(1, 40)]);
});

// [S-12]
Deno.test("a follower writes entries beyond the margin if only further entries can commit them", () => {
  const harness = new ReplicaHarness(SMALL_MARGIN).follow(1);
  harness.receive("n2", append(1, { previous: [0, 0], entries: Array(40).fill(1) }));
  assertEquals(harness.take("append_accepted"), [accepted(1, 40)]);
});

// [S-11]
Deno.test("a snapshot is dispensable unless the disk is full", () => {
  const harness = order(alone(), 901);
  assertEquals(harness.replica.isSnapshotDispensable, true);
  harness.step({ kind: "disk_room", isShort: true });
  assertEquals(harness.replica.isSnapshotDispensable, false);
});

// [S-11]
Deno.test("a snapshot that a follower needs for lost data stays indispensable after a change of leader", () => {
  const harness = order(new ReplicaHarness().elect().receive("n3", accepted(1, 1)), 901);
  const { term, appliedIndex } = harness.replica.status();
  assertEquals(harness.replica.isSnapshotDispensable, true);
  harness.receive("n2", rejected(term, { index: 0, hint: [0, 0], isDamaged: true }));
  harness.follow(term + 1);
  assertEquals([harness.replica.role, harness.replica.isSnapshotDispensable], ["follower", false]);
  harness.step({ kind: "snapshot_saved", meta: snapshot([appliedIndex, term]) });
  assertEquals(harness.replica.isSnapshotDispensable, true);
});

// [S-11]
Deno.test("a snapshot is indispensable if earlier runs have left far more log than is due", () => {
  const started = (log: readonly number[]) =>
    new ReplicaHarness({ size: 1, term: 1, log, snapshotLogBytesMin: 100 }).wait(1_000);
  const inheriting = started(Array(20).fill(1));
  assertEquals([begun(inheriting), inheriting.replica.isSnapshotDispensable], [[21], false]);
  inheriting.step({ kind: "snapshot_saved", meta: snapshot([21, 2]) });
  assertEquals(inheriting.replica.isSnapshotDispensable, true);

  const writing = started([]);
  writing.propose("x".repeat(1_000));
  assertEquals([begun(writing), writing.replica.isSnapshotDispensable], [[2], true]);
});

// [S-11]
Deno.test("a snapshot is indispensable while a far larger one is stored", () => {
  const harness = order(alone(), 901);
  const saveWith = (sizeBytes: number) => {
    const meta = { ...snapshot([begun(harness).at(-1)!, 1]), sizeBytes };
    harness.step({ kind: "snapshot_saved", meta });
    harness.propose("a line");
  };
  saveWith(1_000_000_000);
  assertEquals(order(harness, 902).replica.isSnapshotDispensable, true);
  saveWith(1_000);
  assertEquals([begun(harness).length, harness.replica.isSnapshotDispensable], [3, false]);
  saveWith(1_000);
  assertEquals(harness.replica.isSnapshotDispensable, true);
});
