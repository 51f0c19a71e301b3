// A consumer of the workload `queues`. It prints the number of each message, and `stalled` while
// it has been unable to write for half of its lease.

import { setTimeout as delay } from "node:timers/promises";
import { openKv } from "@raftkv/denokv";

const LEASE_MS = 8_000;

const kv = await openKv({
  ...JSON.parse(Deno.env.get("OPTIONS")!),
  database: "own",
  timeoutMs: 120_000,
});
void reportStalls();
await kv.listenQueue(async ({ id }) => {
  console.log(`${id}`);
  // Some messages are running whenever it is killed.
  if (id % 25 === 0) await delay(id % 100 === 0 ? 1_000 : 20);
}, { leaseMs: LEASE_MS });

async function reportStalls(): Promise<never> {
  let writtenMs = performance.now();
  const report = () => performance.now() - writtenMs > LEASE_MS / 2 && console.log("stalled");
  setInterval(report, 500);
  for (;;) {
    await delay(1_000);
    const isWritten = await kv.set(["alive"], true).catch(() => null);
    report();
    if (isWritten) writtenMs = performance.now();
  }
}
