// Measures what a deletion, a rollback or an import adds to the history, by reading the values that it
// would replace.

import type { Client, RawValue, RollbackPlan, StoredEntry } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { Footprint } from "@raftkv/core/internal";
import { Batch } from "../commands/import/batch.ts";
import type { Pair } from "../sources/pair.ts";
import { sizeOfText } from "../sources/stored_form.ts";
import { nullIfRefused } from "./undo_check.ts";

/** The footprint of a change, and the old values that a rollback may skip. */
export interface Measured {
  /** Null if the token may not read the keys. */
  readonly footprint: Footprint | null;
  /** The number of old values with a lease or a TTL, or beyond the limits of a transaction. */
  readonly fragile: number;
  /** The keys that exist and would change. */
  readonly existing: readonly string[];
}

const UNKNOWN: Measured = { footprint: null, fragile: 0, existing: [] };
/** The keys of a page, and of one transaction of a large deletion. */
const PAGE_KEYS = 1_000;
/** The characters of keys and values that fill one transaction of a rollback. */
const ROLLBACK_LENGTH_MAX = 200_000;

/** Measures the deletion of prefixes. */
export async function measureDeletion(
  client: Client,
  prefixes: readonly string[],
): Promise<Omit<Measured, "existing"> & { readonly keys: number }> {
  const footprint = new Footprint();
  let keys = 0;
  let fragile = 0;
  try {
    for (const prefix of prefixes) {
      for await (const entry of client.list({ prefix, pageSize: PAGE_KEYS })) {
        footprint.add(sizeOfText(entry.key), { before: sizeOf(entry.raw), after: null });
        keys++;
        if (isFragile(entry)) fragile++;
      }
    }
  } catch (error) {
    return nullIfRefused(error) ?? { footprint: null, fragile: 0, keys: 0 };
  }
  footprint.revisions = keys <= LIMITS.commitRangeKeysMax ? 1 : Math.ceil(keys / PAGE_KEYS);
  return { footprint, fragile, keys };
}

/** Measures the writes of a rollback. */
export async function measureRollback(
  client: Client,
  { changes }: RollbackPlan,
): Promise<Measured> {
  const sizes = new Map(changes.map(({ key, past }) => [key, past && sizeOf(past.raw)]));
  const measured = await measureWrites(client, sizes);
  const length = changes.reduce(
    (sum, { key, past }) =>
      sum + Math.min(2 * key.length + (past?.raw.json.length ?? 0), ROLLBACK_LENGTH_MAX),
    0,
  );
  if (measured.footprint === null) return measured;
  measured.footprint.revisions = Math.ceil(
    Math.max(changes.length / LIMITS.commitOperationsMax, length / ROLLBACK_LENGTH_MAX),
  );
  return measured;
}

/** Measures the import of pairs. */
export async function measureImport(
  client: Client,
  pairs: AsyncIterable<Pair>,
): Promise<Measured> {
  const sizes = new ImportSizes();
  for await (const pair of pairs) sizes.add(pair);
  return await sizes.measure(client);
}

/** The keys of an import, and the sizes of their values. */
export class ImportSizes {
  readonly #sizes = new Map<string, number>();
  #batch: Batch | null = null;
  #batches = 0;

  /** Returns the keys, in the order of the input. */
  keys(): Iterable<string> {
    return this.#sizes.keys();
  }

  add(pair: Pair): void {
    this.#sizes.set(pair.key, sizeOf(pair.value));
    if (this.#batch?.takes(pair, writeNothing) !== true) {
      this.#batch = new Batch(writeNothing);
      this.#batches++;
    }
    this.#batch.add({ pair, place: 0, before: 0 });
  }

  /** Reads the values that the pairs would replace. */
  async measure(client: Client): Promise<Measured> {
    const measured = await measureWrites(client, this.#sizes);
    if (measured.footprint !== null) measured.footprint.revisions = this.#batches;
    return measured;
  }
}

function writeNothing(): Promise<void> {
  return Promise.resolve();
}

/** @param sizes The size of each key's new value; null to delete it. */
async function measureWrites(
  client: Client,
  sizes: ReadonlyMap<string, number | null>,
): Promise<Measured> {
  const found = new Map<string, number>();
  let fragile = 0;
  try {
    for await (const entry of entriesAmong(client, [...sizes.keys()])) {
      if (!sizes.has(entry.key) || found.has(entry.key)) continue;
      found.set(entry.key, sizeOf(entry.raw));
      if (isFragile(entry)) fragile++;
    }
  } catch (error) {
    return nullIfRefused(error) ?? UNKNOWN;
  }
  const footprint = new Footprint();
  for (const [key, after] of sizes) {
    footprint.add(sizeOfText(key), { before: found.get(key) ?? null, after });
  }
  return { footprint, fragile, existing: [...found.keys()] };
}

/**
 * Yields the entries of keys, and some between them. Each page begins at the first key that the last
 * has not reached, so that a few keys do not read a large store.
 */
async function* entriesAmong(
  client: Client,
  given: readonly string[],
): AsyncGenerator<StoredEntry> {
  // A bound is UTF-8, and the end is one byte longer than its key.
  const keys = given.filter((key) =>
    key !== "" && key.isWellFormed() && sizeOfText(key) < LIMITS.keyBytesMax
  )
    .sort(compareKeys);
  const end = `${keys.at(-1)}\0`;
  for (let at = 0; at < keys.length;) {
    const { items, cursor } = await client.listPage({ start: keys[at]!, end, limit: PAGE_KEYS });
    yield* items;
    if (cursor === null) return;
    const last = items.at(-1)!.key;
    do at++; while (at < keys.length && compareKeys(keys[at]!, last) <= 0);
  }
}

/** Compares by code points, which is the order of UTF-8. */
export function compareKeys(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

function isFragile({ key, raw, lease }: StoredEntry): boolean {
  return lease !== undefined || !key.isWellFormed() || sizeOfText(key) > LIMITS.keyBytesMax ||
    sizeOf(raw) > LIMITS.valueBytesMax;
}

/** Returns the stored size of a value; a little more for a text with escapes. */
function sizeOf({ json, encoding }: RawValue): number {
  return encoding === "base64" ? Math.floor((json.length - 2) * 3 / 4) : sizeOfText(json);
}
