// The entries of a recovered log stay in their segments' bytes, and read like an array.

import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  type Entry,
  iterateRecoveredEntries,
  type NodeId,
  recoveredEntryCount,
} from "@raftkv/core/raft";
import { openStore } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import fc from "fast-check";
import { batchOf, entriesOf } from "../support/storage/fixtures.ts";

Deno.test("a log with replaced entries in many segments is recovered as it was written", async () => {
  const batch = fc.record({ replaced: fc.nat(12), added: fc.integer({ min: 1, max: 9 }) });
  const property = fc.asyncProperty(fc.array(batch), fc.nat(20), async (batches, afterIndex) => {
    const options = { clusterId: "c", nodeId: "n1" as NodeId, vfs: new MemoryVfs() };
    const store = await openStore("data", { ...options, segmentBytesMax: 600 });
    const written: Entry[] = [];
    for (const [at, { replaced, added }] of batches.entries()) {
      const kept = Math.max(0, written.length - replaced);
      const entries = entriesOf(at + 1, { first: kept + 1, last: kept + added });
      written.splice(kept, Infinity, ...entries);
      await store.append(batchOf(entries));
    }
    await store.close();
    const reopened = await openStore("data", options);
    const { recovered } = reopened;
    await reopened.close();
    // A program may pass a copy of the state to a replica.
    for (const state of [recovered, { ...recovered }]) {
      assertEquals(recoveredEntryCount(state), written.length);
      assertEquals([...iterateRecoveredEntries(state, afterIndex)], written.slice(afterIndex));
      assertEquals(state.entries, written);
      assertStrictEquals(state.entries, recovered.entries);
    }
  });
  await fc.assert(property, { numRuns: 40 });
});
