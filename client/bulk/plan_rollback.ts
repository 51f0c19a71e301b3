// Finds the writes that bring a prefix back to an earlier state.

import type { TypeOf } from "@raftkv/core/api";
import { KEY_BYTES_MAX } from "../wire/operation.ts";
import { type RawValue, rawValueOf } from "../wire/raw_json.ts";
import { KvError } from "../kv_error.ts";
import { isClaimKey } from "../lease/claim_keys.ts";
import { checkOptionNames, checkString, type OptionNames } from "../option_names.ts";
import { mergeByKey } from "./key_order.ts";
import {
  BULK_OPTIONS,
  type BulkOptions,
  forEachConcurrently,
  KEYS_PER_PAGE_MAX,
  type Send,
} from "./send.ts";

/** The earlier state of a key, to which a rollback restores it. */
export interface PastEntry {
  /** The full key, including the prefix. */
  readonly key: string;
  /** The value that the key had, exactly as it was stored. */
  readonly raw: RawValue;
  /**
   * The key's lease, if it had one. Null stands for a lease of another cluster, which counts as ended.
   */
  readonly lease?: string | null | undefined;
}

/** The keys to roll back, and the state to give them. */
export interface RollbackOptions extends BulkOptions {
  /** The prefix of the keys; empty for all. */
  readonly prefix: string;
  /**
   * The target state: a revision, or all entries that the prefix should have, in the order of their
   * keys' bytes.
   */
  readonly to: number | Iterable<PastEntry>;
  /**
   * The last revision to undo; the current one if not given. Keys that changed after it are skipped.
   * To resume a rollback, pass the `until` of its plan.
   */
  readonly until?: number | undefined;
  /**
   * Whether to delete and overwrite keys that have a lease or a time to live now. Such a key may be a
   * lock, which then gets a second holder.
   */
  readonly includeLeased?: boolean | undefined;
}

const ROLLBACK_OPTIONS: OptionNames<RollbackOptions> = {
  prefix: "selector",
  to: true,
  until: true,
  includeLeased: "flag",
  ...BULK_OPTIONS,
};

/** The write that rolls one key back. */
export interface RollbackChange {
  /** The key to write or delete. */
  readonly key: string;
  /** The effect on the key as it is now. */
  readonly kind: "create" | "update" | "delete";
  /** The entry to write; null to delete the key. */
  readonly past: PastEntry | null;
  /**
   * The key's current `modRevision`, or 0 if it does not exist. The write requires that it is
   * unchanged.
   */
  readonly modRevision: number;
}

/** The reason why a rollback leaves a key as it is. */
export type SkipReason =
  | "changed"
  | "lock"
  | "leased"
  | "lease_ended"
  | "lease_full"
  | "lease_forbidden"
  | "too_large"
  | "not_text";

/** A human-readable explanation of each {@linkcode SkipReason}. */
export const SKIP_REASONS: Readonly<Record<SkipReason, string>> = {
  changed: "it changed meanwhile",
  lock: "it belongs to a lock or an election",
  leased: "a lease holds it now, so it may be a lock",
  lease_ended: "its lease has ended",
  lease_full: "its lease has too many keys",
  lease_forbidden: "the token may not use its lease",
  too_large: "it is too large for a transaction",
  not_text: "it is not UTF-8, so only etcd's API can write it",
};

/** A key that a rollback does not restore. */
export interface SkippedKey {
  /** The key that is left unchanged. */
  readonly key: string;
  /** Why the key is skipped. {@linkcode SKIP_REASONS} explains each reason. */
  readonly reason: SkipReason;
}

/**
 * The writes that a rollback will make. The plan contains the values to restore, so it stays valid
 * after a compaction.
 */
export interface RollbackPlan {
  /** The store's revision when the plan was made. Rolling back to this revision undoes the rollback. */
  readonly revision: number;
  /** The last revision that the writes undo. */
  readonly until: number;
  /** The writes, in order of their keys. */
  readonly changes: readonly RollbackChange[];
  /** The keys that differ, but are left as they are. */
  readonly skipped: readonly SkippedKey[];
}

/**
 * Compares a prefix with an earlier state, and returns the writes that restore it. It changes nothing.
 */
