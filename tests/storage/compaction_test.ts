// Batches that are written while a compaction removes segments.

import { assertEquals, assertGreater } from "@std/assert";
import { type LogIndex, recoveredLastIndex } from "@raftkv/core/raft";
import { pcg32 } from "@raftkv/core/random";
import { MemoryVfs } from "@raftkv/storage/memory";
import { vfsWithLatency } from "@raftkv/sim";
import { batchOf, entriesOf, snapshotPointOf } from "../support/storage/fixtures.ts";
import { openOn } from "./workload.ts";
import { heavy } from "../support/heavy.ts";

Deno.test(
  "batches and compactions at the same time leave a whole log after a power cut",
  heavy,
  async () => {
    let overtakenCount = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const [disk, random] = [new MemoryVfs(), pcg32(seed)];
      let isCut = false;
      const wait = async () => {
        for (let turns = 30 * random() ** 2; turns > 0; turns--) await null;
        if (isCut) await new Promise(() => {});
      };
      const store = await openOn(vfsWithLatency(disk, wait));
      const write = (first: number) =>
        store.append(batchOf(entriesOf(1, { first, last: first + 4 })));
      for (let first = 1; first < 200; first += 5) await write(first);
      for (const index of [180, 190]) await store.saveSnapshot(snapshotPointOf(index, 1), []);

      let isCompacted = false;
      void Promise.all([100, 180].map((index) => store.compact(index as LogIndex)))
        .then(() => isCompacted = true);
      const last = 200 + 5 * seed;
      for (let first = 201; first < last; first += 5) await write(first);
      if (!isCompacted) overtakenCount++;
      isCut = true;
      disk.crash(random);

      const reopened = await openOn(disk);
      assertEquals(recoveredLastIndex(reopened.recovered), last);
      const range = { first: 181 as LogIndex, last: last as LogIndex, bytesMax: Infinity };
      assertEquals(await reopened.readEntries(range), entriesOf(1, { first: 181, last }));
      await reopened.close();
    }
    assertGreater(overtakenCount, 0);
  },
);
