// Reads the keys whose values differ between two revisions.

import type { ChangeJson, DiffAnswer } from "@raftkv/core/api";
import { type Entry, readEntry, readStale } from "../api/store.ts";

/** Maximum number of keys in an atomic undo, which is the limit of operations in a transaction. */
const ATOMIC_UNDO_KEYS_MAX = 128;
/** No further values are downloaded for comparison after this many bytes. */
const COMPARED_BYTES_MAX = 16 * 2 ** 20;
const CONCURRENT_COMPARISONS = 4;

/** Two revisions, and the prefix or the single key to compare. */
interface DiffRequest {
  readonly prefix: string | undefined;
  readonly key: string | undefined;
  readonly from: number;
  readonly revision: number | undefined;
}

/** The node's diff, without the keys that are known to have their old value and lease again. */
export interface ValueDiffAnswer extends DiffAnswer {
  /** The number of keys that were left out for that reason. */
  readonly sameCount: number;
  /** Whether `count` may include further such keys, because not all were compared. */
  readonly isUpperBound: boolean;
}

/** Reads a diff. The node lists every key that was written, so this compares their values. */
export async function readDiff({ key, ...fields }: DiffRequest): Promise<ValueDiffAnswer> {
  const diff = key === undefined
    ? await readStale("diff", { ...fields, limit: ATOMIC_UNDO_KEYS_MAX })
    : await diffOfKey(key, fields);
  const updates = diff.changes.filter(({ before, after }) => before > 0 && after > 0).values();
  const same = new Set<ChangeJson>();
  let isUpperBound = diff.count > diff.changes.length;
  let bytes = 0;
  async function compare(): Promise<void> {
    for (const change of updates) {
      const read = (revision: number) =>
        // A key that the dashboard cannot read stays in the list, and its row says why.
        bytes < COMPARED_BYTES_MAX ? readEntry(change.key, revision).catch(() => null) : null;
      const [before, after] = await Promise.all([read(fields.from), read(diff.revision)]);
      if (before === null || after === null) isUpperBound = true;
      else if (isSameValue(before, after)) same.add(change);
      bytes += (before?.bytes.length ?? 0) + (after?.bytes.length ?? 0);
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_COMPARISONS }, compare));
  const changes = diff.changes.filter((change) => !same.has(change));
  return { ...diff, changes, count: diff.count - same.size, sameCount: same.size, isUpperBound };
}

function isSameValue(a: Entry, b: Entry): boolean {
  return a.encoding === b.encoding && a.lease === b.lease && a.bytes.length === b.bytes.length &&
    a.bytes.every((byte, at) => byte === b.bytes[at]);
}

async function diffOfKey(
  key: string,
  { from, revision }: { readonly from: number; readonly revision: number | undefined },
): Promise<DiffAnswer> {
  // A diff by prefix also covers longer keys, so it serves only to pin the revision and to get its
  // time.
  const dated = await readStale("diff", { prefix: key, from, revision, limit: 1 });
  const [before = 0, after = 0] = await Promise.all([from, dated.revision].map(async (revision) => {
    const page = await readStale("range", { prefix: key, revision, keysOnly: true, limit: 1 });
    return "items" in page ? page.items.find((item) => item.key === key)?.modRevision : undefined;
  }));
  const changes = before === after ? [] : [{ key, before, after }];
  return { ...dated, changes, count: changes.length };
}
