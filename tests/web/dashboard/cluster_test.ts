// What the dashboard concludes from the status of a cluster.

import { assertEquals, assertMatch } from "@std/assert";
import type { HostJson, NodeStatusJson } from "@raftkv/core/api";
import { findingsOf } from "@raftkv/core/api/findings";
import { axisTopOf, peakValuePerBar } from "../../../web/dashboard/cluster/bars.ts";
import {
  type Cluster,
  clusterFromPoll,
  differenceFromLeader,
} from "../../../web/dashboard/cluster/cluster.ts";
import { healthOf } from "../../../web/dashboard/cluster/health.ts";
import {
  canChangeMembersNow,
  offeredMemberChanges,
} from "../../../web/dashboard/cluster/member_changes.ts";
import { parseWriteSteps } from "../../../web/dashboard/cluster/write_steps.ts";

const SOUND_HOST: HostJson = {
  timeMs: 0,
  unusable: [],
  faults: [],
  isReachable: false,
  lacks: [],
  shortOfRoom: false,
  process: { residentBytes: 1, residentBytesMax: 100, heapBytes: 1, heapBytesMax: 100 },
  retention: { ageMsMax: 1, revisionsMax: 1, bytesMax: 1 },
};

/** Returns a cluster that n1 leads, a second after the previous one. Null is a node that is down. */
function polled(states: readonly (Partial<NodeStatusJson> | null)[], previous?: Cluster): Cluster {
  const nodes = states.map((state, at): NodeStatusJson => ({
    id: `n${at + 1}`,
    url: "",
    reachable: state !== null,
    ...state && { role: at === 0 ? "leader" : "follower", term: 2, leaderId: "n1", ...state },
  }));
  const status = { clusterId: "", nodeId: "n1", leaderId: "n1", term: 2, nodes };
  return clusterFromPoll({ status, members: null, atMs: (previous?.atMs ?? 0) + 1_000 }, previous);
}

Deno.test("the health headline counts only voters that follow the leader toward the failures it can tolerate", () => {
  const cases: [Parameters<typeof polled>[0], RegExp][] = [
    [[{}], /^Healthy.*no voter to spare/],
    [[{}, {}, {}, {}], /^Healthy.*lose 1 node/],
    [[{}, {}, {}, {}, {}], /^Healthy.*lose 2 nodes/],
    [[{}, {}, {}, {}, null], /^Degraded.*lose 1 node/],
    [[{}, {}, { role: "learner" }], /no voter to spare/],
    [[{}, {}, { leaderId: null }], /^Degraded.*no voter to spare/],
    [[{}, null, null, { role: "learner" }], /^No quorum: n1 reaches 1 of 3/],
    [[{}, {}, { role: "candidate", term: 3 }], /^No leader/],
  ];
  for (const [states, headline] of cases) assertMatch(healthOf(polled(states)).headline, headline);
});

Deno.test("health is degraded when a follower stops storing entries, and bad when the leader stops committing", () => {
  const host = { ...SOUND_HOST, stalledFollowers: [{ id: "n3", stalledMs: 9_000 }] };
  const degraded = healthOf(
    polled([{ host }, {}, { host: { ...SOUND_HOST, pendingSyncMs: 9_000 } }]),
  );
  assertMatch(degraded.headline, /^Degraded.*no voter to spare/);
  assertEquals(degraded.findings.map(({ problem }) => problem), [
    "The disk of n3 has not finished a sync for 9 s.",
    "n3 has stopped advancing: it has stored no entry for 9 s.",
  ]);
  const { level, headline } = healthOf(
    polled([{ host: { ...host, pendingCommitMs: 9_000 } }, null, {}]),
  );
  assertEquals([level, headline], ["bad", "Stalled: n1 leads, but no write commits."]);
});

Deno.test("a busy processor is named in place of a disk or a link, unless the wait is too long for it", () => {
  const adviceAfter = (stalledMs: number) => {
    const leader = { ...SOUND_HOST, stalledFollowers: [{ id: "n3", stalledMs }] };
    const busy = {
      ...SOUND_HOST,
      eventLoopDelayMs: 800,
      pendingSyncMs: stalledMs,
      stalledReads: [{ file: "log", stalledMs }],
    };
    const { findings } = healthOf(polled([{ host: leader }, {}, { host: busy }]));
    return findings.map(({ kind, remedy }) => kind === "member" ? remedy : kind);
  };
  assertEquals(adviceAfter(6_000), [
    "processor",
    "A busy processor explains that: give n3 more CPU time.",
  ]);
  assertEquals(adviceAfter(20_000), [
    "processor",
    "sync",
    "disk",
    "Check its disk, and its link to the leader.",
  ]);
  const deaf = { leaderId: null, host: { ...SOUND_HOST, eventLoopDelayMs: 800 } };
  assertMatch(healthOf(polled([{}, {}, deaf])).findings.at(-1)!.remedy, /^A busy processor.* n3 /);
});

