/**
 * Transactions that replace all keys of a folder, up to the limits of operations and bytes.
 *
 * @module
 */

import { assert } from "@std/assert";
import { put } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import { contentsOf } from "../judges/ledger.ts";
import type { Workload } from "../workload.ts";

/** A list in pages never shows half of a transaction. */
export const TRANSACTIONS: Workload = {
  users: 3,
  pauseMs: 1_000,
  create: ({ ledger }) => ({
    async step({ kv, draw }) {
      const length = draw.pick([1, 2, 16, LIMITS.commitOperationsMax]);
      const prefix = `data/folders/${length}-${draw.size(16)}/`;
      const changes = Array.from({ length }, (_, index) => ({
        key: prefix + index,
        value: draw.value(LIMITS.valueBytesMax / length),
      }));
      const prevKv = draw.chance(0.5);
      await ledger.write(changes, async () => {
        const puts = changes.map(({ key, value }) => put(key, value, { prevKv }));
        const { revision, results } = await kv.txn().then(...puts).commit();
        const replaced = contentsOf(results.map((result) => result.prevKv ?? null));
        for (const [key, version] of replaced) ledger.witness(key, version);
        return revision;
      });
      const list = kv.list({ prefix, pageSize: draw.between(10, 200), reverse: draw.chance(0.5) });
      const found = await ledger.read({ prefix }, () => Array.fromAsync(list).then(contentsOf));
      const revisions = new Set(found.values().map(({ revision }) => revision));
      assert(revisions.size === 1, `${prefix} shows the transactions ${[...revisions]}`);
    },
  }),
};
