// Plans a sync, shows it, and carries it out.

import { type Client, type RawValue, type RollbackChange, SKIP_REASONS } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import { connectFor } from "../../connect/connection.ts";
import { EXIT, type ExitCode } from "../../exit_code.ts";
import { clauseOf, CommandFailure, UsageError } from "../../failures.ts";
import { counted } from "../../parse/units.ts";
import { stopSignal } from "../../stop_signal.ts";
import { confirm } from "../../terminal/confirm.ts";
import { differenceLines } from "../../terminal/difference.ts";
import { printableKey } from "../../terminal/printable.ts";
import { withProgress } from "../../terminal/progress.ts";
import { lineToPaste, rollbackLine } from "../../bulk/rollback_line.ts";
import { measureRollback } from "../../bulk/footprints.ts";
import { UndoCheck } from "../../bulk/undo_check.ts";
import { commitAtOnce, oldValuesOf, planSync, type SyncPlan } from "./plan.ts";
import { readSource } from "./source.ts";

/** Runs the command. */
export async function sync(
  invocation: Invocation<"check" | "delete" | "dry-run" | "show-values" | "yes", "format">,
): Promise<ExitCode> {
  const { flags, output, context, positionals: [path = "", prefix = ""] } = invocation;
  const mayDelete = flags.has("delete");
  // An unset variable of the shell must not mean the whole store, nor shop also shop-old/.
  const isFolder = /[/:.]$/.test(prefix);
  if (mayDelete && !isFolder) {
    throw new UsageError("Cannot use --delete: PREFIX must end in /, : or a full stop");
  }
  const { entries, notes } = await readSource(invocation, { path, prefix });
  if (mayDelete && entries.length === 0) {
    const message = `Cannot use --delete: "${path}" has no keys; raftkv del --prefix deletes all`;
    throw new CommandFailure(message, { code: "empty_source" });
  }
  await using client = connectFor(invocation, { isLong: true, isBulk: true });
  const plan = await withProgress(
    context.stderr,
    { unit: "keys compared" },
    (onProgress) => planSync(client, { prefix, entries, mayDelete, onProgress }),
  );
  const json = await show(
    invocation,
    plan,
    flags.has("show-values") ? await oldValuesOf(client, plan) : null,
  );
  const isDry = flags.has("dry-run") || flags.has("check");
  const warnings = [
    ...notes,
    ...isFolder
      ? []
      : ["PREFIX does not end in /, : or a full stop, so these keys have no folder of their own"],
    ...isFolder && plan.extra > 0
      ? [`the source lacks ${counted(plan.extra, "key")}, which --delete would delete`]
      : [],
    ...plan.changes.length === 0 ? [] : await forecast(invocation, { client, plan, isDry }),
  ];
  for (const warning of warnings) await output.note(warning);
  if (isDry || plan.changes.length === 0) {
    if (output.isJson) await output.result({ json: { ...json, warnings, written: 0 }, text: "" });
    return flags.has("check") && plan.hasDifference ? EXIT.failed : EXIT.ok;
  }
  await agree(invocation, plan);
  await apply(invocation, { client, plan, json: { ...json, warnings } });
  return EXIT.ok;
}

/**
 * Prints the plan for a person, and returns it for a program.
 *
 * @param old The present values; null if no values are to be shown.
 */
async function show(
  { output, context }: Invocation,
  { prefix, changes, skipped, extra, isAtomic, revision }: SyncPlan,
  old: ReadonlyMap<string, RawValue> | null,
): Promise<object> {
  const sides = changes.map(({ key, kind, past }) => {
    const [before, after] = [old?.get(key), old === null ? undefined : past?.raw];
    return {
      key,
      kind,
      before: before && { key, raw: before },
      after: after && { key, raw: after },
    };
  });
  if (output.isJson) {
    const listed = sides.map(({ key, kind, before, after }) => (
      { key, kind, before: before && jsonOf(before.raw), after: after && jsonOf(after.raw) }
    ));
    return { changes: listed, skipped, extra, atomic: isAtomic, revision };
  }
  const count = (kind: RollbackChange["kind"]) => changes.filter((one) => one.kind === kind).length;
  await output.write([
    ...sides.flatMap(({ key, kind, before, after }) =>
      old === null
        ? SIGNS[kind].map((sign) => `${sign} ${printableKey(key)}`)
        : differenceLines([before, after], context.stdout)
    ),
    ...skipped.map(({ key, reason }) => `skip ${printableKey(key)}: ${SKIP_REASONS[reason]}`),
    `${prefix === "" ? "all keys" : printableKey(prefix)}: ${count("create")} to create, ` +
    `${count("update")} to update, ${count("delete")} to delete, ${skipped.length} to skip`,
  ].join("\n"));
  return {};
}

