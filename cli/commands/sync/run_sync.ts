// Plans a sync, shows it, and carries it out.

import { reportChangeAndOfferUndo } from "../../bulk/report.ts";
import { UndoCheck } from "../../bulk/undo_check.ts";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure } from "../../failures.ts";
import { checkDeletionLimit, parseDeleteFlag } from "../../parse/deletion_flags.ts";
import { countWithNoun, parseCountFlag } from "../../parse/units.ts";
import { canPrompt, confirm } from "../../terminal/confirm.ts";
import { precheckAndOrderWrites } from "./prediction.ts";
import { planSync, type SourceAndDeleteFlag, splitPutsAndDeletions } from "./plan.ts";
import { describeSkipped, extraKeyWarnings, showPlan, skippedAndExtraKeysJsonOf } from "./show.ts";
import { readSource } from "./source.ts";
import { undoRevertsOthersWarning } from "./undo.ts";
import { SyncWriter } from "./write.ts";

type SyncInvocation = Invocation<
  "allow-non-atomic" | "check" | "delete" | "dry-run" | "show-values" | "yes",
  "exclude" | "format" | "max-delete"
>;

/** Runs `raftkv sync`. */
export async function sync(invocation: SyncInvocation): Promise<ExitCode> {
  const { flags, output, context: { stderr } } = invocation;
  const deletionsMax = parseCountFlag(flags, "max-delete") ?? Infinity;
  const goal = await readSourceAndDeleteFlag(invocation);
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const plan = await planSync(goal, { client, stderr });
  const shown = await showPlan(invocation, { client, plan });
  const prediction = plan.changes.length === 0 ? null : await precheckAndOrderWrites(plan, {
    client,
    check: await UndoCheck.begin(invocation, client),
    allowsNonAtomic: flags.has("allow-non-atomic"),
  });
  const isDry = flags.has("dry-run") || flags.has("check");
  const warnings = [
    ...goal.source.warnings,
    ...extraKeyWarnings(invocation, plan),
    isDry ? prediction?.refusal?.reason : null,
    ...prediction?.warnings ?? [],
  ].filter((warning) => typeof warning === "string");
  for (const warning of warnings) await output.note(warning);
  const { deletions } = splitPutsAndDeletions(plan);
  // A dry run fails too, so that a change which exceeds `--max-delete` is caught in review, before
  // it is merged.
  checkDeletionLimit(deletions.map(({ key }) => key), { deletionsMax, unit: "key" });
  if (isDry || prediction === null) {
    if (output.isJson) await output.result({ json: { ...shown, warnings, written: 0 }, text: "" });
    return flags.has("check") && plan.hasDifference ? EXIT.failed : EXIT.ok;
  }
  const { refusal, phases, measured } = prediction;
  if (refusal !== null) throw new CommandFailure(`Nothing was changed: ${refusal.reason}`, refusal);
  // A script continues, unless it would delete without --yes.
  if (canPrompt(invocation) || deletions.length > 0) {
    await confirm(invocation, {
      explanation: `This changes ${countWithNoun(plan.changes.length, "key")}.`,
    });
  }

  // Read the state of the history again, because the person may have taken long to confirm.
  const check = await UndoCheck.begin(invocation, client);
  const writer = new SyncWriter(invocation, { client, plan });
  const synced = await writer.write(phases);
  const { written, to, until, hasOtherWriter, last } = synced;
  for (
    const late of [
      ...extraKeyWarnings(invocation, last),
      await undoRevertsOthersWarning(client, { plan, synced }),
    ]
  ) {
    if (late === null || warnings.includes(late)) continue;
    warnings.push(late);
    await output.note(late);
  }
  await reportChangeAndOfferUndo(invocation, {
    check,
    measured,
    rollbacks: [{ prefix: goal.source.prefix, to, until }],
    showsUndo: !hasOtherWriter,
    json: { ...shown, ...skippedAndExtraKeysJsonOf(last), warnings, written, revision: until },
    text: [
      ...last.skipped.slice(plan.skipped.length).map(describeSkipped),
      `changed ${countWithNoun(written, "key")} ${
        plan.isAtomic ? "at" : "up to"
      } revision ${until}`,
    ].join("\n"),
  });
  return EXIT.ok;
}

async function readSourceAndDeleteFlag(invocation: SyncInvocation): Promise<SourceAndDeleteFlag> {
  const { flags, positionals: [path = "", prefix = ""] } = invocation;
  const mayDelete = parseDeleteFlag(flags, prefix);
  const source = await readSource(invocation, { path, prefix });
  if (mayDelete && source.entries.length === 0) {
    const message = `Cannot use --delete: "${path}" has no keys; raftkv del --prefix deletes all`;
    throw new CommandFailure(message, { code: "empty_source" });
  }
  return { source, mayDelete };
}
