// The workload that tests the atomicity of transactions (I30): no reader sees half of a
// transaction, not even in a list that takes several pages. `workload.ts` explains how workloads
// run.
//
// Each step replaces all keys of a "folder", a prefix with a fixed number of keys, in one
// transaction, and then lists the folder. The transactions reach the limits on operations, request
// size and response size.
//
// A violation:
// 1. A client reads the first page of a folder.
// 2. Another client replaces all keys of the folder.
// 3. The second page contains the new values.

import { assert } from "@std/assert";
import { put, range, type StoredEntry } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { type ObservedValuesByKey, toObservedValuesByKey } from "./checkers/ledger.ts";
import type { Workload } from "./workload.ts";

/**
 * The largest total size of the values that one transaction writes. The old and the new values,
 * with their keys, then nearly fill the response of the transaction.
 */
const TXN_TOTAL_VALUE_BYTES_MAX = LIMITS.commitAnswerBytesMax / 2 - 16_384;

/** The workload that tests that no reader sees half of a transaction. */
export const TRANSACTIONS_WORKLOAD: Workload = {
  rule: "atomic",
  users: 3,
  pauseMs: 1_000,
  create: ({ ledger }) => ({
    async step({ kv, draw }) {
      const length = draw.pick([1, 2, 16, draw.limit(LIMITS.commitOperationsMax)]);
      const prefix = `data/folders/${length}-${draw.size(4)}/`;
      const isFull = draw.chance(0.15);
      const changes = Array.from({ length }, (_, index) => ({
        key: prefix + index,
        value: isFull
          ? draw.text(draw.limit(TXN_TOTAL_VALUE_BYTES_MAX / length))
          : draw.value(TXN_TOTAL_VALUE_BYTES_MAX / length),
      }));
      const prevKv = draw.chance(0.5);
      await ledger.write(changes, async () => {
        const puts = changes.map(({ key, value }) => put(key, value, { prevKv }));
        const reads = length < LIMITS.commitOperationsMax ? [range({ prefix })] : [];
        const { revision, results } = await kv.txn().then(...puts, ...reads).commit();
        for (const result of results) {
          const shown = "items" in result
            ? toValuesAssertingOneRevision(result.items)
            : toObservedValuesByKey([result.prevKv ?? null]);
          for (const [key, version] of shown) ledger.checkSeen(key, version);
        }
        return revision;
      });
      const list = kv.list({ prefix, pageSize: draw.between(10, 200), reverse: draw.chance(0.5) });
      await ledger.read({ prefix }, () => Array.fromAsync(list).then(toValuesAssertingOneRevision));
    },
  }),
};

/**
 * Asserts that one transaction wrote all the entries, and returns them as `ObservedValuesByKey`.
 */
function toValuesAssertingOneRevision(entries: readonly StoredEntry[]): ObservedValuesByKey {
  const revisions = new Set(entries.map(({ modRevision }) => modRevision));
  assert(
    revisions.size <= 1,
    `The folder of ${entries[0]?.key} shows the transactions ${[...revisions]}`,
  );
  return toObservedValuesByKey(entries);
}
