// A counter that only a lock protects.

import { put } from "@raftkv/client";
import { Tally } from "../checkers/tally.ts";
import type { User } from "../user.ts";
import type { Workload } from "../workload.ts";

const KEY = "own/locked";

/** Two holders at a time would lose an addition. */
export const LOCKS: Workload = {
  users: 3,
  pauseMs: 400,
  create() {
    const tally = new Tally();
    const read = async ({ kv }: User) => (await kv.get<number>(KEY))?.value ?? 0;
    return {
      verify: (user) => tally.read(() => read(user)),
      async step(user) {
        await using lock = await user.kv.lock("counter", { ttl: 3 });
        const write = user.kv.txn().if(lock.held()).then(put(KEY, await read(user) + 1));
        await tally.add(async () => (await write.commit()).succeeded);
      },
    };
  },
};
