// A closed node leaves nothing that Deno's sanitizers would blame on a program's tests.

import { assertEquals } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { systemHost } from "../../../server/host/system_host.ts";

Deno.test("closing an embedded node while its scheduler is throttled leaks no timer", {
  sanitizeOps: true,
}, async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 });
  assertEquals((await kv.put("a", 1)).version, 1);
  await systemHost.scheduler.pause();
  // This slice overdraws the budget, so the longest rest follows it.
  for (const endMs = performance.now() + 30; performance.now() < endMs;);
});
