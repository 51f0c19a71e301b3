import { assert, assertEquals } from "@std/assert";
import { PendingMap } from "@raftkv/core";
import * as fc from "fast-check";
import { HEAP_MEASURING_FLAGS } from "../support/probes/heap.ts";
import { runOrThrow } from "../../tools/run.ts";

Deno.test("PendingMap behaves like a built-in Map and lists its entries in key order", async () => {
  // Many of these share a slot.
  const someKey = fc.tuple(fc.nat(3), fc.nat(3)).map(([low, high]) => low + high * 1_024);
  const someStep = fc.record({ key: someKey, isSet: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(someStep, { maxLength: 100 }), (steps) => {
      const map = new PendingMap<number, object>();
      const model = new Map<number, object>();
      for (const [value, { key, isSet }] of steps.entries()) {
        if (isSet) map.set(key, { value });
        else assertEquals(map.take(key), model.get(key));
        if (isSet) model.set(key, { value });
        else model.delete(key);
        assertEquals(map.get(key), model.get(key));
        assertEquals(map.size, model.size);
      }
      assertEquals(map.entries(), [...model].toSorted(([a], [b]) => a - b));
    }),
    { numRuns: 300 },
  );
});

Deno.test("a long-lived PendingMap retains no memory for finished requests, unlike a built-in Map", async () => {
  const script = new URL("./pending_map_churn.ts", import.meta.url).href;
  const args = ["run", "--quiet", "--no-check", "--no-prompt", HEAP_MEASURING_FLAGS, script];
  const { pendingMegabytes, mapMegabytes } = JSON.parse(await runOrThrow(Deno.execPath(), args));
  assertEquals(pendingMegabytes, 0);
  // It shows that garbage would have been found.
  assert(mapMegabytes > 4, `${mapMegabytes} MB`);
});
