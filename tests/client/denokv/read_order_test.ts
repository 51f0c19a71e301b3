// A read sees the writes to its keys that began before it on the same handle, as with Deno's own database.

/// <reference lib="deno.unstable" />

import { setImmediate } from "node:timers/promises";
import { assertEquals, assertRejects } from "@std/assert";
import * as fc from "fast-check";
import { MUTATION_TYPE } from "@raftkv/core/kv-connect";
import { type DenoKv, KvError } from "@raftkv/denokv";
import { encodeKey } from "@raftkv/denokv/key";
import { writtenRangeOf } from "../../../client/denokv/key_range.ts";
import { PendingRanges } from "../../../client/denokv/pending_ranges.ts";
import { Members } from "../../server/embed/member/members.ts";
import { type Intercept, refusal } from "../../support/client/intercepted_client.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";
import { type TransportTest, variantsOf } from "./transports.ts";

const PATIENT = { timeoutMs: 600_000 };

/** Registers a test without and with the WebSocket. */
function onBothTransports(name: string, body: TransportTest): void {
  for (const variant of variantsOf(name, body)) Deno.test(...variant);
}

/** Starts each kind of write together with each kind of read, and returns what the reads have seen. */
async function readsAfterWrites(
  kv: Pick<
    Deno.Kv,
    "set" | "get" | "watch" | "getMany" | "list" | "delete" | "atomic" | "commitVersionstamp"
  >,
) {
  const writes = [
    () => kv.set(["a", 1], "x".repeat(40_000)),
    () => kv.delete(["a", 1]),
    () => kv.atomic().set(["b"], 0).set(["a", 1], "y").commit(),
    () => kv.set(["a", kv.commitVersionstamp()], "z"),
  ];
  const seen = [];
  for (const write of writes) {
    const [, one, many, listed, watched] = await Promise.all([
      write(),
      kv.get(["a", 1]),
      kv.getMany([["c"], ["a", 1]]),
      Array.fromAsync(kv.list({ prefix: ["a"] })),
      firstOf(kv.watch([["a", 1]])),
    ]);
    seen.push([one, ...many, ...listed, ...watched].map(({ value }) => String(value).slice(0, 4)));
  }
  return seen;
}

async function firstOf<T>(stream: ReadableStream<T>): Promise<T> {
  const reader = stream.getReader();
  const { value } = await reader.read();
  await reader.cancel();
  return value!;
}

async function assertLikeDeno(kv: DenoKv): Promise<void> {
  using reference = await Deno.openKv(":memory:");
  assertEquals(await readsAfterWrites(kv), await readsAfterWrites(reference));
}

onBothTransports("reads see the writes that were started before them", async (transport) => {
  await using store = await transport.openStore(PATIENT);
  await assertLikeDeno(store);
  await using client = await transport.openClient(
    store,
    { ...PATIENT, database: "other" } as object,
  );
  await assertLikeDeno(client);
});

Deno.test("reads on a member see the writes that were started before them", heavy, async () => {
  await using members = new Members();
  await assertLikeDeno(await (await members.start(0)).openKv());
});

onBothTransports(
  "only a read of a pending write's keys waits, also if that write fails",
  async (transport) => {
    await using store = await transport.openStore(PATIENT);
    const released = Promise.withResolvers<void>();
    const intercept: Intercept = (url, send) =>
      url.includes("atomic_write")
        ? released.promise.then(() => refusal("permission_denied"))
        : send();
    await using kv = await transport.openClient(store, { ...PATIENT, intercept });
    const write = assertRejects(
      () => kv.atomic().set(["a", 1], 1).deletePrefix(["b"]).commit(),
      KvError,
    );
    let ended = 0;
    const waiting = [kv.get(["a", 1]), kv.get(["b", 1]), kv.count({ prefix: ["a"] })]
      .map((read) => read.then(() => ended++));
    await Promise.all([kv.getMany([["a"], ["a", 1, 1], ["b"]]), kv.count({ prefix: ["a", 1] })]);
    await kv.get(["c"]);
    assertEquals(ended, 0);
    released.resolve();
    await Promise.all([write, ...waiting]);
  },
);

Deno.test("PendingRanges makes a read wait for the same writes as a scan of all would", async () => {
  const key = fc.array(fc.constantFrom("a", "b"), { minLength: 1, maxLength: 2 }).map(encodeKey);
  const step = fc.oneof(
    fc.record({ written: key, isPrefix: fc.boolean() }),
    fc.record({ start: key, end: key }),
    fc.record({ ended: fc.nat(5) }),
  );
  await fc.assert(fc.property(fc.array(step, { size: "medium" }), async (steps) => {
    const pending = new PendingRanges(new VirtualTime());
    const writes: { start: string; end: string; finish: () => void; hasEnded: boolean }[] = [];
    const reads: { needed: typeof writes; hasEnded: boolean }[] = [];
    for (const each of steps) {
      if ("written" in each) {
        const { written: key, isPrefix } = each;
        const { promise, resolve: finish } = Promise.withResolvers<void>();
        pending.add(
          [writtenRangeOf({ mutationType: MUTATION_TYPE[isPrefix ? "deletePrefix" : "set"], key })],
          promise,
        );
        const [start, end] = isPrefix ? [`${key}\0`, `${key}\xff`] : [key, `${key}\0`];
        writes.push({ start, end, finish, hasEnded: false });
      } else if ("start" in each) {
        const [start, end] = [each.start, `${each.end}\0`];
        if (start >= end) continue;
        const needed = writes.filter((write) => write.start < end && start < write.end);
        const read = { needed, hasEnded: false };
        void Promise.resolve(pending.endOfCallsIn([{ start, end }])).then(() =>
          read.hasEnded = true
        );
        reads.push(read);
      } else if (each.ended < writes.length) {
        Object.assign(writes[each.ended]!, { hasEnded: true }).finish();
      }
      await setImmediate();
      assertEquals(
        reads.map(({ hasEnded }) => hasEnded),
        reads.map(({ needed }) => needed.every(({ hasEnded }) => hasEnded)),
      );
    }
  }));
});
