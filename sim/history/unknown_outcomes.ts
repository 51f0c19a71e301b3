// Looks up in the log what became of the commands whose clients never learned the outcome.
// `check_history.ts` does this before it searches for a linearization. The search is much shorter
// if it need not guess whether and when each such command took effect.

import type { JournalEntry } from "./journal.ts";
import { appliedOf, commandOf, isRepeated, type KvOperation } from "./kv_operation.ts";
import { endOrderOf } from "./operation.ts";

/**
 * Returns the history with the unknown outcomes of commands resolved.
 *
 * A command that took effect gets the result in the log as its response. It ends just before the
 * earliest response to any later entry, since it must have taken effect by then. A command that had
 * no effect is removed from the history.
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
  const ends = latestPossibleEndsByIndex(history, journal);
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

/**
 * Returns, for each log index, an `order` just before the earliest response to any later entry. It
 * is Infinity if no later entry got a response.
 */
function latestPossibleEndsByIndex(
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
