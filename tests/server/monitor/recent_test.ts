// The events and samples that a node keeps in memory.

import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { ANONYMOUS } from "@raftkv/core/kv";
import { Monitor } from "../../../server/monitor/monitor.ts";
import { systemHost } from "../../../server/host/system_host.ts";

Deno.test("recentEvents keeps the last 100 events and omits internal errors and repeated peer_down events", () => {
  const { recentEvents } = new Monitor(systemHost);
  const peer = "n2" as NodeId;
  recentEvents.add({ kind: "peer_down", peer, reason: "closed" }, 1);
  recentEvents.add({ kind: "peer_down", peer, reason: "refused" }, 2);
  recentEvents.add({ kind: "internal_error", error: "secret" }, 3);
  assertEquals(recentEvents.all, [{ kind: "peer_down", peer, reason: "closed", timeMs: 1 }]);
  for (let timeMs = 4; timeMs < 104; timeMs++) recentEvents.add({ kind: "peer_up", peer }, timeMs);
  assertEquals([recentEvents.all.length, recentEvents.all[0]?.timeMs], [100, 4]);
});

Deno.test("recentEvents marks a failed attempt as tentative until it has lasted, and adds no entry for that", () => {
  const { recentEvents } = new Monitor(systemHost);
  const failure = { kind: "peer_down", peer: "n2" as NodeId, reason: "refused" } as const;
  recentEvents.add({ ...failure, isTentative: true }, 1);
  assertEquals(recentEvents.all, [{ ...failure, isTentative: true, timeMs: 1 }]);
  recentEvents.add({ ...failure, kind: "peer_unreachable" }, 2);
  recentEvents.add({ kind: "no_majority", unreachable: [] }, 3);
  assertEquals(recentEvents.all, [{ ...failure, timeMs: 1 }]);
});

Deno.test("a tentative failure does not hide a lost link from recentEvents", () => {
  const { recentEvents } = new Monitor(systemHost);
  const peer = "n2" as NodeId;
  recentEvents.add({ kind: "peer_up", peer }, 1);
  recentEvents.add({ kind: "peer_down", peer, reason: "refused", isTentative: true }, 2);
  recentEvents.add({ kind: "peer_down", peer, reason: "closed" }, 3);
  assertEquals(recentEvents.all.at(-1), { kind: "peer_down", peer, reason: "closed", timeMs: 3 });
});

Deno.test("the sampler keeps five minutes of rates and excludes status requests from the request rate", () => {
  const monitor = new Monitor(systemHost);
  const { sampler } = monitor;
  sampler.onTime(0);
  monitor.writes += 10;
  for (const path of ["/v1/kv", "/cluster/status", "/v1/node"]) {
    const route = monitor.route("GET", path);
    route.end(route.begin(ANONYMOUS), 200);
  }
  for (const ms of [1, 3]) monitor.fsync.observe(ms);
  for (const nowMs of [1_000, 2_000, 4_000]) sampler.onTime(nowMs);
  const figures = sampler.samplesAt(4_500).map((
    each,
  ) => [each.ageMs, each.revisionsPerSecond, each.requestsPerSecond, each.fsyncMs]);
  assertEquals(figures, [[2_500, 5, 0.5, 2], [500, 0, 0, null]]);
  for (let nowMs = 6_000; nowMs <= 900_000; nowMs += 2_000) sampler.onTime(nowMs);
  assertEquals(sampler.samplesAt(900_000).length, 150);
});
