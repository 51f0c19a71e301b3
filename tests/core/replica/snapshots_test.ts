import { assertEquals } from "@std/assert";
import type { Input } from "@raftkv/core/replica";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";
import { snapshot } from "../../support/harness/raft_messages.ts";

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

Deno.test("a snapshot request ends when the disk is full, at its deadline, and when the node stops", () => {
  const ends: Record<string, Input> = {
    storage_full: { kind: "snapshot_failed" },
    stopping: { kind: "stop" },
  };
  for (const [reason, input] of Object.entries(ends)) {
    assertEquals(order(alone(), 901).step(input).end(901), reason);
  }
  assertEquals(order(alone(), 901).wait(1_100).end(901), "timeout");
});
