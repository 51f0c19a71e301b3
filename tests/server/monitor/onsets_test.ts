// Since when a node has had its troubles.

import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { systemHost } from "../../../server/host/system_host.ts";
import { ProblemStartTimes } from "../../../server/monitor/problem_start_times.ts";

const [n2, n3] = ["n2", "n3"] as [NodeId, NodeId];

/** Returns the onsets of a node that started at the time 1,000, and a function that lets time pass. */
function started(): [ProblemStartTimes, (ms: number) => void] {
  let nowMs = 0;
  const clock = { ...systemHost.clock, nowMs: () => nowMs, dateMs: () => 1_000 + nowMs };
  return [new ProblemStartTimes(clock), (ms) => nowMs += ms];
}

Deno.test("a peer link's down-since time is its first failure, unchanged by later failures and elections", () => {
  const [onsets, pass] = started();
  onsets.onPeerUp(n2);
  assertEquals(onsets.ofLink(n2), null);
  pass(10);
  onsets.onPeerDown(n2);
  pass(5);
  onsets.onPeerDown(n2);
  onsets.onEvent({ kind: "leader_elected", leaderId: n3, term: 2 as never });
  assertEquals(onsets.ofLink(n2), { timeMs: 1_010, ageMs: 5, isExact: true });
  onsets.onPeerUp(n2);
  assertEquals(onsets.ofLink(n2), null);
});

Deno.test("the down-since time of a peer that was never reached is the node's start, marked as inexact", () => {
  const [onsets, pass] = started();
  pass(10);
  onsets.onPeerDown(n2);
  assertEquals(onsets.ofLink(n2), { timeMs: 1_000, ageMs: 10, isExact: false });
});

Deno.test("ProblemStartTimes records when leader loss, full memory and a full disk began, and clears each on recovery", () => {
  const [onsets, pass] = started();
  const leader = { leaderId: n2, term: 1 as never };
  const memory = { usedBytes: 0, quotaBytes: 0 };
  pass(10);
  onsets.onEvent({ kind: "leader_lost", ...leader });
  onsets.onEvent({ kind: "memory_full", ...memory });
  onsets.onEvent({ kind: "short_of_room" });
  const seen = { timeMs: 1_010, ageMs: 0, isExact: false };
  const leaderless = { ...seen, isExact: true };
  assertEquals(onsets.own, { leaderless, memory: seen, shortOfRoom: seen });
  onsets.onEvent({ kind: "leader_elected", ...leader });
  onsets.onEvent({ kind: "memory_ok", ...memory });
  onsets.onEvent({ kind: "has_room" });
  assertEquals(onsets.own, {});
});
