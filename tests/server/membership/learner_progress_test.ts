// The report that a new member has become a voter.

import { assertEquals, fail } from "@std/assert";
import { configurationOf, type LogIndex, type NodeId, type NodeStatus } from "@raftkv/core/raft";
import { LearnerProgressReporter } from "../../../server/membership/learner_progress.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { until } from "../../support/harness/until.ts";
import { ManualClock } from "../../support/host.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

const [N1, N2, N3] = ["n1", "n2", "n3"] as [NodeId, NodeId, NodeId];
const STRANGER = configurationOf([{ id: N1, url: "http://n1" }]);
const LEARNER = { ...STRANGER, learners: [N2] };
const VOTER = { ...STRANGER, voters: [N1, N2] };
const JOINT = { ...VOTER, votersOutgoing: [N1] };

/** Returns what n2 reports when it sees these configurations, the first at its start. */
function reportsOf(configurations: readonly typeof STRANGER[]): string[] {
  const kinds: string[] = [];
  const replica = { id: N2, leaderId: N1, configuration: STRANGER, status: () => fail() };
  const reporter = new LearnerProgressReporter({
    names: FLAG_NAMES,
    clock: systemHost.clock,
    replica,
    registeredUrl: () => "http://n2",
    lacksMemory: () => false,
    statuses: () => Promise.resolve([]),
    signal: AbortSignal.abort(),
    onEvent: ({ kind }) => kinds.push(kind),
  });
  for (const configuration of configurations) {
    replica.configuration = configuration;
    reporter.update();
  }
  return kinds;
}

Deno.test("a new member emits the votes event once on becoming a voter, even if it never saw itself as a learner", () => {
  assertEquals(reportsOf([STRANGER, LEARNER, VOTER, VOTER]), ["votes"]);
  assertEquals(reportsOf([STRANGER, VOTER, VOTER]), ["votes"]);
  assertEquals(reportsOf([VOTER, VOTER]), []);
});

// The operator may stop another member after this report.
Deno.test("a new member emits the votes event only after the joint configuration ends", () => {
  assertEquals(reportsOf([LEARNER, JOINT]), []);
  assertEquals(reportsOf([LEARNER, JOINT, VOTER]), ["votes"]);
  assertEquals(reportsOf([JOINT, VOTER]), ["votes"]);
  assertEquals(reportsOf([VOTER, { ...VOTER, votersOutgoing: [N1, N2, N3] }, VOTER]), []);
});

Deno.test("a learner emits catching_up once per percentage, even if its progress fluctuates", async () => {
  const clock = new ManualClock();
  const ended = new AbortController();
  const kinds: string[] = [];
  let samples = 0;
  const status = { appliedIndex: 1_000 } as NodeStatus;
  new LearnerProgressReporter({
    names: FLAG_NAMES,
    clock,
    replica: { id: N2, leaderId: N1, configuration: STRANGER, status: () => status },
    registeredUrl: () => "http://n2",
    lacksMemory: () => false,
    statuses: () =>
      Promise.resolve([{ ...status, commitIndex: 1_000 + samples++ % 2 as LogIndex }]),
    signal: ended.signal,
    onEvent: ({ kind }) => kinds.push(kind),
  }).update();
  await until("many samples", () => {
    clock.advance(1_000);
    return samples > 5;
  });
  ended.abort();
  assertEquals(kinds, ["catching_up", "catching_up"]);
});
