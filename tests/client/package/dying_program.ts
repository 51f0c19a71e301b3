// A program that uses all features of a store at once until its cluster is dead, and then closes
// its client. It prints `ready` once everything is running. The bundle exports it as `outlive`.

import { connect } from "@raftkv/client";

/** Runs the program with these nodes. */
export async function outlive(endpoints: readonly string[]): Promise<void> {
  const kv = connect({ endpoints, timeoutMs: 500 });
  const held = await kv.lock("held", { ttl: 3_600 });
  // A generous timeout: until the cluster dies, a busy machine may be slow.
  const patient = { timeoutMs: 30_000 };
  await kv.lease({ ttl: 3_600, ...patient });
  // Short leases are renewed all the time.
  for (let count = 0; count < 5; count++) await kv.lease({ ttl: 1, ...patient });
  // Node warns of a leak if more than ten listeners are added to one signal.
  const { signal } = new AbortController();
  await Promise.all(Array.from({ length: 20 }, () => kv.get("a", { signal, ...patient })));
  const watching = kv.watch({ prefix: "", initial: true });
  await watching.next();
  const underWay = [
    kv.lock("held"),
    kv.elect("led", { value: "me" }),
    rest(watching),
    until((at) => kv.get(`${at}`)),
    until((at) => kv.put(`${at}`, at)),
    until(() => kv.txn().if(held.held()).commit().then(() => kv.status())),
  ];
  console.log("ready");
  await Promise.race(underWay.slice(3));
  // Closes the client during its requests, without releasing the lock, the lease and the watch.
  const last = [kv.put("last", 1), kv.lease({ ttl: 3_600, timeoutMs: Infinity })];
  // They reject at once, while `close` may still try to give up a place in a queue.
  const settled = Promise.allSettled([...underWay, ...last]);
  await kv.close();
  await settled;
}

/** Repeats `work` until it fails. */
async function until(work: (at: number) => Promise<unknown>): Promise<void> {
  try {
    for (let at = 0;; at++) await work(at);
  } catch {
    // The cluster is dead.
  }
}

async function rest(events: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of events);
}

Object.assign(globalThis, { outlive });
