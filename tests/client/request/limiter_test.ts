import { assertEquals, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { Limiter } from "../../../client/time/limiter.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

const sleep = (time: VirtualTime, ms: number) => new Promise<void>((end) => time.after(ms, end));

Deno.test("queued calls all succeed in order, even if the whole burst takes longer than their timeout", async () => {
  const time = new VirtualTime();
  const limiter = new Limiter({ timers: time, slots: 2 });
  const starts = await time.run(
    Promise.all(Array.from({ length: 6 }, () =>
      limiter.run({ timeoutMs: 100 }, async () => {
        const startMs = time.nowMs();
        await sleep(time, 80);
        return startMs;
      }))),
  );
  assertEquals([starts, limiter.isIdle, time.pending], [[0, 0, 80, 80, 160, 160], true, 0]);
});

Deno.test("a call in a stalled queue rejects at its timeout, or when its signal aborts", async () => {
  const time = new VirtualTime();
  const limiter = new Limiter({ timers: time, slots: 1 });
  const first = limiter.run({ timeoutMs: Infinity }, () => sleep(time, 500));
  const never = () => Promise.reject(new Error("It has run"));
  const caller = new AbortController();
  const aborted = limiter.run({ timeoutMs: 100, signal: caller.signal }, never);
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  const late = await assertRejects(() => time.run(limiter.run({ timeoutMs: 100 }, never)), KvError);
  assertEquals([late.outcome, time.nowMs()], ["not_applied", 100]);
  await time.run(first);
  assertEquals(limiter.isIdle, true);
});

Deno.test("a call that gets its slot only as its time ends is not begun", async () => {
  const time = new VirtualTime();
  const limiter = new Limiter({ timers: time, slots: 1 });
  const failing = () => sleep(time, 100).then(() => Promise.reject(new Error("No response")));
  const first = limiter.run({ timeoutMs: 100 }, failing).catch(() => {});
  const late = limiter.run({ timeoutMs: 100 }, () => Promise.reject(new Error("It has run")));
  await assertRejects(() => time.run(late), KvError, "Gave up after 100 ms: Earlier requests");
  await first;
  assertEquals(limiter.isIdle, true);
});
