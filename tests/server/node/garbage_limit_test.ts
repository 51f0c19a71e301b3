// When a node collects the garbage of its process.

import { assertEquals } from "@std/assert";
import { createGarbageLimit } from "../../../server/node/garbage_limit.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { heavy } from "../../support/heavy.ts";

const MIB = 2 ** 20;

/** Returns at which of the samples, in MiB, a process of 1 GiB collects. */
function collectionsIn(
  samples: readonly [resident: number, heap: number, buffers?: number][],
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
    },
  }, { memoryBytes: 1_024 * MIB });
  for ([at, [residentMiB, heapMiB, bufferMiB = 0]] of samples.entries()) part.onCycle!(at * 50);
  return collections;
}

Deno.test("a node collects garbage only once its process uses three quarters of its memory", () => {
  assertEquals(collectionsIn([[300, 100], [767, 500], [768, 500]]), [2]);
});

Deno.test("a node that is short of memory collects again only after its heap has grown", () => {
  assertEquals(collectionsIn([[900, 100], [900, 214], [900, 215], [900, 100], [900, 215]]), [2, 4]);
});

Deno.test("buffers count as garbage like the heap", () => {
  assertEquals(collectionsIn([[900, 100, 500], [900, 100, 614], [900, 100, 615]]), [2]);
});

Deno.test("a heap without garbage is collected once, and not at every check", () => {
  assertEquals(collectionsIn([[300, 100], [900, 500], [900, 510], [900, 800]]), [1]);
});

Deno.test("the real host collects old garbage, but not within the call", heavy, async () => {
  const module = new URL("../../../server/host/system_resources.ts", import.meta.url);
  // The program drops 40 MB of old objects, and goes on with little work until they are gone.
  const program = `
    import { systemResources } from "${module}";
    const isKept = () => systemResources.usage().heapUsedBytes > 40e6;
    let objects = Array.from({ length: 400 }, () => new Array(12_500).fill(0.5));
    gc();
    objects = null;
    systemResources.collectGarbage();
    const results = [isKept()];
    for (let turn = 0; turn < 3_000 && isKept(); turn++) {
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    console.log(JSON.stringify([...results, isKept()]));`;
  const output = await runOrThrow(Deno.execPath(), [
    "eval",
    "--v8-flags=--expose-gc,--no-memory-reducer",
    program,
  ]);
  assertEquals(JSON.parse(output), [true, false]);
});
