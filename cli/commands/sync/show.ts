// Shows the plan of a sync, to a person or to a program.

import { type Client, type RawValue, type RollbackChange, SKIP_REASONS } from "@raftkv/client";
import type { Invocation } from "../../command.ts";
import type { Sink } from "../../context.ts";
import { endsInSeparator } from "../../parse/deletion_flags.ts";
import { countWithNoun } from "../../parse/units.ts";
import { formatNameList } from "../../terminal/names.ts";
import { changedLinesOf } from "../../terminal/changed_lines.ts";
import { differenceLines } from "../../terminal/difference.ts";
import { printableKey } from "../../terminal/printable.ts";
import type { SkippedKeyAndReason, SyncPlan } from "./plan.ts";

const DIFF_SIGNS_BY_KIND = { create: ["+"], update: ["-", "+"], delete: ["-"] } as const;
const SYNC_SKIP_REASONS = { ...SKIP_REASONS, left_out: "its file is hidden or excluded" };

/** A change, with its values if they are to be shown. */
interface ShownChange extends Pick<RollbackChange, "key" | "kind"> {
  readonly before: RawValue | undefined;
  readonly after: RawValue | undefined;
}

/**
 * Prints the plan as text. With `--json` it prints nothing, and returns the plan's fields for the
 * result.
 */
export async function showPlan(
  { output, context, flags }: Invocation<"show-values">,
  { client, plan }: { readonly client: Client; readonly plan: SyncPlan },
): Promise<object> {
  const { source: { prefix }, changes, skipped, isAtomic, revision } = plan;
  const old = flags.has("show-values") ? await readOldValues(client, plan) : null;
  const shown = changes.map(({ key, kind, past }): ShownChange => (
    { key, kind, before: old?.get(key), after: old === null ? undefined : past?.raw }
  ));
  if (output.isJson) {
    const listed = shown.map(({ key, kind, before, after }) => (
      {
        key,
        kind,
        before: before && wrapRawValueForJson(before),
        after: after && wrapRawValueForJson(after),
      }
    ));
    return { changes: listed, ...skippedAndExtraKeysJsonOf(plan), atomic: isAtomic, revision };
  }
  const count = (kind: RollbackChange["kind"]) => changes.filter((one) => one.kind === kind).length;
  await output.write([
    ...shown.flatMap((change) => formatChangeLines(change, context.stdout)),
    ...skipped.map(describeSkipped),
    `${prefix === "" ? "all keys" : printableKey(prefix)}: ${count("create")} to create, ` +
    `${count("update")} to update, ${count("delete")} to delete, ${skipped.length} to skip`,
  ].join("\n"));
  return {};
}

/** Returns the line of a key that the sync leaves alone. */
export function describeSkipped({ key, reason }: SkippedKeyAndReason): string {
  return `skip ${printableKey(key)}: ${SYNC_SKIP_REASONS[reason]}`;
}

function formatChangeLines(
  { key, kind, before, after }: ShownChange,
  sink: Sink,
): readonly string[] {
  const signs = DIFF_SIGNS_BY_KIND[kind].map((sign) => `${sign} ${printableKey(key)}`);
  if (before === undefined && after === undefined) return signs;
  const changed = before && after ? changedLinesOf(before, after) : null;
  if (changed !== null) return [...signs, ...changed];
  return differenceLines([before && { key, raw: before }, after && { key, raw: after }], sink);
}

/**
 * Wraps a value like an entry from the client, so that `stringifyWithExactValues` prints it with
 * all its digits.
 */
function wrapRawValueForJson(raw: RawValue): object {
  return Object.defineProperty({ value: null, encoding: raw.encoding }, "raw", { value: raw });
}

/** Reads the values that a plan replaces or deletes. */
async function readOldValues(client: Client, plan: SyncPlan): Promise<Map<string, RawValue>> {
  const { source: { prefix }, revision, changes } = plan;
  const keys = new Set(changes.filter(({ kind }) => kind !== "create").map(({ key }) => key));
  const values = new Map<string, RawValue>();
  if (keys.size === 0) return values;
  for await (const { key, raw } of client.list({ prefix, revision, pageSize: 1_000 })) {
    if (keys.has(key)) values.set(key, raw);
  }
  return values;
}

/** Returns the warnings about the keys that the source lacks, and that stay without `--delete`. */
export function extraKeyWarnings(
  { output }: Invocation,
  { source, extra, extraSkipped }: SyncPlan,
): string[] {
  // Without a separator, --delete is refused, and the other keys may be anybody's.
  if (!endsInSeparator(source.prefix)) return [];
  return Object.entries({ delete: extra, skip: extraSkipped }).flatMap(([effect, keys]) => {
    const warning = `the source lacks ${
      countWithNoun(keys.length, "key")
    }, which --delete would ${effect}`;
    // JSON has a field with all of the names.
    return keys.length === 0 ? [] : output.isJson ? warning : `${warning}: ${formatNameList(keys)}`;
  });
}

/** Returns the fields of the JSON result that list the skipped and the extra keys. */
export function skippedAndExtraKeysJsonOf({ skipped, extra, extraSkipped }: SyncPlan): object {
  return { skipped, extra: extra.length, extraKeys: [...extra, ...extraSkipped] };
}
