// Keys that expire, by the `ttl` of the client and by the `expireIn` of Deno KV.

import { setTimeout as delay } from "node:timers/promises";
import { openKv } from "@raftkv/denokv";
import { contentsOf } from "../checkers/ledger.ts";
import type { Workload } from "../workload.ts";
import { revisionOf, storeKeyOf } from "./deno_kv.ts";

/** The ledger fails a key that goes early; a key that never goes stops the progress. */
export const EXPIRY: Workload = {
  users: 6,
  pauseMs: 500,
  create: ({ ledger }) => ({
    async step({ kv, draw, connectOptions }) {
      // The long-lived keys pass through snapshots, restarts and backups.
      const isLongLived = draw.chance(0.5);
      const ttl = isLongLived ? draw.between(10, 300) : 1;
      const [name, value, ttlMs] = [draw.word(), draw.scalar(4_096), 1_000 * ttl];
      const isDenoKv = draw.chance(0.5);
      const key = isDenoKv ? storeKeyOf(["expiring", name]) : `data/expiring/${name}`;
      await ledger.write([{ key, value, ttlMs }], async () => {
        if (!isDenoKv) return (await kv.put(key, value, { ttl })).revision;
        await using database = await openKv({ ...connectOptions, database: "data" });
        return revisionOf(await database.set(["expiring", name], value, { expireIn: ttlMs }));
      });
      const read = () => ledger.read([key], async () => contentsOf([await kv.get(key)]));
      while ((await read()).has(key) && !isLongLived) await delay(300);
    },
  }),
};
