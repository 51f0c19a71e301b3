// A program that repeatedly acquires a lock and writes while it holds it, until it is killed:
// `lock_worker.ts NAME ENDPOINT,ENDPOINT`. It prints `held TOKEN` each time it acquires the lock.

import { connect, put } from "@raftkv/client";

const [name = "", endpoints = ""] = Deno.args;
await using kv = connect({ endpoints: endpoints.split(","), timeoutMs: 60_000 });

for (;;) {
  // Waits through any outage of the cluster.
  await using lock = await kv.lock(name, { ttl: 1 });
  console.log(`held ${lock.token}`);
  const endMs = performance.now() + 200 * Math.random();
  // Writes even if the lock may be lost: the store must refuse the write.
  while (performance.now() < endMs) {
    const write = await kv.txn()
      .if(lock.held())
      .then(put(`${name}/guarded`, lock.token))
      .commit({ timeoutMs: Infinity });
    if (!write.succeeded) break;
  }
}
