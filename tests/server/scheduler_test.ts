// Long work shares one budget and lets sockets in. Counted, not timed.

import { assert, assertEquals } from "@std/assert";
import { Scheduler, WORK_BETWEEN_POLLS_MS } from "../../server/scheduler.ts";
import { ThreadTimePacer } from "../../server/flow/pacer.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { hostWithClock } from "../support/host.ts";

const { scheduler } = systemHost;

/** Runs a slice for each letter, capitals in the prompt lane. Returns their order, with `|` for a poll. */
function traceOf(slices: string, eachMs: number, extraMsOf: Record<string, number> = {}): string {
  let [nowMs, trace] = [0, ""];
  const due: (() => void)[] = [];
  const later = (callback: () => void) => void due.push(callback);
  const subject = new Scheduler({
    nowMs: () => nowMs,
    afterMicrotasks: later,
    afterTurn: later,
    afterPoll: (callback, restMs) => {
      trace += "|" + ".".repeat(restMs);
      later(callback);
    },
  });
  for (const name of slices) {
    subject.defer(() => {
      assert(!subject.isSpent);
      if (name in extraMsOf) subject.extend(extraMsOf[name]!);
      trace += name;
      nowMs += eachMs;
    }, name < "a" ? "prompt" : "bulk");
  }
  for (const callback of due) callback();
  assert(subject.isSpent);
  return trace;
}

Deno.test("deferred tasks share one time budget between two I/O polls", () => {
  assertEquals(traceOf("abcde", WORK_BETWEEN_POLLS_MS / 2), "ab|cd|e");
});

Deno.test("a task that exceeds the time budget is followed by a pause as long as the excess", () => {
  assertEquals(traceOf("ab", WORK_BETWEEN_POLLS_MS + 2), "a|..b|..");
});

Deno.test("a task with an extended budget is followed by an I/O poll, and pauses only for time beyond the extension", () => {
  assertEquals(traceOf("abc", WORK_BETWEEN_POLLS_MS + 2, { a: 5, b: 1 }), "a|b|.c|..");
});

Deno.test("the prompt and bulk queues alternate", () => {
  assertEquals(traceOf("abcXY", WORK_BETWEEN_POLLS_MS), "X|a|Y|b|c|");
});

Deno.test("a socket read completes within a few time slices while 32 CPU-bound tasks run", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
  using server = await listener.accept();
  let [slices, isRead] = [0, false];
  const read = server.read(new Uint8Array(1)).then(() => isRead = true);
  await Promise.all(Array.from({ length: 32 }, async () => {
    for (await scheduler.pause(); !isRead; await scheduler.pause()) {
      if (++slices === 2) void client.write(new Uint8Array(1));
      for (const endMs = performance.now() + WORK_BETWEEN_POLLS_MS; performance.now() < endMs;);
    }
  }));
  await read;
  assert(slices < 30, `${slices} slices`);
});

Deno.test("Pacer runs callbacks immediately until they exceed the budget, then defers them in order per client", async () => {
  let nowMs = 0;
  const pacer = new ThreadTimePacer(hostWithClock({ nowMs: () => nowMs }));
  const [busy, ran] = [{}, [] as string[]];
  pacer.run(() => nowMs += 2 * WORK_BETWEEN_POLLS_MS, busy);
  pacer.run(() => ran.push("second"), busy);
  nowMs += 2 * WORK_BETWEEN_POLLS_MS;
  pacer.run(() => ran.push("third"), busy);
  pacer.run(() => ran.push("other"));
  assertEquals(ran, ["other"]);
  await new Promise<void>((resolve) => pacer.run(resolve, busy));
  assertEquals(ran, ["other", "second", "third"]);
});
