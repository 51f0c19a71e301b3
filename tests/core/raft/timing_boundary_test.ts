// The code in core/raft/timing/ may set timers, but cannot grant a vote, append or commit.

import { assert, assertEquals, assertGreater } from "@std/assert";
import type { LeaderStateForTiming, TimingState } from "../../../core/raft/timing/timing_state.ts";

const FOLDER = new URL("../../../core/raft/timing/", import.meta.url);

/** The names that those files may take from the rest of the core. None of them changes a node. */
const MAY_IMPORT = [
  "INDEX_ZERO",
  "isRecentlyActive",
  "isUpToDate",
  "isVoter",
  "LogIndex",
  "LogPosition",
  "NodeId",
  "quorumValue",
  "RaftTiming",
  "StepDownReason",
];

Deno.test("the timing code of Raft reaches a node only through TimingState", () => {
  const names = [...Deno.readDirSync(FOLDER)].map(({ name }) => name)
    .filter((name) => name !== "timing_state.ts");
  assertGreater(names.length, 5);
  for (const name of names) {
    const source = Deno.readTextFileSync(new URL(name, FOLDER));
    const imported = [...source.matchAll(/^import (?:type )?([^;]+) from "(?!\.\/)/gm)]
      .flatMap(([, list = ""]) => list.match(/\w+/g) ?? []);
    assertEquals(
      imported.filter((each) => each !== "type" && !MAY_IMPORT.includes(each)),
      [],
      name,
    );
    const code = source.replaceAll(/\/\*[^]*?\*\/|\/\/.*/g, "");
    assert(!/\b(?:as|any)\b/.test(code), `${name} could defeat its types with a cast`);
  }
});

/** Never called. `deno task check` fails if the type checker accepts one of these lines. */
export function forbiddenChanges(state: TimingState, leader: LeaderStateForTiming): void {
  // @ts-expect-error: the term is read-only
  state.term++;
  // @ts-expect-error: the vote is read-only
  state.votedFor = state.id;
  // @ts-expect-error: the commit index is read-only
  state.commitIndex++;
  // @ts-expect-error: the promise to a leader is read-only
  state.leaseUntilMs = 0;
  // @ts-expect-error: the role is read-only
  state.role = leader;
  // @ts-expect-error: the log cannot be changed
  void state.log.append;
  // @ts-expect-error: no message can be sent
  void state.outbox;
  // @ts-expect-error: a match index is read-only
  leader.progress.get(state.id)!.matchIndex++;
}
