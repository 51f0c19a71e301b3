// Transactions that replace all keys of a folder, up to the limits of operations, bytes and answers.

import { assert } from "@std/assert";
import { put, range, type StoredEntry } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { type Contents, contentsOf } from "./checkers/ledger.ts";
import type { Workload } from "./workload.ts";

/** The old and the new values of a folder, with their keys, fill the answer of a transaction. */
const FOLDER_BYTES_MAX = LIMITS.commitAnswerBytesMax / 2 - 16_384;

/** A list in pages never shows half of a transaction. */
export const TRANSACTIONS: Workload = {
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
          ? draw.text(draw.limit(FOLDER_BYTES_MAX / length))
          : draw.value(FOLDER_BYTES_MAX / length),
      }));
      const prevKv = draw.chance(0.5);
      await ledger.write(changes, async () => {
        const puts = changes.map(({ key, value }) => put(key, value, { prevKv }));
        const reads = length < LIMITS.commitOperationsMax ? [range({ prefix })] : [];
        const { revision, results } = await kv.txn().then(...puts, ...reads).commit();
        for (const result of results) {
          const shown = "items" in result
            ? whole(result.items)
            : contentsOf([result.prevKv ?? null]);
          for (const [key, version] of shown) ledger.witness(key, version);
        }
        return revision;
      });
      const list = kv.list({ prefix, pageSize: draw.between(10, 200), reverse: draw.chance(0.5) });
      await ledger.read({ prefix }, () => Array.fromAsync(list).then(whole));
    },
  }),
};

/** Returns the contents of a folder, which one transaction must have written. */
function whole(entries: readonly StoredEntry[]): Contents {
  const revisions = new Set(entries.map(({ modRevision }) => modRevision));
  assert(
    revisions.size <= 1,
    `The folder of ${entries[0]?.key} shows the transactions ${[...revisions]}`,
  );
  return contentsOf(entries);
}
