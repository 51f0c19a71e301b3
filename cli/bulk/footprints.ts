// Measures what a deletion, a rollback or an import adds to the store and its history, by reading the
// values that it would replace.

import type { Client, RawValue, RollbackChange, StoredEntry } from "@raftkv/client";
import { Batch, batchesOf, compareKeys, ROLLBACK_BATCH_LIMITS } from "@raftkv/client/bulk";
import { LIMITS } from "@raftkv/core";
import { PlannedWritesFootprint } from "@raftkv/core/kv";
import { utf8ByteLength } from "../sources/stored_form.ts";
import { catchPermanentRefusalAsNull } from "./undo_check.ts";

/**
 * The estimated effect of a bulk change on the store's memory, and how well a rollback could undo
 * it.
 */
export interface ChangeEstimate {
  /** The memory and revisions that the change adds; null if the token may not read the keys. */
  readonly footprint: PlannedWritesFootprint | null;
  /**
   * The number of replaced values that a rollback may be unable to restore, because they have a
   * lease or a TTL, their key is not UTF-8, or they exceed the size limit of a key or value.
   */
  readonly unrestorable: number;
  /** Whether a rollback of the change would take one transaction. */
  readonly isUndoAtomic: boolean;
}

const UNKNOWN_ESTIMATE: ChangeEstimate = { footprint: null, unrestorable: 0, isUndoAtomic: false };
/** The number of keys in one page of a list, and normally in one transaction of a large deletion. */
const PAGE_KEYS = 1_000;

/** Adds up the writes of a change. */
class ChangeEstimateBuilder implements ChangeEstimate {
  readonly footprint = new PlannedWritesFootprint();
  unrestorable = 0;
  isUndoAtomic = true;
  readonly #undo = new Batch(ROLLBACK_BATCH_LIMITS);

  /**
   * Adds a write. `old` is null if the key is new, and `sizeBytes` is null if the write is a
   * deletion.
   */
  add(
    key: string,
    { old, sizeBytes }: { old: StoredEntry | null; sizeBytes: number | null },
  ): void {
    this.footprint.add(utf8ByteLength(key), {
      before: old && estimateStoredValueBytes(old.raw),
      after: sizeBytes,
    });
    if (old !== null && mayBeUnrestorable(old)) this.unrestorable++;
    this.isUndoAtomic &&= this.#undo.maybeAdd({ key, past: old });
  }
}

/**
 * Counts the keys under these prefixes, and estimates what deleting them would add to the history.
 * It deletes nothing. If the listing is refused for good, as when the token may not read the keys,
 * the count is 0 and `footprint` is null.
 */
export async function measureDeletion(
  client: Client,
  prefixes: readonly string[],
): Promise<ChangeEstimate & { readonly keys: number }> {
  const measured = new ChangeEstimateBuilder();
  let keys = 0;
  try {
    for (const prefix of prefixes) {
      for await (const old of client.list({ prefix, pageSize: PAGE_KEYS })) {
        measured.add(old.key, { old, sizeBytes: null });
        keys++;
      }
    }
  } catch (error) {
    return catchPermanentRefusalAsNull(error) ?? { ...UNKNOWN_ESTIMATE, keys: 0 };
  }
  measured.footprint.revisions = keys <= LIMITS.commitRangeKeysMax
    ? 1
    : Math.ceil(keys / PAGE_KEYS);
  return { ...measured, keys };
}

/** Measures the writes of a rollback. */
export function measureRollback(
  client: Client,
  changes: readonly RollbackChange[],
): Promise<ChangeEstimate> {
  const sizes = new Map(
    changes.map(({ key, past }) => [key, past && estimateStoredValueBytes(past.raw)]),
  );
  return measureWrites(client, { sizes, revisions: countRollbackTransactions(changes) });
}

/** Returns the number of transactions in which a rollback writes changes. */
export function countRollbackTransactions(changes: readonly RollbackChange[]): number {
  return batchesOf(changes, ROLLBACK_BATCH_LIMITS).reduce((count) => count + 1, 0);
}

/**
 * Measures a set of puts and deletions. In the result, `existing` lists the keys that already have
 * a value.
 *
 * @param writes `sizes` has the size of each key's new value; null to delete it.
 */
export async function measureWrites(
  client: Client,
  { sizes, revisions }: { sizes: ReadonlyMap<string, number | null>; revisions: number },
): Promise<ChangeEstimate & { readonly existing: readonly string[] }> {
  const measured = new ChangeEstimateBuilder();
  const existing = new Set<string>();
  try {
    for await (const old of readEntriesCoveringKeys(client, [...sizes.keys()])) {
      const sizeBytes = sizes.get(old.key);
      if (sizeBytes === undefined || existing.has(old.key)) continue;
      existing.add(old.key);
      measured.add(old.key, { old, sizeBytes });
    }
  } catch (error) {
    return catchPermanentRefusalAsNull(error) ?? { ...UNKNOWN_ESTIMATE, existing: [] };
  }
  for (const [key, sizeBytes] of sizes) {
    if (!existing.has(key)) measured.add(key, { old: null, sizeBytes });
  }
  measured.footprint.revisions = revisions;
  return { ...measured, existing: [...existing] };
}

/**
 * Yields the stored entries of the given keys, and possibly of other keys. Each page starts at the
 * next given key that no page has covered yet, so that a few keys do not cause a scan of a large
 * store. Keys that are too long or not UTF-8 do cause a scan of their common prefix.
 */
async function* readEntriesCoveringKeys(
  client: Client,
  given: readonly string[],
): AsyncGenerator<StoredEntry> {
  // The bounds of a range must be UTF-8 and within the key size limit, and the end bound is one
  // byte longer than the last key. Other keys are read by their common prefix.
  const isBound = (key: string) => key.isWellFormed() && utf8ByteLength(key) < LIMITS.keyBytesMax;
  const others = given.filter((key) => !isBound(key));
  if (others.length > 0) {
    yield* client.list({ prefix: commonKeyPrefix(others), pageSize: PAGE_KEYS });
  }
  const keys = given.filter((key) => key !== "" && isBound(key)).sort(compareKeys);
  const end = `${keys.at(-1)}\0`;
  for (let at = 0; at < keys.length;) {
    const { items, cursor } = await client.listPage({ start: keys[at]!, end, limit: PAGE_KEYS });
    yield* items;
    if (cursor === null) return;
    const last = items.at(-1)!.key;
    do at++; while (at < keys.length && compareKeys(keys[at]!, last) <= 0);
  }
}

/** Returns a common prefix of the keys that is valid UTF-8 and short enough for a request. */
function commonKeyPrefix(keys: readonly string[]): string {
  let prefix = keys[0]!.slice(0, LIMITS.keyBytesMax / 4);
  for (const key of keys) {
    while (!key.startsWith(prefix) || !prefix.isWellFormed()) prefix = prefix.slice(0, -1);
  }
  return prefix;
}

function mayBeUnrestorable({ key, raw, lease }: StoredEntry): boolean {
  return lease !== undefined || !key.isWellFormed() || utf8ByteLength(key) > LIMITS.keyBytesMax ||
    estimateStoredValueBytes(raw) > LIMITS.valueBytesMax;
}

/**
 * Returns the stored size of a value, or up to two bytes more. It also counts any white space
 * between JSON tokens, which a node removes.
 */
export function estimateStoredValueBytes(raw: RawValue): number {
  const { json, encoding } = raw;
  if (encoding === "base64") return Math.floor((json.length - 2) * 3 / 4);
  return json.startsWith('"') && json.includes("\\") ? raw.bytes.length : utf8ByteLength(json);
}
