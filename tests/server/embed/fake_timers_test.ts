// An embedded store opens in a program whose tests have replaced the global timers.

import { assertEquals, assertExists } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

const MIB = 2 ** 20;

/** Replaces `setTimeout` with timers that never fire, until the result is disposed. */
function freezeTimers(): Disposable {
  const { setTimeout } = globalThis;
  const neverFiring = () => {
    const timer = setTimeout(() => {});
    clearTimeout(timer);
    return timer;
  };
  Object.assign(globalThis, { setTimeout: neverFiring });
  return { [Symbol.dispose]: () => void Object.assign(globalThis, { setTimeout }) };
}

Deno.test("RaftKV.open resolves under fake timers, and the store has its id", async () => {
  using _timers = freezeTimers();
  await using kv = await RaftKV.open({ directory: ":memory:" });
  const health = await kv.node.fetch(new Request(`${kv.node.url}/health`));
  assertExists(health.headers.get("raftkv-store"));
  assertEquals((await kv.put("a", 1)).version, 1);
});

Deno.test("RaftKV.openKv resolves under fake timers", async () => {
  using _timers = freezeTimers();
  await using kv = await RaftKV.openKv({ directory: ":memory:" });
  assertEquals((await kv.set(["a"], 1)).ok, true);
});

Deno.test("a store that is reopened under fake timers has its new quota at once", async () => {
  using directory = new TemporaryDirectory();
  using _timers = freezeTimers();
  for (const quotaBytes of [MIB, 4 * MIB, 2 * MIB]) {
    await using kv = await RaftKV.open({ directory: directory.path, quotaBytes });
    assertEquals((await kv.status()).memory?.quotaBytes, quotaBytes);
  }
});
