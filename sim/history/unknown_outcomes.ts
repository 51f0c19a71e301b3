// Outcomes that clients never learned, taken from the log: the search for an order is short if it
// need not guess.

import type { JournalEntry } from "./journal.ts";
import { appliedOf, commandOf, isRepeated, type KvOperation } from "./kv_operation.ts";
import { endOrderOf } from "./operation.ts";

/**
 * Returns the history with the ends that its clients never learned. A command in the log without an
 * answer took effect, with the log's answer, before the end of every later entry's operation. A
 * command that is not in the log had none.
 */
export function resolveUnknownOutcomes(
  history: readonly KvOperation[],
  journal: readonly JournalEntry[],
): KvOperation[] {
  const effects = new Map<number, JournalEntry>();
  for (const entry of journal) {
    const isEffect = entry.operation !== null && entry.result.kind !== "refused" &&
      !isRepeated(entry.result);
    if (isEffect) effects.set(entry.operation!, entry);
  }
  const ends = endsBehind(history, journal);
  return history.flatMap((operation): KvOperation[] => {
    const isOpen = operation.outcome.kind === "unknown" && commandOf(operation) !== null;
    if (!isOpen) return [operation];
    const effect = effects.get(operation.id);
    if (effect === undefined) return [];
    const { index, result } = effect;
    const answer = { kind: "applied", index, result } as const;
    const order = ends.get(index) ?? Infinity;
    const ended = order === Infinity ? null : { order, timeMs: 0 };
    return [{ ...operation, ended, outcome: { kind: "answered", answer } }];
  });
}

/** Time right before the first end of a later operation, for each index of the log. */
function endsBehind(
  history: readonly KvOperation[],
  journal: readonly JournalEntry[],
): ReadonlyMap<number, number> {
  const answered = new Map(
    history.flatMap((operation) => {
      const applied = appliedOf(operation);
      return applied === null ? [] : [[applied.index, endOrderOf(operation)] as const];
    }),
  );
  const ends = new Map<number, number>();
  let earliest = Infinity;
  for (const { index } of journal.toReversed()) {
    ends.set(index, earliest - 1 / 2);
    earliest = Math.min(earliest, answered.get(index) ?? Infinity);
  }
  return ends;
}
