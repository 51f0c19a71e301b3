import { assertEquals } from "@std/assert";
import type { Input } from "@raftkv/core/replica";
import { ReplicaBench } from "../../support/replica_harness.ts";
import { snapshot } from "../../../tools/harness/raft_messages.ts";

/** A replica that leads, alone, with nothing due. */
function alone(): ReplicaBench {
  return new ReplicaBench({ size: 1 }).wait(1_000);
}

/** An operator's order under a number that no client's request has. */
function order(bench: ReplicaBench, requestId: number): ReplicaBench {
  return bench.step({ kind: "take_snapshot", requestId, deadlineMs: bench.nowMs + 1_000 });
}

/** The last entries that the snapshots cover which the host was asked to write. */
function begun({ tasks }: ReplicaBench): number[] {
  return tasks.flatMap((task) => task.kind === "save_snapshot" ? [task.point.last.index] : []);
}

Deno.test("a snapshot is taken when an operator wants one, though none is due", () => {
  const bench = alone();
  const last = bench.replica.status().appliedIndex;
  assertEquals(begun(bench), []);
  order(bench, 901);
  assertEquals([begun(bench), bench.end(901)], [[last], null]);
  bench.step({ kind: "snapshot_saved", meta: snapshot([last, 1]) });
  assertEquals(bench.end(901), "snapshot_taken");
  // Nothing has come since: it is there.
  order(bench, 902);
  assertEquals([begun(bench), bench.end(902)], [[last], "snapshot_taken"]);
});

Deno.test("a snapshot that began before a request does not fulfil it, and the next one begins at once", () => {
  const bench = alone();
  const last = bench.replica.status().appliedIndex;
  order(bench, 901);
  bench.propose("a line");
  order(bench, 902);
  bench.step({ kind: "snapshot_saved", meta: snapshot([last, 1]) });
  assertEquals([bench.end(901), bench.end(902)], ["snapshot_taken", null]);
  assertEquals(begun(bench), [last, last + 1]);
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
