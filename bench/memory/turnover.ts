// The loads of the memory benchmark that replace all keys of a store.

import { setTimeout } from "node:timers/promises";
import { connect, KvError, put } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import type { Site } from "./site.ts";

const PATIENT = { timeoutMs: 60_000 };

/** Writes 100,000 expiring keys of 100 bytes every 30 seconds, for ten minutes. */
export async function refresh({ urls }: Site): Promise<void> {
  using kv = await openKv({ endpoints: urls, ...PATIENT });
  const startMs = performance.now();
  for (let batch = 0; batch < 4_000; batch++) {
    const write = kv.atomic();
    for (let at = 0; at < 500; at++) {
      write.set(["sessions", `${(batch * 500 + at) % 100_000}`], "v".repeat(100), {
        expireIn: 300_000,
      });
    }
    await write.commit();
    await setTimeout(Math.max(0, startMs + (batch + 1) * 150 - performance.now()));
  }
}

/**
 * Fills the store from eight clients. Replaces all keys while a follower is down, so that it installs a
 * full snapshot beside its full store.
 */
export async function fillAndInstall(
  site: Site,
  { valueBytes, keysPerWrite }: { readonly valueBytes: number; readonly keysPerWrite: number },
): Promise<void> {
  await using kv = connect({ endpoints: site.urls, ...PATIENT });
  const value = "v".repeat(valueBytes);
  let writes = 0;
  const write = async () => {
    for (;;) {
      const prefix = `${writes >> 4}/${writes++ % 16}/`;
      const puts = Array.from({ length: keysPerWrite }, (_, at) => put(`${prefix}${at}`, value));
      await kv.txn().then(...puts).commit();
    }
  };
  const fill = () =>
    Promise.all(Array.from({ length: 8 }, () =>
      write().catch((error) => {
        if (!(error instanceof KvError) || error.code !== "quota_exceeded") throw error;
      })));
  await fill();
  const leader = await site.leader();
  const follower = site.nodes.find((node) => node !== leader)!;
  await follower.stop();
  for (let at = 0; at <= writes >> 4; at++) await kv.deleteRange({ prefix: `${at}/` });
  await fill();
  follower.start();
  await site.settled();
}
