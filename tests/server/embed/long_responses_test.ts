// A program gets a long response outside the scheduler's slices, so that its work on the response does
// not count as the node's. It still lets the node's sockets in.

import { assertEquals, assertLess } from "@std/assert";
import { connect } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { EMBEDDED_BUSY_MS_MAX } from "../../../server/flow/event_loop_yielder.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const PATIENT = { timeoutMs: 60_000 };

/** Counts the entries that arrive while a slice runs. */
async function countInSlices(entries: AsyncIterable<unknown>): Promise<[all: number, number]> {
  const loop: { afterMicrotasks(callback: () => void): void } = systemHost.scheduler.loop;
  const { afterMicrotasks } = loop;
  let slices = 0;
  // The scheduler ends each slice with this call, always with the same function.
  loop.afterMicrotasks = (callback) => {
    if (callback.name !== "#endSlice") return afterMicrotasks(callback);
    slices++;
    afterMicrotasks(() => (slices--, callback()));
  };
  try {
    let isSeen = false;
    await systemHost.scheduler.pause().then(() => isSeen = slices > 0);
    assertEquals(isSeen, true, "The test cannot see the slices");
    await systemHost.scheduler.settled();
    const arrivals = await Array.fromAsync(entries, () => slices > 0);
    return [arrivals.length, arrivals.filter(Boolean).length];
  } finally {
    loop.afterMicrotasks = afterMicrotasks;
  }
}

// The batches of the second size take the Hono app, and those of the third come from it in pieces.
for (const valueBytes of [100, 1_000, 4_000]) {
  Deno.test(`an embedded Deno KV list of ${valueBytes}-byte values yields its entries outside the scheduler's time slices`, async () => {
    await using kv = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
    for (let batch = 0; batch < 3; batch++) {
      const write = kv.atomic();
      for (let at = 0; at < 100; at++) write.set(["a", batch, at], "x".repeat(valueBytes));
      await write.commit();
    }
    assertEquals(await countInSlices(kv.list({ prefix: ["a"] })), [300, 0]);
  });
}

Deno.test("a busy loop of large embedded reads lets a request on the node's port through within 30 reads", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT, listen: "127.0.0.1:0" });
  await using other = connect({ ...PATIENT, endpoints: [kv.node.url] });
  await kv.put("long", "x".repeat(5_000));
  await other.get("long");
  let isServed = false;
  const served = other.get("long").then(() => isServed = true);
  let reads = 0;
  for (; !isServed; reads++) {
    await kv.get("long", { consistency: "stale" });
    for (const endMs = performance.now() + EMBEDDED_BUSY_MS_MAX; performance.now() < endMs;);
  }
  await served;
  // Without breaks, Deno would poll its sockets once in about 60 reads.
  assertLess(reads, 30);
});
