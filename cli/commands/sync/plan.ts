// Plans a sync, as a rollback whose target state is the entries of the source.

import type { Client, RollbackChange, SkipReason } from "@raftkv/client";
import { Batch, type BatchLimits, type RollbackWrite } from "@raftkv/client/bulk";
import { LIMITS } from "@raftkv/core";
import type { Sink } from "../../context.ts";
import { OPERATION_OVERHEAD_BYTES, utf8ByteLength } from "../../sources/stored_form.ts";
import { withProgress } from "../../terminal/progress.ts";
import type { LoadedSource } from "./source.ts";

/** The source that a sync makes the prefix match, and whether it may delete keys to do so. */
export interface SourceAndDeleteFlag {
  readonly source: LoadedSource;
  readonly mayDelete: boolean;
}

/** A key that differs from the source, and that the sync leaves alone. */
export interface SkippedKeyAndReason {
  readonly key: string;
  readonly reason: SkipReason | "left_out";
}

/** The differences between a prefix and a source. */
export interface SyncPlan extends SourceAndDeleteFlag {
  /** The revision at which the prefix was read. */
  readonly revision: number;
  /** The writes, in order of their keys. */
  readonly changes: readonly RollbackChange[];
  readonly skipped: readonly SkippedKeyAndReason[];
  /** The keys that the source lacks, and that stay only because `--delete` is not given. */
  readonly extra: readonly string[];
  /**
   * Without `--delete`, the keys that the source lacks but that even `--delete` would skip, such as
   * locks and excluded keys. With `--delete` it is empty, and those keys are in `skipped`.
   */
  readonly extraSkipped: readonly string[];
  /** Whether the writes fit into one transaction. */
  readonly isAtomic: boolean;
  /** Whether a key of the source differs, or a key is to be deleted. */
  readonly hasDifference: boolean;
}

/** The limits of one request, in which each write also has a comparison of its key. */
export const TRANSACTION_LIMITS: BatchLimits<RollbackWrite> = {
  itemsMax: LIMITS.commitOperationsMax,
  sizeMax: LIMITS.requestBytesMax,
  sizeOf: ({ key, past }) =>
    OPERATION_OVERHEAD_BYTES + 2 * utf8ByteLength(JSON.stringify(key)) +
    utf8ByteLength(past?.raw.json ?? ""),
};

/**
 * Compares a prefix with the entries of a source. It changes nothing.
 *
 * @param options `stderr` receives the progress.
 */
export async function planSync(
  { source, mayDelete }: SourceAndDeleteFlag,
  { client, stderr }: { readonly client: Client; readonly stderr: Sink },
): Promise<SyncPlan> {
  const { prefix, entries } = source;
  const plan = await withProgress(
    stderr,
    { unit: "keys compared" },
    (onProgress) => client.planRollback({ prefix, to: entries, onProgress }),
  );
  const deletions = plan.changes.filter(({ kind }) => kind === "delete").map(({ key }) => key);
  const leftOut = new Set(deletions.filter((key) => source.leavesOut(key)));
  const changes = plan.changes.filter(({ key, kind }) =>
    kind !== "delete" || (mayDelete && !leftOut.has(key))
  );
  const wanted = new Set(entries.map(({ key }) => key));
  const skippedFiles = plan.skipped.filter(({ key }) => wanted.has(key));
  const spared: SkippedKeyAndReason[] = [
    ...plan.skipped,
    ...Array.from(leftOut, (key) => ({ key, reason: "left_out" as const })),
  ];
  const transaction = new Batch(TRANSACTION_LIMITS);
  return {
    source,
    mayDelete,
    revision: plan.revision,
    changes,
    skipped: mayDelete ? spared : skippedFiles,
    extra: mayDelete ? [] : deletions.filter((key) => !leftOut.has(key)),
    extraSkipped: mayDelete ? [] : spared.map(({ key }) => key).filter((key) => !wanted.has(key)),
    isAtomic: changes.every((change) => transaction.maybeAdd(change)) &&
      transaction.size <= TRANSACTION_LIMITS.sizeMax,
    hasDifference: changes.length > 0 || skippedFiles.length > 0,
  };
}

/** Returns the puts and the deletions of a plan. */
export function splitPutsAndDeletions(
  { changes }: SyncPlan,
): Record<"puts" | "deletions", readonly RollbackChange[]> {
  return {
    puts: changes.filter(({ kind }) => kind !== "delete"),
    deletions: changes.filter(({ kind }) => kind === "delete"),
  };
}
