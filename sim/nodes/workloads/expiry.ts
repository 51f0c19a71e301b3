// The workload that tests the expiry of keys (I28). Each step writes a key with the `ttl` of the
// client library or with the `expireIn` of Deno KV, whose date may be wrong. If the key is short-lived, the step reads it
// until it is gone.
//
// `checkers/ledger.ts` reports a key that expires early. A key that never expires blocks its step,
// so the workload stops making progress. `workload.ts` explains how workloads run.

import { openKv } from "@raftkv/denokv";
import { revisionOf, storeKeyOf } from "../clients/deno_kv_client.ts";
import { toObservedValuesByKey } from "./checkers/ledger.ts";
import type { Workload } from "./workload.ts";

const HOUR_MS = 3_600_000;

/** The workload that tests that keys with a time to live expire, and not too early. */
export const EXPIRY_WORKLOAD: Workload = {
  rule: "lease",
  users: 6,
  pauseMs: 500,
  create: ({ ledger, dateErrorMs = 0 }) => ({
    async step(user) {
      const { kv, draw } = user;
      // Long-lived keys test that an expiry survives snapshots, restarts and backups.
      const isLongLived = draw.chance(0.5);
      const ttl = isLongLived ? draw.between(10, 300) : 1;
      const [name, value, ttlMs] = [draw.word(), draw.scalar(4_096), 1_000 * ttl];
      const isDenoKv = draw.chance(0.5);
      const key = isDenoKv ? storeKeyOf(["expiring", name]) : `data/expiring/${name}`;
      const change = {
        key,
        value,
        ttlMs: isDenoKv ? ttlMs - dateErrorMs : ttlMs,
        isDated: isDenoKv,
      };
      await ledger.write([change], async () => {
        if (!isDenoKv) return (await kv.put(key, value, { ttl })).revision;
        const { connect, connect: { timers } } = user.options;
        const aheadMs = draw.pick([0, HOUR_MS, -HOUR_MS]);
        const wrong = { ...timers, dateMs: () => timers.dateMs!() + aheadMs };
        await using database = await openKv({ ...connect, timers: wrong, database: "data" });
        return revisionOf(await database.set(["expiring", name], value, { expireIn: ttlMs }));
      });
      const read = () => ledger.read([key], async () => toObservedValuesByKey([await kv.get(key)]));
      while ((await read()).has(key) && !isLongLived) await user.sleep(300);
    },
  }),
};
