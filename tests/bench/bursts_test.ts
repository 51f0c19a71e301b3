// How the benchmark of bursts judges, and that its clients speak the node's protocols.

import { assertEquals, assertRejects } from "@std/assert";
import { type Answer, faultsOf } from "../../bench/bursts/burst.ts";
import { WRITERS } from "../../bench/bursts/writers.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { heavy } from "../support/heavy.ts";

function servedAt(revision: number, valueBytes = 1): Answer {
  return { revision, valueBytes, ms: 1 };
}

Deno.test("faultsOf accepts puts of different connections being applied in any order", () => {
  assertEquals(faultsOf([[servedAt(2), servedAt(4)], [servedAt(1), servedAt(3)]]), []);
});

Deno.test("faultsOf reports failed puts, and still detects reordered puts on the same connection", () => {
  const failed = { failure: "late", valueBytes: 1, ms: 1 };
  assertEquals(faultsOf([[servedAt(2), failed, servedAt(1, 8)], [failed]]), [
    "2 failed (late)",
    "1 of 8 B overtook one of 1 B",
  ]);
});

Deno.test(
  "each protocol's benchmark writer returns a put's revision, and rejects an invalid put",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const node = await site.start();
    const kv = site.connect(node);
    for (const [protocol, open] of Object.entries(WRITERS)) {
      const { revision } = await kv.put("key", protocol);
      using writer = await open(node.url, 60_000);
      const revisions = await Promise.all([writer.put("key", "a"), writer.put("key", "b")]);
      assertEquals(revisions, [revision + 1, revision + 2], protocol);
      await assertRejects(() => writer.put("", "c"));
    }
  },
);