Deno.test("a node without a quorum only advises starting the unreachable nodes or repairing the network", () => {
  const { findings } = healthOf(polled([{ role: "candidate", leaderId: null }, null, null]));
  assertEquals(findings.map(({ nodeId, remedy }) => [nodeId, remedy]), [
    ["n2", "Start it, or repair the network to it."],
    ["n3", "Start it, or repair the network to it."],
  ]);
});

Deno.test("a follower that lacks entries committed at the previous poll is reported as behind, with a catch-up estimate", () => {
  const at = (...indexes: number[]) =>
    indexes.map((index) => ({ commitIndex: index, appliedIndex: index }));
  const before = polled(at(5_000, 4_990, 1_000, 4_000));
  const { findings } = healthOf(polled(at(6_000, 5_900, 3_000, 4_500), before));
  assertEquals(findings.map(({ problem, remedy }) => `${problem} ${remedy}`), [
    "n3 is 3,000 entries behind. It will catch up in about 3 s.",
    "n4 is 1,500 entries behind. It is not catching up. If this continues, check its disk and network.",
  ]);
});

Deno.test("a log longer than the leader's is flagged only on a node that is not following that leader", () => {
  const { members, leader } = polled([{ lastIndex: 5 }, { lastIndex: 3 }, { lastIndex: 6 }, {
    lastIndex: 6,
    leaderId: null,
  }, null]);
  assertEquals(members.map((each) => differenceFromLeader(each, leader, { field: "lastIndex" })), [
    0,
    -2,
    0,
    1,
    0,
  ]);
});

Deno.test("the dashboard offers no membership change that would lose the quorum or needs a node that is down", () => {
  const cluster = polled([{}, {}, null, { role: "learner" }]);
  const offered = cluster.members.map((member) =>
    offeredMemberChanges(cluster, member).map(({ verb }) => verb)
  );
  assertEquals(offered, [
    ["Change URL", "Replace"],
    ["Make leader", "Change URL", "Replace"],
    ["Change URL", "Replace", "Remove"],
    ["Promote", "Change URL", "Remove"],
  ]);
});

Deno.test("the dashboard offers no membership change when the leader cannot reach a majority", () => {
  const offers = (states: Parameters<typeof polled>[0]) =>
    canChangeMembersNow({ ...polled(states), configurationIndex: 1 }, ["members"]);
  assertEquals([offers([{}, {}, null]), offers([{}, null, null])], [true, false]);
});

Deno.test("parseWriteSteps lays out a write's disk syncs in parallel, between the queue and apply steps", () => {
  const timing =
    `queue;dur=1, fsync;dur=2, quorum;dur=3, peer;desc="n3";dur=3, forward;desc="n2";dur=5, total;dur=6`;
  assertEquals(parseWriteSteps(timing, "n1", { members: ["n1", "n2", "n3"] }).map(Object.values), [
    ["Queue", 0, 1],
    ["Disk of leader n2", 1, 2],
    ["Disk of peer n1", 1, null],
    ["Disk of peer n3", 1, 3],
    ["Quorum: committed", 1, 3],
    ["Apply, forwarding", 4, 2],
    ["Total at n1", 0, 6],
  ]);
});

Deno.test("healthOf lists the same findings as raftkv health, and a critical finding makes the level bad", () => {
  const cluster = polled([{}]);
  const memory = {
    usedBytes: 7 * 2 ** 20,
    historyBytes: 0,
    leaseBytes: 0,
    quotaBytes: 8 * 2 ** 20,
  };
  const { nodes } = polled([{ host: { ...SOUND_HOST, shortOfRoom: true } }]).status;
  const cases = [
    [{ memory: { ...memory, level: "ok" } }, "good", /^Healthy/],
    [{ memory: { ...memory, level: "high" } }, "warning", /^Needs attention/],
    [{ memory: { ...memory, level: "full" } }, "bad", /^Full/],
    [{ nodes }, "bad", /^Needs attention/],
  ] as const;
  for (const [fields, level, headline] of cases) {
    const status = { ...cluster.status, ...fields };
    const health = healthOf({ ...cluster, status });
    assertEquals(health.level, level);
    assertMatch(health.headline, headline);
    assertEquals(health.findings, findingsOf(status));
  }
});

Deno.test("each chart bar shows the maximum of its ten seconds, and the axis rounds up to at least 10", () => {
  const samples = [[400_000, 9], [21_000, 2], [19_000, 3], [9_000, null], [1_000, 1]] as const;
  const rest = { revisionsPerSecond: 0, requestsPerSecond: 0, fsyncMs: null };
  const bars = peakValuePerBar(
    samples.map(([ageMs, requestMs]) => ({ ...rest, ageMs, requestMs })),
    {
      field: "requestMs",
      atMs: 1_005_000,
    },
  );
  assertEquals(bars, [...Array(27).fill(null), 3, null, 1]);
  assertEquals([0, 0.4, 10, 11, 480, 501].map(axisTopOf), [10, 10, 10, 20, 500, 1_000]);
});
