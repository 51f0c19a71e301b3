// Plans a rollback, shows it, and carries it out.

import {
  type Client,
  type PastEntry,
  type RollbackChange,
  type RollbackPlan,
  type RollbackResult,
  SKIP_REASONS,
  type SkippedKey,
} from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { openCommandClient } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { CommandFailure, UsageError } from "../../failures.ts";
import { resolvePrefixArgument } from "../../parse/keys.ts";
import { describeTime, parseRevisionOrTimeFlag, revisionAt } from "../../parse/revision_or_time.ts";
import { countWithNoun } from "../../parse/units.ts";
import { confirm } from "../../terminal/confirm.ts";
import { printableKey } from "../../terminal/printable.ts";
import { withProgress } from "../../terminal/progress.ts";
import { countRollbackTransactions, measureRollback } from "../../bulk/footprints.ts";
import { UndoCheck } from "../../bulk/undo_check.ts";
import { runInterruptible } from "../../bulk/interruptible.ts";
import { NOT_ATOMIC_WARNING, reportChangeAndOfferUndo } from "../../bulk/report.ts";
import { rollbackLineWithEnvEndpoints } from "../../bulk/rollback_line.ts";

/** The state to go back to. */
interface RollbackTarget {
  readonly revision: number;
  readonly timeMs?: number | undefined;
  /** The corrupt backups that were skipped, if any. */
  readonly damaged?: readonly string[] | undefined;
  /** The stores whose backups were passed over, if any. */
  readonly otherStores?: readonly string[] | undefined;
  /**
   * The backup file with the target state, whose keys are in `entries`. Both are absent if the
   * state comes from the store's history.
   */
  readonly from?: string;
  /** The history to read, if `from` is a target. */
  readonly store?: string;
  readonly entries?: Iterable<PastEntry>;
}

/** A rollback that is ready to be carried out. */
interface PlannedRollback {
  readonly prefix: string;
  readonly target: RollbackTarget;
  readonly plan: RollbackPlan;
}

/** Runs `raftkv rollback`. */
export async function rollback(
  invocation: Invocation<
    "all" | "dry-run" | "include-leased" | "yes",
    "from" | "store" | "to" | "until"
  >,
  argument = "",
): Promise<ExitCode> {
  const { flags, output, context } = invocation;
  checkRollbackArguments(invocation, argument);
  await using client = openCommandClient(invocation, { isLong: true, isBulk: true });
  const planned = await resolveTargetAndPlan(invocation, client, argument);
  const { prefix, target, plan } = planned;
  const { damaged, otherStores } = target;
  const source = { to: target.revision, until: plan.until, damaged, otherStores };
  const leased = plan.skipped.filter(({ reason }) => reason === "leased").length;
  if (leased > 0) {
    await output.note(
      `skipping ${
        countWithNoun(leased, "key")
      } with a lease; if none is a lock, add --include-leased`,
    );
  }
  if (countRollbackTransactions(plan.changes) > 1) await output.note(NOT_ATOMIC_WARNING);
  const measured = await measureRollback(client, plan.changes);
  const { footprint } = measured;
  const check = await UndoCheck.begin(invocation, client);
  const warning = plan.changes.length === 0 ? null : await check.predictHistoryLoss(footprint);
  if (flags.has("dry-run") || plan.changes.length === 0) {
    if (warning !== null) await output.note(warning);
    const changes = plan.changes.map(({ key, kind }) => ({ key, kind }));
    await output.result({
      json: { ...source, restored: 0, changes, skipped: plan.skipped },
      text: describePlan(planned, Infinity),
    });
    throwIfLeasesForbidden(plan.skipped);
    return EXIT.ok;
  }
  const explanation = describePlan(planned, CHANGES_SHOWN_BEFORE_PROMPT) +
    (warning === null ? "" : `\nwarning: ${warning}`);
  const isAsked = !flags.has("yes") && context.isInteractive;
  if (!isAsked && !output.isJson) await context.stderr.write(`${explanation}\n`);
  await confirm(invocation, { explanation });
  const oldest = target.from === undefined ? target.revision : plan.until;
  const mayResume = check.expectsToKeep(oldest, footprint);
  const { restored, skipped, revision } = await applyWithResumeAdvice(invocation, client, {
    ...planned,
    mayResume,
  });
  const { undoable } = await reportChangeAndOfferUndo(invocation, {
    check,
    measured,
    rollbacks: [{ prefix, to: plan.revision, until: revision }],
    showsUndo: true,
    json: { ...source, restored, skipped, revision },
    text: [
      ...skipped.map(describeSkipped),
      `rolled back ${countWithNoun(restored, "key")} and skipped ${skipped.length}, ` +
      `at revision ${revision}`,
    ].join("\n"),
  });
  const kept = undoable === false ? 0 : countRestoredLeasedKeys(plan, skipped);
  // With --include-leased the undo could free a lock that was taken during this rollback.
  if (kept > 0) {
    await output.note(
      `a rollback like that skips the ${countWithNoun(kept, "restored key")} with a lease`,
    );
  }
  throwIfLeasesForbidden(skipped);
  return EXIT.ok;
}

/**
 * Throws if keys were skipped because the token may not use their leases. Another token could
 * restore them.
 */
