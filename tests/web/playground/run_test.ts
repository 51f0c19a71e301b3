// Runs of the playground: what each action does, lessons, and clusters that the dashboard describes.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import { type Frame, leaderOf } from "../../../web/playground/record/frame.ts";
import { headlineOf } from "../../../web/playground/record/summary.ts";
import { Run } from "../../../web/playground/run/run.ts";
import type { Script } from "../../../web/playground/run/scenario.ts";
import {
  clusterWithLeaderAndOneWrite,
  untilLastRequestEnded,
  untilNodeHasRole,
  untilNodeMatches,
  untilRequestHasOutcome,
  untilRunningMembersApplied,
  untilWriteOnDisk,
} from "../../../web/playground/scenarios/conditions.ts";
import { LESSONS } from "../../../web/playground/scenarios/lessons.ts";
import { nodeStopScenario } from "../../../web/playground/scenarios/what_if.ts";
import { heavy } from "../../support/heavy.ts";

function runOf(script: Script): Run {
  return new Run({
    title: "",
    intro: "",
    setup: clusterWithLeaderAndOneWrite(3),
    steps: [{ text: "", rule: "C-1", script }],
  });
}

/** Asserts that every condition came true and no rule broke. Returns the last frame. */
function endOf(run: Run): Frame {
  const end = run.frames.at(-1)!;
  assertEquals([run.unmetConditionCount, end.violation, end.harm], [0, null, null]);
  return end;
}

for (const [name, lesson] of LESSONS) {
  Deno.test(`the lesson ${name} runs as scripted without a violation, and includes a quiz question`, () => {
    endOf(new Run(lesson));
    assert(lesson.steps.some(({ question }) => question?.choices.includes(question.answer)));
  });
}

const EFFECTS: Readonly<Record<string, Script>> = {
  "an entry is in memory, then on disk, then committed and applied": [
    "write n1",
    untilNodeMatches("n2", ({ lastIndex, durableIndex }) => lastIndex === 4 && durableIndex === 3),
    untilNodeMatches(
      "n2",
      ({ durableIndex, commitIndex }) => durableIndex === 4 && commitIndex === 3,
    ),
    untilNodeMatches("n2", ({ appliedIndex }) => appliedIndex === 4),
  ],
  "a node displays a value once it is on disk, and marks it committed once it learns of the commit":
    [
      "write n1",
      untilNodeMatches("n2", ({ lastIndex, copy }) => lastIndex === 4 && copy?.label === "x=1"),
      untilNodeMatches("n2", ({ copy }) => copy?.label === "x=2" && !copy.isCommitted),
      untilNodeMatches("n2", ({ copy }) => copy?.label === "x=2" && copy.isCommitted),
      "kill n2",
      untilNodeMatches("n2", ({ copy }) => copy?.label === "x=2" && copy.isCommitted),
    ],
  "a command whose result is null is acknowledged": [
    "write n2",
    untilRequestHasOutcome("write", 2),
  ],
  "killing the leader loses its unsynced entry, and the client's outcome is unknown": [
    ...["write n1", "kill n1", "restart n1"],
    untilNodeMatches("n1", ({ lastIndex }) => lastIndex === 3),
    untilRequestHasOutcome("write", 2, { outcome: "unknown" }),
  ],
  "a link that is cut one way carries entries and no acknowledgements": [
    ...[
      "link n2 n1 cut",
      "link n3 n1 cut",
      "write n1",
      untilWriteOnDisk("n2", 2),
      untilNodeHasRole("n1", "follower"),
    ],
    ...["link n2 n1 open", untilRequestHasOutcome("write", 2)],
  ],
  "a slow link delays one follower but not the client's response": [
    ...["link n1 n3 slow", "write n1", untilLastRequestEnded],
    ...[untilNodeMatches("n3", ({ lastIndex }) => lastIndex === 3), untilRunningMembersApplied],
  ],
  "a leader whose disk hangs steps down": [
    "disk n1 hung",
    "write n1",
    untilNodeHasRole("n1", "follower"),
  ],
  "a leader whose disk is full hands over leadership": [
    "disk n1 full",
    untilNodeHasRole("n1", "follower"),
    untilRunningMembersApplied,
  ],
  "a frozen leader is replaced": [
    ...[
      "pause n1",
      untilNodeMatches("n2", ({ term }) => term === 2),
      untilNodeHasRole("n1", "leader"),
    ],
    ...["resume n1", untilNodeHasRole("n1", "follower")],
  ],
  "a slow leader clock and a fast follower clock make the follower start a pre-vote": [
    ...["clock n1 0.25", "clock n2 4", untilNodeHasRole("n2", "pre_candidate")],
  ],
};

