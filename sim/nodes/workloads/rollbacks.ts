// I60: A rollback restores the exact values of a revision. A lookup of the revision at the time of
// a write returns that write's revision or a later one.
//
// Each step of this workload writes keys under a prefix of its own, changes them, and rolls the
// prefix back. `workload.ts` explains how workloads run.
//
// A violation:
// 1. A client writes some keys, and notes the revision.
// 2. It deletes them, and rolls the prefix back to that revision.
// 3. One of the keys is still missing.
//
// Exceptions:
// - The lookup by time may be wrong once wrong clocks may have determined the store's date. After
//   the clocks are corrected, the date of a revision can lie in the future.

import { assert, assertEquals } from "@std/assert";
import { type Client, put } from "@raftkv/client";
import type { Workload } from "./workload.ts";

/** The workload that tests that rolling a prefix back to a revision restores its exact values. */
export const ROLLBACKS_WORKLOAD: Workload = {
  rule: "backup",
  users: 1,
  pauseMs: 3_000,
  create: ({ hasDateJumped = () => false }) => {
    let steps = 0;
    return {
      async step({ kv, draw }) {
        // A write of a failed step may still arrive, so each step has a prefix of its own.
        const prefix = `own/rollback/${`${++steps}`.padStart(8, "0")}/`;
        await kv.deleteRange({ start: "own/rollback/", end: prefix });
        const writeSome = () => {
          const first = draw.between(0, draw.limit(100));
          const puts = Array.from(
            { length: draw.between(1, draw.limit(128)) },
            (_, at) => put(`${prefix}${first + at}`, draw.text(draw.size(2_000))),
          );
          return kv.txn().then(...puts).commit();
        };
        await writeSome();
        const { revision } = await writeSome();
        const before = await listKeyValuePairs(kv, prefix);
        const [written] = (await kv.changes({ prefix, revision, limit: 1 })).revisions;
        if (draw.chance(0.5)) await kv.deletePrefix(prefix);
        await writeSome();

        // Once clocks that were ahead are corrected, the date of a revision is in the future.
        try {
          const timeMs = written?.timeMs;
          if (timeMs !== undefined) assert((await kv.revisionAt({ timeMs })).revision >= revision);
        } catch (error) {
          if (!hasDateJumped()) throw error;
        }
        const { skipped } = await kv.applyRollback(await kv.planRollback({ prefix, to: revision }));
        assertEquals([skipped, await listKeyValuePairs(kv, prefix)], [[], before]);
      },
    };
  },
};

async function listKeyValuePairs(kv: Client, prefix: string): Promise<string[][]> {
  return (await Array.fromAsync(kv.list({ prefix }))).map(({ key, raw }) => [key, raw.json]);
}