function throwIfLeasesForbidden(skipped: readonly SkippedKey[]): void {
  const { length } = skipped.filter(({ reason }) => reason === "lease_forbidden");
  if (length === 0) return;
  throw new CommandFailure(
    `Cannot restore ${countWithNoun(length, "key")} with a lease: ` +
      "Use a token that may read and write all keys of the lease",
    { code: "permission_denied" },
  );
}

function countRestoredLeasedKeys(
  { changes }: RollbackPlan,
  skipped: readonly SkippedKey[],
): number {
  const unwritten = new Set(skipped.map(({ key }) => key));
  return changes.filter(({ key, past }) => past?.lease && !unwritten.has(key)).length;
}

function checkRollbackArguments(
  { flags }: Invocation<"all" | "dry-run" | "yes", "from" | "store" | "to">,
  argument: string,
): void {
  // An empty prefix, as from an unset shell variable, must not mean the whole store.
  if (flags.has("all") !== (argument === "")) {
    throw new UsageError("Name the keys to roll back: Either a PREFIX or --all");
  }
  if (flags.get("to") === undefined && flags.get("from") === undefined) {
    throw new UsageError("Missing --to: The revision or time to go back to, such as 1200 or 10m");
  }
  if (flags.get("store") !== undefined && flags.get("from") === undefined) {
    throw new UsageError("Cannot use --store without --from TARGET");
  }
  if (flags.get("from") === "-" && !flags.has("yes") && !flags.has("dry-run")) {
    throw new UsageError("Cannot ask for confirmation with --from -: Add --yes or --dry-run");
  }
}

async function resolveTargetAndPlan(
  invocation: Invocation<"include-leased", "from" | "store" | "to" | "until">,
  client: Client,
  argument: string,
): Promise<PlannedRollback> {
  const { flags, context } = invocation;
  const when = parseRevisionOrTimeFlag(flags, "to");
  const last = parseRevisionOrTimeFlag(flags, "until");
  const path = flags.get("from");
  const prefix = await resolvePrefixArgument(client, argument, { isWrite: true });
  const target: RollbackTarget = path !== undefined
    ? await (await import("./backup_source.ts"))
      .loadPrefixFromBackup({ invocation, client }, { path, prefix, when })
    : "revision" in when!
    ? when
    : await client.revisionAt(when!);
  const until = last === undefined ? undefined : await revisionAt(client, last);
  if (until !== undefined && until < target.revision && path === undefined) {
    throw new UsageError(
      `Cannot use --until: Revision ${until} is before --to, ${target.revision}`,
    );
  }
  const to = target.entries ?? target.revision;
  const includeLeased = flags.has("include-leased");
  const plan = await withProgress(
    context.stderr,
    { unit: "keys compared" },
    (onProgress) => client.planRollback({ prefix, to, until, includeLeased, onProgress }),
  );
  return { prefix, target, plan };
}

async function applyWithResumeAdvice(
  invocation: Invocation<"include-leased">,
  client: Client,
  { prefix, target: { revision: to, from, store }, plan, mayResume }: PlannedRollback & {
    readonly mayResume: boolean;
  },
): Promise<RollbackResult> {
  const includeLeased = invocation.flags.has("include-leased");
  const resume = rollbackLineWithEnvEndpoints(
    { prefix, to, until: plan.until, from, store, includeLeased },
    invocation,
  );
  // The plan has the values, but a second run would read them from a history that this one compacts.
  await invocation.output.note(
    mayResume
      ? `to resume after an interruption: ${resume}`
      : "do not interrupt this: the history may lose the revisions that it needs to resume",
  );
  return await runInterruptible(invocation, {
    name: "rollback",
    total: plan.changes.length,
    advice: `${mayResume ? "resume" : "try to resume"} with ${resume}`,
    work: (options) => client.applyRollback(plan, options),
  });
}

/** The number of changes that are listed before the confirmation prompt. */
const CHANGES_SHOWN_BEFORE_PROMPT = 20;

function describePlan({ prefix, target, plan }: PlannedRollback, shown: number): string {
  const { changes, skipped } = plan;
  const count = (kind: RollbackChange["kind"]) => changes.filter((one) => one.kind === kind).length;
  const keys = prefix === "" ? "all keys" : printableKey(prefix);
  const time = target.timeMs === undefined ? "" : ` (as of ${describeTime(target.timeMs)})`;
  const place = target.from === undefined ? "" : ` of ${target.from}`;
  const listed = <T>(items: readonly T[], describe: (item: T) => string) => [
    ...items.slice(0, shown).map(describe),
    ...items.length > shown ? [`… and ${items.length - shown} more; --dry-run lists all`] : [],
  ];
  return [
    ...listed(changes, ({ key, kind }) => `${kind} ${printableKey(key)}`),
    ...listed(skipped, describeSkipped),
    `${keys} back to revision ${target.revision}${place}${time}: ${count("create")} to create, ` +
    `${count("update")} to update, ${count("delete")} to delete, ${skipped.length} to skip`,
  ].join("\n");
}

function describeSkipped({ key, reason }: SkippedKey): string {
  return `skip ${printableKey(key)}: ${SKIP_REASONS[reason]}`;
}