/** Returns a value in the form of an entry that was read, which is printed with all its digits. */
function jsonOf(raw: RawValue): object {
  return Object.defineProperty({ value: null, encoding: raw.encoding }, "raw", { value: raw });
}

const SIGNS = { create: ["+"], update: ["-", "+"], delete: ["-"] } as const;

/**
 * Returns the warnings about a plan.
 *
 * @throws {CommandFailure} if a real run would stop halfway for its token
 */
async function forecast(
  invocation: Invocation,
  { client, plan, isDry }: { client: Client; plan: SyncPlan; isDry: boolean },
): Promise<string[]> {
  const check = await UndoCheck.begin(invocation, client);
  const forbidden = check.forbiddenAmong(plan.changes.map(({ key }) => key));
  const refusal = forbidden === null ? null : `the token may not write ${printableKey(forbidden)}`;
  if (refusal !== null && !isDry) {
    throw new CommandFailure(`Nothing was changed: ${refusal}`, { code: "permission_denied" });
  }
  const { footprint } = await measureRollback(client, plan);
  if (footprint !== null && plan.isAtomic) footprint.revisions = 1;
  return [
    refusal,
    plan.isAtomic
      ? null
      : "this is too much for one transaction, so it is not atomic: programs see it arrive in parts",
    check.quotaWarning(footprint),
    await check.forecast(footprint),
  ].filter((warning) => warning !== null);
}

/** Asks a person. A script continues, unless it would delete without `--yes`. */
async function agree(invocation: Invocation<"yes">, { changes }: SyncPlan): Promise<void> {
  const { flags, context, output } = invocation;
  const isPerson = context.isInteractive && !output.isJson;
  if (flags.has("yes") || !(isPerson || changes.some(({ kind }) => kind === "delete"))) return;
  const explanation = `This changes ${counted(changes.length, "key")}.`;
  await confirm(invocation, { explanation });
}

/** The revisions of the writes, and their number. */
interface Written {
  /** The last revision before them. */
  readonly to: number;
  readonly until: number;
  readonly written: number;
}

async function apply(
  invocation: Invocation,
  { client, plan, json }: { client: Client; plan: SyncPlan; json: object },
): Promise<void> {
  const { output, flags } = invocation;
  const check = await UndoCheck.begin(invocation, client);
  const { to, until, written } = plan.isAtomic
    ? await writeAtOnce(client, plan)
    : await writeInParts(invocation, { client, plan });
  const outcome = await check.conclude({ to, until });
  const reverse = { prefix: plan.prefix, to, until };
  const undo = outcome.undoable === false ? {} : { undo: rollbackLine(reverse, flags) };
  await output.result({
    json: { ...json, written, revision: until, ...outcome, ...undo },
    text: `changed ${counted(written, "key")} ${plan.isAtomic ? "at" : "up to"} revision ${until}`,
  });
  await check.offer(outcome, lineToPaste(reverse, invocation));
}

async function writeAtOnce(client: Client, plan: SyncPlan): Promise<Written> {
  const revision = await commitAtOnce(client, plan);
  if (revision !== null) return { to: revision - 1, until: revision, written: plan.changes.length };
  const message = "Nothing was changed: A key has changed since the plan; run the command again";
  throw new CommandFailure(message, { code: "precondition_failed" });
}

async function writeInParts(
  invocation: Invocation,
  { client, plan }: { client: Client; plan: SyncPlan },
): Promise<Written> {
  const { context, output } = invocation;
  const { prefix, changes } = plan;
  // The undo must not reach back to what others wrote while a person read the plan.
  const { revision: to } = await client.listKeys({ prefix, limit: 1 });
  const total = changes.length;
  using stop = stopSignal(context);
  let done = 0;
  const writing = withProgress(context.stderr, { total }, (show) => {
    const onProgress = (keys: number) => show(done = keys);
    return client.applyRollback({ ...plan, skipped: [] }, { signal: stop.signal, onProgress });
  });
  const { restored, skipped: [conflict], revision } = await output.track(writing).catch((error) => {
    const message = `The sync stopped after ${done} of ${counted(total, "key")}: ` +
      `${clauseOf(error)}; run it again, or roll back to revision ${to}`;
    throw new CommandFailure(message, { code: "incomplete", exitCode: EXIT.unknown });
  });
  if (conflict === undefined) return { to, until: revision, written: restored };
  const message = `The sync changed ${restored} of ${counted(total, "key")}: Others, such as ` +
    `${
      printableKey(conflict.key)
    }, have changed since the plan; run it again, or roll back to revision ${to}`;
  throw new CommandFailure(message, { code: "incomplete" });
}
