import { assertEquals } from "@std/assert";
import {
  type DecisionTableRow,
  lookUpDecision,
  SEGMENT_DECISION_TABLE,
  type SegmentFacts,
  SNAPSHOT_DECISION_TABLE,
  type SnapshotFacts,
} from "../../storage/recovery/recovery_rules.ts";

const FLAGS = [false, true];

const SEGMENT_FACTS: SegmentFacts[] = (["clean", "torn", "corrupt"] as const).flatMap((tail) =>
  FLAGS.flatMap((isSealed) =>
    (["none", "continues", "repeats", "disconnected"] as const).flatMap((next) =>
      (["known", "unknown"] as const).map((vote) => ({ tail, isSealed, next, vote }))
    )
  )
);

const SNAPSHOT_FACTS: SnapshotFacts[] = (["sound", "damaged", "unreadable", "unloadable"] as const)
  .flatMap(
    (content) =>
      (["within", "below", "outside"] as const).flatMap((place) =>
        FLAGS.map((logReached) => ({ content, place, logReached }))
      ),
  );

Deno.test("every possible segment state matches exactly one row of the recovery table", () => {
  for (const facts of SEGMENT_FACTS) lookUpDecision(SEGMENT_DECISION_TABLE, facts);
});

Deno.test("every possible snapshot state matches exactly one row of the recovery table", () => {
  for (const facts of SNAPSHOT_FACTS) lookUpDecision(SNAPSHOT_DECISION_TABLE, facts);
});

Deno.test("every row of the recovery tables matches at least one possible state", () => {
  const idle = <Facts extends object>(
    table: readonly DecisionTableRow<Facts, unknown>[],
    facts: Facts[],
  ) =>
    table.filter(({ when }) =>
      !facts.some((each) =>
        Object.entries({ ...each, ...when }).every(([k, v]) =>
          (each as Record<string, unknown>)[k] === v
        )
      )
    );
  assertEquals(idle(SEGMENT_DECISION_TABLE, SEGMENT_FACTS), []);
  assertEquals(idle(SNAPSHOT_DECISION_TABLE, SNAPSHOT_FACTS), []);
});

Deno.test("recovery truncates only an unsealed segment, at a torn tail or a batch that the next segment repeats", () => {
  for (const facts of SEGMENT_FACTS) {
    const { action } = lookUpDecision(SEGMENT_DECISION_TABLE, facts);
    const isCut = action === "truncate" || (action === "seal" && facts.tail !== "clean");
    // The next segment repeats the truncated batch.
    if (action === "drop_last_batch") {
      assertEquals([facts.next, facts.isSealed], ["repeats", false]);
    }
    if (!isCut) continue;
    assertEquals(facts.tail, "torn");
    assertEquals(facts.isSealed, false);
    assertEquals(facts.next === "disconnected", false);
  }
});

Deno.test("recovery rejects a last segment whose latest vote may be corrupt", () => {
  for (const facts of SEGMENT_FACTS) {
    if (facts.vote === "known" || facts.next !== "none") continue;
    assertEquals(
      lookUpDecision(SEGMENT_DECISION_TABLE, facts).action,
      "refuse",
      JSON.stringify(facts),
    );
  }
});

Deno.test("recovery rejects a directory only if the log's end, the vote or the order of its files is uncertain", () => {
  for (const facts of SEGMENT_FACTS) {
    const { tail, isSealed, next, vote } = facts;
    const isEndKnown = next === "continues" || (next === "repeats" && !isSealed) ||
      (next === "none" && !isSealed && vote === "known");
    const isTailExplained = tail === "clean" || (tail === "torn" && !isSealed);
    const opens = lookUpDecision(SEGMENT_DECISION_TABLE, facts).action !== "refuse";
    assertEquals(opens, isEndKnown && isTailExplained, JSON.stringify(facts));
  }
  const refused = SNAPSHOT_FACTS.filter((facts) =>
    lookUpDecision(SNAPSHOT_DECISION_TABLE, facts).action === "refuse"
  );
  for (const { place, logReached } of refused) assertEquals([place, logReached], ["outside", true]);
});

Deno.test("recovery discards the log only for an intact snapshot whose last entry the log never contained", () => {
  for (const facts of SNAPSHOT_FACTS) {
    if (lookUpDecision(SNAPSHOT_DECISION_TABLE, facts).action !== "replace") continue;
    assertEquals(facts, { content: "sound", place: "outside", logReached: false });
  }
});
