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
  assertEquals((await kv.queueStats(false as never)).ready, 1);
});