for (const [effect, script] of Object.entries(EFFECTS)) {
  Deno.test(effect, () => void endOf(runOf(script)));
}

Deno.test("a node that has installed a snapshot shows the value in it", () => {
  const { frames, stepEnds } = new Run(LESSONS.get("snapshot")!);
  const { entries, copy, snapshotIndex } = frames[stepEnds[1]!]!.nodes[2]!;
  assertEquals(entries, []);
  // Two entries precede x=1.
  assertEquals(copy, { label: `x=${snapshotIndex - 2}`, isCommitted: true });
});

Deno.test("a dropped message does not arrive, and the leader sends it again", () => {
  const { id } = endOf(runOf(["write n1"])).flights.find(({ to }) => to === "n3")!;
  endOf(
    runOf([
      "write n1",
      `drop ${id}`,
      untilLastRequestEnded,
      untilNodeMatches("n3", ({ lastIndex }) => lastIndex === 3),
      untilRunningMembersApplied,
    ]),
  );
});

Deno.test(
  "random sequences of playground actions violate no invariant and report no harm",
  heavy,
  () => {
    const actions = [
      ...["write A", "write A", "read A", "stale-read A", "kill A", "restart A", "restart A"],
      ...["pause A", "resume A", "resume A", "timeout A", "clock A 4", "clock A 0.25", "clock A 1"],
      ...["disk A hung", "disk A full", "disk A ok", "disk A ok", "isolate A", "link A B cut"],
      ...["link A B slow", "heal", "heal", "remove A B"],
    ];
    for (let seed = 1; seed <= 25; seed++) {
      const random = pcg32(seed);
      const below = (count: number) => Math.floor(random() * count);
      const script = Array.from({ length: 40 }, () => [
        actions[below(actions.length)]!.replaceAll(/[AB]/g, () => `n${1 + below(4)}`),
        () => below(12) === 0,
      ]);
      const { violation, harm } = runOf(["add n1", ...script.flat()]).frames.at(-1)!;
      assertEquals([seed, violation, harm], [seed, null, null]);
    }
  },
);

function liveRun(stop: string, ...nodes: readonly object[]): Run {
  const usual = {
    role: "follower",
    term: 7,
    lastIndex: 9_000,
    commitIndex: 9_000,
    voter: true,
    up: true,
  };
  return new Run(
    nodeStopScenario(JSON.stringify({ nodes: nodes.map((each) => ({ ...usual, ...each })) }), stop),
  );
}

Deno.test("a what-if simulation starts with the live leader and term, and a lagging node does not win the election", () => {
  const run = liveRun("c", { id: "a", lastIndex: 10 }, { id: "b" }, { id: "c", role: "leader" });
  assertEquals(headlineOf(run.frames[0]!), "c leads term 7. The cluster can lose 1 more node.");
  assertEquals(leaderOf(endOf(run))?.id, "b");
  assertEquals(endOf(run).requests.at(-1)?.outcome, "ok");
});

Deno.test("in a what-if simulation, learners and stopped nodes do not count toward a majority", () => {
  const others = [{ id: "b" }, { id: "c", up: false, term: null }, { id: "d", voter: false }];
  const end = liveRun("a", { id: "a", role: "leader" }, ...others).frames.at(-1)!;
  assertMatch(headlineOf(end), /no node reaches a majority/);
  assertEquals([end.requests.at(-1)?.outcome, end.violation], ["waiting", null]);
});

Deno.test("a what-if simulation handles a cluster with no leader, or with a single node", () => {
  const run = liveRun("a", { id: "a" }, { id: "b" }, { id: "c" });
  assertEquals(leaderOf(run.frames[0]!), undefined);
  assertEquals(endOf(run).requests.at(-1)?.outcome, "ok");
  assertEquals(leaderOf(endOf(liveRun("a", { id: "a", role: "leader" }))), undefined);
});
