import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { majorityDateMs, ownDateUnlessOutvotedMs } from "../../../server/auth/majority_date.ts";
import { members } from "../../support/harness/raft_messages.ts";
import { hostWithClock } from "../../support/host.ts";

/** The date of n1, whose peers reported their clocks 500 ms ago, when its own showed 50,000. */
function dateOf(peersMs: readonly number[], ownMs = 50_500): number {
  const reports = new Map(
    peersMs.map((
      timeMs,
      at,
    ) => [`n${at + 2}` as NodeId, { timeMs, receivedMs: 0, skewMs: timeMs - 50_000 }]),
  );
  return ownDateUnlessOutvotedMs(
    { configuration: members(3), reports },
    hostWithClock({ dateMs: () => ownMs, nowMs: () => 500 }).clock,
  );
}

Deno.test("ownDateUnlessOutvotedMs uses the local clock unless a quorum of clocks is ahead of it or a quorum is behind it", () => {
  for (const peersMs of [[], [10_000], [90_000], [10_000, 90_000], [50_900, 90_000]]) {
    assertEquals(dateOf(peersMs), 50_500);
  }
  assertEquals([dateOf([80_000, 90_000]), dateOf([10_000, 20_000])], [80_500, 20_500]);
});

Deno.test("ownDateUnlessOutvotedMs does not apply the peers' reported skew again after the local clock was corrected", () => {
  assertEquals(dateOf([20_000, 20_000], 20_500), 20_500);
});

Deno.test("majorityDateMs is a time that a quorum of clocks has reached, and unknown without their reports", () => {
  const majorityDateOf = (...timesMs: number[]) => {
    const reports = timesMs.map((timeMs, at) =>
      [`n${at + 1}` as NodeId, { timeMs, receivedMs: 0, skewMs: 0 }] as const
    );
    const { clock } = hostWithClock({ dateMs: () => 90_500, nowMs: () => 500 });
    return majorityDateMs({
      id: "n1" as NodeId,
      configuration: members(3),
      reports: new Map(reports),
    }, clock);
  };
  assertEquals(
    [
      majorityDateOf(90_000),
      majorityDateOf(90_000, 50_000),
      majorityDateOf(90_000, 50_000, 10_000),
      // The node's own clock has been set since its report.
      majorityDateOf(10_000, 95_000),
    ],
    [undefined, 50_500, 50_500, 90_500],
  );
});
