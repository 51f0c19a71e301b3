// The report that a new member has become a voter.

import { assertEquals } from "@std/assert";
import type { Replica } from "@raftkv/core/replica";
import { LearnerProgressReporter } from "../../../server/membership/learner_progress.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const NONE: readonly string[] = [];
const STRANGER = { voters: ["n1"], votersOutgoing: NONE, learners: NONE, candidates: [] };
const LEARNER = { ...STRANGER, learners: ["n2"] };
const VOTER = { ...STRANGER, voters: ["n1", "n2"] };
const JOINT = { ...VOTER, votersOutgoing: ["n1"] };

/** Returns what n2 reports when it sees these configurations, the first at its start. */
function reportsOf(configurations: readonly typeof STRANGER[]): string[] {
  const kinds: string[] = [];
  const replica = { id: "n2", configuration: STRANGER };
  const reporter = new LearnerProgressReporter({
    clock: systemHost.clock,
    replica: replica as unknown as Replica<unknown>,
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

Deno.test("a new member reports its vote once, even if it never saw itself as a learner", () => {
  assertEquals(reportsOf([STRANGER, LEARNER, VOTER, VOTER]), ["votes"]);
  assertEquals(reportsOf([STRANGER, VOTER, VOTER]), ["votes"]);
  assertEquals(reportsOf([VOTER, VOTER]), []);
});

// The operator may stop another member after this report.
Deno.test("a new member reports its vote only once the old voters are no longer needed", () => {
  assertEquals(reportsOf([LEARNER, JOINT]), []);
  assertEquals(reportsOf([LEARNER, JOINT, VOTER]), ["votes"]);
  assertEquals(reportsOf([JOINT, VOTER]), ["votes"]);
  assertEquals(reportsOf([VOTER, { ...VOTER, votersOutgoing: ["n1", "n2", "n3"] }, VOTER]), []);
});
