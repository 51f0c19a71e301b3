// Reports a change of many keys, and the command lines that undo it.

import type { Invocation } from "../command.ts";
import { countWithNoun } from "../parse/units.ts";
import type { ChangeEstimate } from "./footprints.ts";
import {
  type RollbackArguments,
  rollbackLine,
  rollbackLineWithEnvEndpoints,
} from "./rollback_line.ts";
import type { UndoCheck, UndoResultFields } from "./undo_check.ts";

/** A bulk change that has been applied, with what is needed to report it. */
interface AppliedChange {
  readonly check: UndoCheck;
  /** How well a rollback could restore the old values, as measured before the change. */
  readonly measured: Pick<ChangeEstimate, "unrestorable" | "isUndoAtomic">;
  /** The rollbacks that together undo it, in the order of their revisions; at least one. */
  readonly rollbacks: readonly RollbackArguments[];
  /**
   * Whether to print the rollback commands. `del` prints none if they may restore nothing or the
   * token may not read the keys, and `sync` none if they could revert changes that another client
   * made in its place.
   */
  readonly showsUndo: boolean;
  readonly json: object;
  readonly text: string;
}

/**
 * Prints the result of a change and, if `showsUndo` is set and the history may still allow it, the
 * command that undoes it. Returns whether the history allows that undo.
 */
export async function reportChangeAndOfferUndo(
  invocation: Invocation,
  { check, measured, rollbacks, showsUndo, json, text }: AppliedChange,
): Promise<UndoResultFields> {
  const { flags, output } = invocation;
  const outcome = await check.conclude({ to: rollbacks[0]!.to, until: rollbacks.at(-1)!.until });
  if (outcome.undoable === false) {
    await output.result({ json: { ...json, ...outcome }, text });
    return outcome;
  }
  const isAtomic = measured.isUndoAtomic && rollbacks.length === 1;
  const undo = rollbacks.map((rollback) => rollbackLine(rollback, flags)).join(" && ");
  const fields = showsUndo
    ? { undo, undoAtomic: isAtomic, undoMsMax: check.historyMsMax }
    : { undoable: null };
  await output.result({ json: { ...json, ...outcome, ...fields }, text });
  for (const rollback of showsUndo ? rollbacks : []) {
    await check.offer(outcome, {
      line: rollbackLineWithEnvEndpoints(rollback, invocation),
      isAtomic,
    });
  }
  if (measured.unrestorable > 0) {
    await output.note(
      `a rollback may skip ${
        countWithNoun(measured.unrestorable, "key")
      } that had a TTL or a lease, or ` +
        "that only etcd's API or Deno KV can write",
    );
  }
  return outcome;
}

/** The warning before a plan that takes several transactions. */
export const NOT_ATOMIC_WARNING: string =
  "this is too much for one transaction, so it is not atomic: clients may see it partly applied";
