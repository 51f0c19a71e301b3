// Waiting continues through an outage; a held lock is lost when its lease may have expired.

import { assert, assertEquals, assertInstanceOf, assertRejects } from "@std/assert";
import { ClaimLostError, connect, type Kv, KvError } from "@raftkv/client";
import { FakeQueue } from "../../support/client/fake_queue.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";

const QUEUE = "raftkv/locks/job/";
const TTL = 5;

function stage() {
  const time = new VirtualTime();
  const store = new FakeQueue();
  const kv = connect({
    endpoints: [store.url],
    discover: false,
    fetch: store.fetch,
    timers: time,
    random: () => 0.5,
  });
  return { time, store, kv };
}

/** Waits for the next moment, in which everything that is due has ended. */
const aMoment = (time: VirtualTime) =>
  time.run(new Promise<void>((resolve) => void time.after(1, resolve)));

const lock = (kv: Kv) => kv.lock("job", { ttl: TTL });

Deno.test("a lock waiter keeps its place in the queue through an outage", heavy, async () => {
  const { time, store, kv } = stage();
  store.seize(`${QUEUE}other`);
  const waiting = lock(kv);
  time.after(10_000, () => store.fail());
  time.after(300_000, () => store.recover());
  time.after(310_000, () => store.free(`${QUEUE}other`));
  const held = await time.run(waiting);
  assertEquals([time.nowMs(), store.granted, held.signal.aborted], [310_000, 1, false]);
  assertEquals([...store.keys.keys()], [held.key]);
  await kv.close();
  assertEquals(time.pending, 0);
});

Deno.test("lock() called during an outage acquires the lock once the outage ends", async () => {
  const { time, store, kv } = stage();
  store.fail();
  const waiting = lock(kv);
  time.after(100_000, () => store.recover());
  const held = await time.run(waiting);
  await aMoment(time);
  assertEquals(held.signal.aborted, false, "its lease was granted long after it was asked for");
  assert(time.nowMs() <= 101_000, `${time.nowMs()} ms`);
  await kv.close();
});

Deno.test("lock() survives an outage between granting its lease and writing its key", async () => {
  const { time, store, kv } = stage();
  store.onGrant = () => store.fail();
  const waiting = lock(kv);
  time.after(100_000, () => store.recover());
  const held = await time.run(waiting);
  assertEquals([store.granted, [...store.keys.keys()]], [1, [held.key]]);
  await kv.close();
});

Deno.test("a lock waiter whose lease expires rejoins the queue with a new lease", async () => {
  const { time, store, kv } = stage();
  store.seize(`${QUEUE}other`);
  const waiting = lock(kv);
  time.after(10_000, () => store.expire());
  time.after(20_000, () => store.free(`${QUEUE}other`));
  const held = await time.run(waiting);
  assertEquals([time.nowMs(), store.granted, held.signal.aborted], [20_000, 2, false]);
  await kv.close();
});

Deno.test("a held lock is reported lost within its TTL in an outage, and can be acquired again afterwards", async () => {
  const { time, store, kv } = stage();
  const first = await time.run(lock(kv));
  const lost = new Promise((resolve) => first.signal.addEventListener("abort", resolve));
  store.fail();
  await time.run(lost);
  assert(time.nowMs() <= TTL * 1_000, `${time.nowMs()} ms`);
  assertInstanceOf(first.signal.reason, ClaimLostError);
  assertEquals(first.signal.reason.kind, "unreachable");
  time.after(60_000, () => {
    store.recover();
    store.expire();
  });
  await time.run(first[Symbol.asyncDispose]());
  const second = await time.run(lock(kv));
  assert(second.token > first.token);
  assertEquals(second.signal.aborted, false);
  await kv.close();
});

Deno.test("lock() that times out in an outage reports an unresponsive store, not another holder", async () => {
  const { time, store, kv } = stage();
  store.fail();
  const given = kv.lock("job", { ttl: TTL, timeoutMs: 30_000 });
  const error = await time.run(assertRejects(() => given, KvError, "The store did not respond"));
  assertEquals([error.code, time.nowMs() <= 32_000], ["timeout", true]);
  const giveUp = new AbortController();
  time.after(5_000, () => giveUp.abort(new DOMException("Enough", "AbortError")));
  const ended = kv.lock("job", { ttl: TTL, signal: giveUp.signal });
  await time.run(assertRejects(() => ended, DOMException, "Enough"));
  await kv.close();
});

Deno.test("a lease requested during a long outage is not already expired when it is granted", async () => {
  const { time, store, kv } = stage();
  store.fail();
  time.after(100_000, () => store.recover());
  const lease = await time.run(kv.lease({ ttl: TTL, timeoutMs: Infinity }));
  await aMoment(time);
  assertEquals(lease.signal.aborted, false);
  await kv.close();
});

Deno.test("a waiter gets a lock that is released between listing the holder and watching it", async () => {
  const { time, store, kv } = stage();
  const other = `${QUEUE}other`;
  store.seize(other);
  // Between the list that shows the holder and the watch that waits for its end.
  store.onList = () => store.keys.has(other) && store.free(other);
  const held = await time.run(lock(kv));
  assertEquals([[...store.keys.keys()], held.signal.aborted], [[held.key], false]);
  await kv.close();
});

Deno.test("a lease is reported lost before the server can expire it, even with slow responses", async () => {
  for (const answers of [1, 2, 3]) {
    const { time, store } = stage();
    let [taken, takenMs] = [0, 0];
    const kv = connect({
      endpoints: [store.url],
      discover: false,
      timers: time,
      random: () => 0.5,
      fetch: async (url, init) => {
        if (url.includes("/leases") && taken < answers) {
          [taken, takenMs] = [taken + 1, time.nowMs()];
        } else if (taken > 0) {
          return await new Promise((_, reject) =>
            init.signal?.addEventListener("abort", () => reject(new Error("Given up")))
          );
        }
        const answer = await store.fetch(url, init);
        await new Promise<void>((resolve) => void time.after(4_000, resolve));
        return answer;
      },
    });
    const lease = await time.run(kv.lease({ ttl: 15 }));
    await time.run(new Promise((resolve) => lease.signal.addEventListener("abort", resolve)));
    assertEquals(taken, answers);
    assert(
      time.nowMs() <= takenMs + 15_000,
      `${time.nowMs() - takenMs} ms after ${answers} answers`,
    );
    await time.run(kv.close());
  }
});

Deno.test("a watch resumes after an outage without an error or an extra event", async () => {
  const { time, store, kv } = stage();
  store.seize("a");
  const events = kv.watch({ key: "a" });
  const next = events.next();
  time.after(1_000, () => store.fail());
  time.after(300_000, () => store.recover());
  time.after(310_000, () => store.free("a"));
  assertEquals((await time.run(next)).value?.type, "delete");
  await time.run(events.return());
  await kv.close();
});
