import { assertEquals } from "@std/assert";
import { type CommitWithTermHistory, compareHistories } from "../../../core/identity/history.ts";
import { type Pair, position } from "../../support/harness/raft_messages.ts";

type Start = readonly [index: number, term: number, timeMs?: number];

function point(last: Pair, ...starts: Start[]): CommitWithTermHistory {
  const terms = starts.map(([index, term, timeMs = 0]) => ({ ...position([index, term]), timeMs }));
  return { last: position(last), ...terms.length > 0 && { history: { sinceMs: 0, terms } } };
}

const LATER = point([30, 5], [10, 3], [20, 5]);

const ROWS = [
  ["the point itself", LATER, "same"],
  ["the first entry of a term", point([10, 3], [10, 3]), "same"],
  ["the last entry of a term", point([19, 3], [1, 1], [10, 3]), "same"],
  ["an entry after the end of its term", point([20, 3], [10, 3]), "other"],
  ["the same without a record", point([20, 3]), "other"],
  ["an entry before the start of its term", point([9, 3]), "other"],
  ["a term that the history has skipped", point([15, 4]), "other"],
  ["a term that began at another index", point([15, 3], [11, 3]), "other"],
  ["a term that began at another time", point([15, 3], [10, 3, 1]), "other"],
  ["a fitting position without a record", point([15, 3]), "unknown"],
  ["an entry before the record", point([9, 2], [1, 2]), "unknown"],
  ["a later point without a record", point([40, 6]), "unknown"],
  ["a later point of an earlier term", point([40, 4]), "other"],
  ["another term at the same index", point([30, 6]), "other"],
  ["an empty log", point([0, 0]), "unknown"],
] as const;

Deno.test("compareHistories is symmetric, and reports diverged logs only if their terms contradict each other", () => {
  for (const [name, other, relation] of ROWS) {
    assertEquals(compareHistories(other, LATER), relation, name);
    assertEquals(compareHistories(LATER, other), relation, name);
  }
});
