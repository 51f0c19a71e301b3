// The calls that the benchmark of a member measures.

import type { Kv } from "@raftkv/client";
import type { DenoKv } from "@raftkv/denokv";

/** The number of keys of each size. */
export const KEYS = 100;
const [SMALL = "", LARGE = ""] = [256, 60_000].map((length) => "x".repeat(length));

type Call = (store: { readonly kv: Kv; readonly db: DenoKv }, key: number) => Promise<unknown>;

/** The number of concurrent callers and their call, by name. The writes create the keys of the reads. */
export const LOADS: Readonly<Record<string, readonly [callers: number, call: Call]>> = {
  "Put, 64 callers": [64, ({ kv }, key) => kv.put(`small/${key}`, SMALL)],
  "Deno KV set, 64 callers": [64, ({ db }, key) => db.set(["small", key], SMALL)],
  "Get, 64 callers": [64, ({ kv }, key) => kv.get(`small/${key}`)],
  "Deno KV get, 64 callers": [64, ({ db }, key) => db.get(["small", key])],
  "Get, 1 caller": [1, ({ kv }, key) => kv.get(`small/${key}`)],
  "Deno KV get, 1 caller": [1, ({ db }, key) => db.get(["small", key])],
  "Queue job, 64 callers": [64, ({ db }) => runJob(db)],
  "Put of 60 KB, 4 callers": [4, ({ kv }, key) => kv.put(`large/${key}`, LARGE)],
  "Deno KV set of 60 KB, 4 callers": [4, ({ db }, key) => db.set(["large", key], LARGE)],
  "Get of 60 KB, 4 callers": [4, ({ kv }, key) => kv.get(`large/${key}`)],
  "Deno KV get of 60 KB, 4 callers": [4, ({ db }, key) => db.get(["large", key])],
};

const handled = new Map<number, () => void>();
let lastJob = 0;

/** Enqueues a job in the default queue, and waits until its handler runs. */
async function runJob(db: DenoKv): Promise<void> {
  const job = ++lastJob;
  if (job === 1) void db.listenQueue((each) => handled.get(each)?.());
  await Promise.all([new Promise<void>((resolve) => handled.set(job, resolve)), db.enqueue(job)]);
  handled.delete(job);
}