export async function planRollback(send: Send, options: RollbackOptions): Promise<RollbackPlan> {
  checkOptionNames(options, ROLLBACK_OPTIONS);
  const { prefix, to, includeLeased, signal, onProgress } = options;
  checkString("prefix", prefix);
  // A string is iterable too, and the empty one would stand for a state without keys.
  if (typeof to === "string") throw new TypeError("The option to must be a revision or entries");
  const { revision } = await send("range", { prefix, countOnly: true });
  const { until = revision } = options;
  const list = (revision: number) => readEntriesAtRevision(send, { prefix, revision, signal });
  const lists = [typeof to === "number" ? list(to) : to, list(revision)];
  if (until !== revision) lists.push(list(until));
  const changes: RollbackChange[] = [];
  const skipped: SkippedKey[] = [];
  let keys = 0;
  for await (const { key, entries } of mergeByKey<ListedEntry>(lists)) {
    if (++keys % KEYS_PER_PAGE_MAX === 0) onProgress?.(keys);
    const [past = null, present = null] = entries;
    const undone = entries.at(-1) ?? null;
    if (isSame(past, present) || isSame(past, undone)) continue;
    const kind = past === null ? "delete" : present === null ? "create" : "update";
    const change = { key, kind, past, modRevision: present?.modRevision ?? 0 } as const;
    const reason = conflictReasonOf(key, { past, present, undone, includeLeased }) ??
      unwritableReasonOf(change);
    if (reason === null) changes.push(change);
    else skipped.push({ key, reason });
  }
  const unusable = await findUnusableLeases(send, changes, signal);
  for (const { key, past } of changes) {
    const reason = unusable.get(past?.lease);
    if (reason !== undefined) skipped.push({ key, reason });
  }
  const possible = changes.filter(({ past }) => !unusable.has(past?.lease));
  return { revision, until, changes: possible, skipped };
}

/**
 * An entry that was read from the store, or that the caller passed in `to`, without a `modRevision`.
 */
type ListedEntry = PastEntry & { readonly modRevision?: number };

/**
 * Returns why a rollback must skip a key that somebody else is using: it belongs to a lock, changed
 * after `until`, or has a lease while `includeLeased` is not set. Returns null otherwise. `undone` is
 * the key's entry at `until`.
 */
function conflictReasonOf(
  key: string,
  { past, present, undone, includeLeased }:
    & Record<"past" | "present" | "undone", ListedEntry | null>
    & Pick<RollbackOptions, "includeLeased">,
): SkipReason | null {
  if (isClaimKey(key, past?.lease) || isClaimKey(key, present?.lease)) return "lock";
  if (undone?.modRevision !== present?.modRevision) return "changed";
  // A key that gets a lease later has changed, and the transaction's comparison fails.
  return typeof present?.lease === "string" && includeLeased !== true ? "leased" : null;
}

async function* readEntriesAtRevision(
  send: Send,
  { signal, ...range }: { prefix: string; revision: number; signal: AbortSignal | undefined },
): AsyncGenerator<PastEntry & { readonly modRevision: number }> {
  let cursor: string | null | undefined;
  while (cursor !== null) {
    signal?.throwIfAborted();
    const page = await send("range", { ...range, cursor, limit: KEYS_PER_PAGE_MAX }) as TypeOf<
      "Page"
    >;
    for (const item of page.items) {
      yield {
        key: item.key,
        raw: rawValueOf(item),
        lease: item.lease,
        modRevision: item.modRevision,
      };
    }
    cursor = page.cursor;
  }
}

const encoder = new TextEncoder();

function isSame(a: PastEntry | null, b: PastEntry | null): boolean {
  return a?.raw.json === b?.raw.json && a?.raw.encoding === b?.raw.encoding &&
    a?.lease === b?.lease;
}

/**
 * Returns why the native API would refuse to write a change, or null. That can happen because
 * etcd's API and Deno KV accept keys and values that the native API does not.
 */
function unwritableReasonOf({ key, past }: RollbackChange): SkipReason | null {
  if (!key.isWellFormed()) return "not_text";
  const exceeds = (text: string, bytesMax: number) =>
    3 * text.length > bytesMax && encoder.encode(text).length > bytesMax;
  const isTooLarge = exceeds(key, KEY_BYTES_MAX) ||
    (past !== null && exceeds(past.raw.json, VALUE_BYTES_MAX) &&
      (past.raw.bytes.length > VALUE_BYTES_MAX || exceeds(past.raw.json, VALUE_JSON_BYTES_MAX)));
  return isTooLarge ? "too_large" : null;
}

const VALUE_BYTES_MAX = 1_048_576;
/** The limit on a value's JSON: the largest request body, minus space for the escaped key twice. */
const VALUE_JSON_BYTES_MAX = 1_572_864 - 13 * KEY_BYTES_MAX;

async function findUnusableLeases(
  send: Send,
  changes: readonly RollbackChange[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<PastEntry["lease"], SkipReason>> {
  const unusable = new Map<PastEntry["lease"], SkipReason>([[null, "lease_ended"]]);
  const work = async (lease: string) => {
    await send("leaseTimeToLive", { lease })
      .catch((error) => unusable.set(lease, skipReasonOfLeaseError(error)));
  };
  const leases = new Set(changes.flatMap(({ past }) => past?.lease ?? []));
  await forEachConcurrently(leases, { width: 32, signal, work });
  return unusable;
}

/** Converts an error that one key's lease caused into a skip reason. Rethrows any other error. */
export function skipReasonOfLeaseError(error: unknown): SkipReason {
  if (!(error instanceof KvError)) throw error;
  const { code, message, outcome } = error;
  if (code === "lease_not_found") return "lease_ended";
  if (code === "lease_full") return "lease_full";
  // Only the message tells a forbidden lease from a forbidden key, which must end the rollback.
  const isOfLease = /^The token may not \w+ all keys of the lease/.test(message);
  if (code === "permission_denied" && isOfLease && outcome !== "unknown") return "lease_forbidden";
  throw error;
}
