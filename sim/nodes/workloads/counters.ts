// The workload that tests that each addition to a counter counts exactly once (I22). Each step
// sends a burst of concurrent additions to a shared counter, by `increment` or by the `sum` of Deno
// KV. A burst may exceed the 64 writes that a client sends at a time.
//
// `checkers/tally.ts` checks the counts, and `workload.ts` explains how workloads run.

import type { KvU64 } from "@raftkv/denokv";
import { awaitAllAndThrowWorst } from "./checkers/failures.ts";
import { CounterBoundsChecker } from "./checkers/tally.ts";
import type { Workload } from "./workload.ts";

const KEY = "own/counter";

/**
 * The workload that tests that each of many concurrent additions to a counter counts exactly once.
 */
export const COUNTERS_WORKLOAD: Workload = {
  rule: "exactlyOnce",
  users: 3,
  pauseMs: 1_500,
  create() {
    const increments = new CounterBoundsChecker("exactlyOnce");
    const sums = new CounterBoundsChecker("exactlyOnce");
    return {
      async step(user) {
        const { kv, draw } = user;
        await using database = await user.openKv("own");
        const add = draw.pick([
          () => increments.add(() => kv.increment(KEY)),
          () => sums.add(() => database.atomic().sum([KEY], 1n).commit()),
        ]);
        await awaitAllAndThrowWorst(Array.from({ length: draw.size(100) }, add));
      },
      async verify(user) {
        const { kv } = user;
        await using database = await user.openKv("own");
        await increments.read(async () => (await kv.get<number>(KEY))?.value ?? 0);
        await sums.read(async () => Number((await database.get<KvU64>([KEY])).value?.value ?? 0));
      },
    };
  },
};
