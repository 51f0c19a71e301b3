// Mistakes in the options of the methods for queues.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { RaftKV } from "@raftkv/embed";

Deno.test("a misspelled or misplaced name of a queue fails, and leaves the default queue alone", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 600_000 });
  await kv.enqueue("for another listener");
  const mistakes = [[{ queu: "mail" }, 'Unknown option "queu"'], ["mail", "must be an object"]];
  for (const [options, reason] of mistakes as [never, string][]) {
    await assertRejects(() => kv.listenQueue(() => {}, options), TypeError, reason);
    await assertRejects(() => kv.queueStats(options), TypeError, reason);
    assertThrows(() => kv.failedMessages(options), TypeError, reason);
  }
  assertEquals((await kv.queueStats()).ready, 1);
});

Deno.test("an onError that throws ends the listener, which first stores the failed attempt", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 600_000 });
  const fail = (message: string) => () => {
    throw new RangeError(message);
  };
  await kv.enqueue("job", { backoffSchedule: [3_600_000] });
  const listening = kv.listenQueue(fail("of the handler"), { onError: fail("of onError") });
  await assertRejects(() => listening, RangeError, "of onError");
  const { delayed, running } = await kv.queueStats();
  assertEquals({ delayed, running }, { delayed: 1, running: 0 });
});
