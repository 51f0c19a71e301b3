// The events that the dashboard shows.

import { assertEquals } from "@std/assert";
import type { EventJson } from "@raftkv/core/api";
import {
  describePreviousLeader,
  withoutTentativePeerDowns,
} from "../../../web/dashboard/cluster/events.ts";

const FAILURE = { kind: "peer_down", timeMs: 1, peer: "n2", reason: "Refused" } as const;
const TENTATIVE = { ...FAILURE, isTentative: true };

Deno.test("the dashboard shows a failed attempt only once it has lasted", () => {
  const started = { kind: "started", timeMs: 0 } as const;
  assertEquals(withoutTentativePeerDowns([started, TENTATIVE, FAILURE]), [started, FAILURE]);
});

Deno.test("the dashboard does not take a tentative failure for the end of a leader", () => {
  const events: EventJson[] = [
    { kind: "peer_up", timeMs: 0, peer: "n2" },
    { kind: "leader_elected", timeMs: 0, leaderId: "n2", term: 1 },
    TENTATIVE,
  ];
  assertEquals(
    describePreviousLeader(events, { term: 2, self: "n1" }),
    "n2 led term 1, until it stepped down or fell silent.",
  );
});
