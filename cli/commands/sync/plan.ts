// The plan of a sync: that of a rollback to the entries of the source.

import {
  type Client,
  type PastEntry,
  put,
  type RawValue,
  remove,
  type RollbackChange,
  type RollbackPlan,
  when,
} from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { OPERATION_BYTES, sizeOfText } from "../../sources/stored_form.ts";

/** The writes that make a prefix equal to a source. */
export interface SyncPlan extends RollbackPlan {
  readonly prefix: string;
  /** The number of keys that stay only because nothing may be deleted. */
  readonly extra: number;
  /** Whether it fits into one transaction. */
  readonly isAtomic: boolean;
  /** Whether a key of the source differs, or a key is to be deleted. */
  readonly hasDifference: boolean;
}

/** Compares a prefix with the entries of a source. It changes nothing. */
export async function planSync(
  client: Client,
  { prefix, entries, mayDelete, onProgress }: {
    readonly prefix: string;
    readonly entries: readonly PastEntry[];
    readonly mayDelete: boolean;
    readonly onProgress: (keys: number) => void;
  },
): Promise<SyncPlan> {
  const plan = await client.planRollback({ prefix, to: entries, onProgress });
  const wanted = new Set(entries.map(({ key }) => key));
  const isMeant = ({ key }: { readonly key: string }) => mayDelete || wanted.has(key);
  const changes = plan.changes.filter(isMeant);
  const skipped = plan.skipped.filter(isMeant);
  return {
    ...plan,
    prefix,
    changes,
    skipped,
    extra: plan.changes.length - changes.length,
    isAtomic: fitsOneTransaction(changes),
    hasDifference: changes.length > 0 || skipped.some(({ key }) => wanted.has(key)),
  };
}

function fitsOneTransaction(changes: readonly RollbackChange[]): boolean {
  const sizeOf = ({ key, past }: RollbackChange) =>
    OPERATION_BYTES + 2 * sizeOfText(JSON.stringify(key)) + sizeOfText(past?.raw.json ?? "");
  return changes.length <= LIMITS.commitOperationsMax &&
    changes.reduce((sum, change) => sum + sizeOf(change), 0) <= LIMITS.requestBytesMax;
}

/** Writes an atomic plan, and returns its revision. Returns null if one of its keys has changed. */
export async function commitAtOnce(client: Client, { changes }: SyncPlan): Promise<number | null> {
  const { succeeded, revision } = await client.txn()
    .if(...changes.map(({ key, modRevision }) => when(key).modRevision("=", modRevision)))
    .then(...changes.map(({ key, past }) => past === null ? remove(key) : put(key, past.raw)))
    .commit();
  return succeeded ? revision : null;
}

/** Reads the values that a plan replaces or deletes. */
export async function oldValuesOf(client: Client, plan: SyncPlan): Promise<Map<string, RawValue>> {
  const { prefix, revision, changes } = plan;
  const keys = new Set(changes.filter(({ kind }) => kind !== "create").map(({ key }) => key));
  const values = new Map<string, RawValue>();
  if (keys.size === 0) return values;
  for await (const { key, raw } of client.list({ prefix, revision, pageSize: 1_000 })) {
    if (keys.has(key)) values.set(key, raw);
  }
  return values;
}
