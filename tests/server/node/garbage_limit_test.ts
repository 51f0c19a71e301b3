// When a node collects the garbage of its process.

import { assertEquals } from "@std/assert";
import { systemResources } from "../../../server/host/system_resources.ts";
import { createGarbageLimit } from "../../../server/node/garbage_limit.ts";
import { until } from "../../support/harness/until.ts";

const MIB = 2 ** 20;

/** Returns at which of the samples, in MiB, a process of 1 GiB collects. That leaves `liveMiB`. */
function collectionsIn(
  samples: readonly [resident: number, heap: number, buffers?: number][],
  liveMiB = 100,
) {
  const collections: number[] = [];
  let [at, residentMiB, heapMiB, bufferMiB] = [0, 0, 0, 0];
  const part = createGarbageLimit({
    usage: () => ({
      residentBytes: residentMiB * MIB,
      heapUsedBytes: heapMiB * MIB,
      bufferBytes: bufferMiB * MIB,
    }),
    collectGarbage() {
      collections.push(at);
      heapMiB = liveMiB;
    },
  }, { memoryBytes: 1_024 * MIB });
  for ([at, [residentMiB, heapMiB, bufferMiB = 0]] of samples.entries()) part.onCycle!(at * 50);
  return collections;
}

Deno.test("a node collects garbage only once its process uses three quarters of its memory", () => {
  assertEquals(collectionsIn([[300, 100], [767, 500], [768, 500]]), [2]);
});

Deno.test("a node that is short of memory collects again only after its heap has grown", () => {
  assertEquals(collectionsIn([[900, 100], [900, 214], [900, 215], [900, 200], [900, 215]]), [2, 4]);
});

Deno.test("buffers count as garbage like the heap", () => {
  assertEquals(collectionsIn([[900, 100, 500], [900, 100, 614], [900, 100, 615]]), [2]);
});

Deno.test("a heap without garbage is collected once, and not at every check", () => {
  assertEquals(collectionsIn([[300, 100], [900, 500], [900, 510], [900, 800]], 500), [1]);
});

Deno.test("the real host collects garbage, and adds no global for that", async () => {
  const reference = new WeakRef({});
  await until("the object to be collected", () => {
    systemResources.collectGarbage();
    return reference.deref() === undefined;
  });
  assertEquals("gc" in globalThis, hadGlobal);
});

const hadGlobal = "gc" in globalThis;
