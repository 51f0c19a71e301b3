// The bugs of "Take a rule out". Each is a mutant of `tools/mutants/`, with a script that causes a
// visible failure with the bug, and none without it. Every action of a script is needed for that
// failure.

import type { RuleId } from "../rules.ts";
import type { Condition, Scenario, ScenarioClusterSetup, Script } from "../run/scenario.ts";
import {
  clusterWithLeaderAndOneWrite,
  newCluster,
  untilClusterIdle,
  untilLastRequestEnded,
  untilLeaderLogCommitted,
  untilNodeHasRole,
} from "./conditions.ts";
import { FIGURE_8 } from "./lessons.ts";

/** A bug that the user can inject, and the scenario that demonstrates it. */
interface Bug {
  /** The rule that the bug takes out, in a few words. */
  readonly title: string;
  readonly rule: RuleId;
  /**
   * The `bug` text of the mutant in `tools/mutants/`, by which the build finds the change to the
   * source.
   */
  readonly mutant: string;
  /** A description of the script for the user. It must be true both with and without the bug. */
  readonly story: string;
  readonly setup: ScenarioClusterSetup;
  readonly script: Script;
}

/** Waits until a leader of this term or a later one has committed its log. */
function untilLeaderCommittedInTermOrLater(term: number): Condition {
  return (frame) =>
    untilLeaderLogCommitted(frame) &&
    frame.nodes.some((each) => each.role === "leader" && each.term >= term);
}

/** The bugs, keyed by the name that `#bug=` takes in a URL. */
export const BUGS: ReadonlyMap<string, Bug> = new Map(Object.entries<Bug>({
  "double-vote": {
    title: "One vote in a term",
    rule: "E-1",
    mutant: "a vote goes to whoever asks",
    story: "n1 and n3 cannot reach each other. Both campaign at the same moment, and both ask n2.",
    setup: newCluster(3),
    script: ["partition n1,n2 n2,n3", "timeout n1", "timeout n3", untilLeaderLogCommitted],
  },
  "short-log": {
    title: "No vote for a shorter log",
    rule: "E-2",
    mutant: "among logs of one last term any is good enough",
    story: "n2 misses a write. Then the leader dies, and n2 asks for votes.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "link n1 n2 cut",
      "write n1",
      untilLastRequestEnded,
      "kill n1",
      untilLeaderCommittedInTermOrLater(2),
    ],
  },
  "long-log": {
    title: "The later term beats the longer log",
    rule: "E-2",
    mutant: "the longer log wins, whatever its last term",
    story:
      "n1 is cut off and collects writes that it cannot commit. The others commit x=5. Then n1 comes back with the longest log.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "isolate n1",
      "write n1",
      "write n1",
      "write n1",
      untilLeaderCommittedInTermOrLater(2),
      "write n3",
      untilLastRequestEnded,
      "partition n1,n2",
      untilLeaderCommittedInTermOrLater(3),
    ],
  },
  "minority-commit": {
    title: "Commit with a majority",
    rule: "C-1",
    mutant: "a leader counts all but its last entry as acknowledged by every follower",
    story: "n1 is cut off and takes two writes. The others elect a new leader.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: ["isolate n1", "write n1", "write n1", untilLeaderCommittedInTermOrLater(2)],
  },
  "early-ack": {
    title: "Sync before you acknowledge",
    rule: "D-3",
    mutant: "a follower acknowledges entries before its disk has them",
    story: "A write reaches only n2, whose disk hangs. n2 restarts, and the leader dies.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "link n1 n3 cut",
      "disk n2 hung",
      "write n1",
      untilClusterIdle,
      "kill n2",
      "kill n1",
      "restart n2",
      untilLeaderCommittedInTermOrLater(2),
    ],
  },
  "unsynced-leader": {
    title: "The leader syncs too",
    rule: "C-1",
    mutant: "a leader counts its own entries before its disk has them",
    story:
      "The leader's disk hangs, and a write reaches only n2. The leader restarts, and n2 is cut off.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "link n1 n3 cut",
      "disk n1 hung",
      "write n1",
      untilClusterIdle,
      "kill n1",
      "partition n1,n3",
      "restart n1",
      untilLeaderCommittedInTermOrLater(2),
    ],
  },
  "figure-8": {
    title: "Count only entries of your own term",
    rule: "C-2",
    mutant: "an entry of an earlier term is committed by counting",
    story:
      "Figure 8 of the Raft paper. n1 brings x=2 to a majority two terms late. Then n5 wins with another entry in its place.",
    setup: FIGURE_8.setup,
    script: FIGURE_8.steps.slice(0, 4).flatMap(({ script }) => script),
  },
  "unconfirmed-read": {
    title: "Confirm leadership before a read",
    rule: "Q-1",
    mutant: "a leader serves reads without asking anyone",
    story:
      "n1 is cut off and has not noticed yet. The others commit x=2. Then a client reads at n1.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "isolate n1",
      untilLeaderCommittedInTermOrLater(2),
      "write n2",
      untilLastRequestEnded,
      "read n1",
      untilClusterIdle,
    ],
  },
  "early-read": {
    title: "Commit before the first read",
    rule: "Q-2",
    mutant: "a new leader serves reads before it has committed in its own term",
    story:
      "n1 acknowledges x=2 and is cut off before the others learn that it is committed. A client reads at the new leader.",
    setup: clusterWithLeaderAndOneWrite(3),
    script: [
      "write n1",
      untilLastRequestEnded,
      "isolate n1",
      untilNodeHasRole("n2", "leader"),
      "read n2",
      untilLastRequestEnded,
    ],
  },
}));

/**
 * Returns the scenario that demonstrates a bug. Its script stops waiting once a visible failure
 * occurs.
 */
export function bugScenarioOf(name: string, { isFixed }: { readonly isFixed: boolean }): Scenario {
  const { title, rule, mutant, story, setup, script } = BUGS.get(name)!;
  const untilHarm = script.map((line): Script[number] =>
    typeof line === "string" ? line : (frame) => frame.harm !== null || line(frame)
  );
  return {
    title,
    intro: isFixed ? "The rule is back in." : `The rule is out: ${mutant}.`,
    setup,
    steps: [{ text: story, rule, script: untilHarm }],
    ...isFixed ? {} : { bug: name },
  };
}
