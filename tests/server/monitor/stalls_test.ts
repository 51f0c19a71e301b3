import { assertEquals, assertLess } from "@std/assert";
import type { LogIndex, NodeId } from "@raftkv/core/raft";
import { describeReport, eventToReport } from "@raftkv/server/log";
import { type PendingWork, StallDetector } from "../../../server/monitor/stalls.ts";

const IDLE = {
  write: null,
  operation: null,
  reads: { log: { oldest: null }, snapshot: { oldest: null }, scratch: { oldest: null } },
  members: [],
  followers: new Map(),
  isReadingFor: () => false,
};

/** Returns the log of a follower whose pending write is reviewed at these times, in seconds. */
function logOf(
  seconds: readonly number[],
  writeAt: (second: number) => number | null,
  operationAt: (second: number) => PendingWork["operation"] = () => null,
): string[] {
  const lines: string[] = [];
  const stalls = new StallDetector((event) =>
    lines.push(describeReport(eventToReport(event), { node: "n1" }))
  );
  const status = {
    role: "follower",
    commitIndex: 1 as LogIndex,
    lastIndex: 2 as LogIndex,
  } as const;
  for (const second of seconds) {
    stalls.review(
      { ...IDLE, write: writeAt(second), operation: operationAt(second), status },
      1_000 * second,
    );
  }
  return lines;
}

const AN_HOUR = Array.from({ length: 3_600 }, (_, second) => second);

Deno.test("a disk sync pending for five seconds is logged as a stall, and its completion is logged too", () => {
  assertEquals(logOf(AN_HOUR, (second) => second <= 8 ? 1 : null), [
    "has waited 5 s for its disk to finish a sync",
    "no longer waits for its disk to finish a sync, after 8 s",
  ]);
});

Deno.test("a stalled operation is logged by its name, unless the log's own stall covers it", () => {
  const operation = { step: 1, name: "a sync of snapshot.saving" };
  const operationAt = (second: number) => second <= 8 ? operation : null;
  assertEquals(logOf(AN_HOUR, () => null, operationAt), [
    "has waited 5 s for its disk to finish a sync of snapshot.saving",
    "no longer waits for its disk to finish a sync of snapshot.saving, after 8 s",
  ]);
  const writeAt = (second: number) => second <= 8 ? 1 : null;
  assertEquals(logOf(AN_HOUR, writeAt, operationAt), logOf(AN_HOUR, writeAt));
});

Deno.test("continuous short syncs and a paused process are not logged as disk stalls", () => {
  assertEquals(logOf(AN_HOUR, (second) => Math.floor(second / 4)), []);
  assertEquals(logOf([0, 1, 60], () => 1), []);
});

Deno.test("log lines are rate-limited for a stall that lasts or recurs for an hour", () => {
  assertEquals(logOf(AN_HOUR, () => 1).length, 9);
  assertEquals(logOf(AN_HOUR, (second) => Math.floor(second / 7)).length, 18);
});

Deno.test("a leader rate-limits a follower's stall reports only while the follower is a member", () => {
  const id = "n2" as NodeId;
  const index = 1 as LogIndex;
  const status = { role: "leader", commitIndex: index, lastIndex: index } as const;
  const reportsAmong = (members: readonly { id: NodeId }[]) => {
    let count = 0;
    const stalls = new StallDetector(({ kind }) => count += Number(kind === "stalled"));
    for (const second of AN_HOUR.slice(0, 70)) {
      const followers = new Map(second % 7 === 6 ? [] : [[id, index]]);
      stalls.review({ ...IDLE, status, members, followers }, 1_000 * second);
    }
    return count;
  };
  assertLess(reportsAmong([{ id }]), 10);
  assertEquals(reportsAmong([]), 10);
});
