// The reserved space for deletes on a full disk.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type Storage, StorageFullError } from "@raftkv/core";
import { pcg32 } from "@raftkv/core/random";
import { openStore, snapshotName } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import {
  batchOf,
  entriesOf,
  entryOf,
  fakeSnapshotBytes,
  hardStateOf,
  slicesOf,
  snapshotPointOf,
} from "../support/storage/fixtures.ts";
import { append, differenceFrom, EMPTY, IDENTITY, openOn, PATH } from "./workload.ts";
import { heavy } from "../support/heavy.ts";

const RESERVE_BYTES = 200_000;

function openWithReserve(vfs: MemoryVfs): Promise<Storage> {
  const pause = () => Promise.resolve();
  // An eighth of that is preallocated, too little for a large batch.
  const segmentBytesMax = RESERVE_BYTES;
  return openStore(PATH, { ...IDENTITY, vfs, pause, segmentBytesMax, reserveBytes: RESERVE_BYTES });
}

function large(index: number) {
  return batchOf([{ ...entryOf(index, 1), payload: new Uint8Array(30_000).fill(7) }]);
}

Deno.test("an append on a full disk uses the reserved space and sets isShortOfRoom", async () => {
  const vfs = new MemoryVfs();
  const store = await openWithReserve(vfs);
  assert(vfs.fileNames(PATH).includes("reserve"));
  await store.append(batchOf([entryOf(1, 1)], hardStateOf(1, "n1")));
  assertEquals(store.isShortOfRoom, false);
  vfs.capacityBytes = vfs.usedBytes + 10;
  await store.append(large(2));
  assertEquals([store.isShortOfRoom, vfs.fileNames(PATH).includes("reserve")], [true, false]);
  for (let index = 3; index <= 6; index++) await store.append(large(index));
  vfs.crash();
  const reopened = await openOn(vfs);
  assertEquals(reopened.recovered.entries.length, 6);
  await reopened.close();
});

Deno.test("the older snapshot and its log are removed before the reserved space is used", async () => {
  const vfs = new MemoryVfs();
  const store = await openStore(PATH, {
    ...IDENTITY,
    vfs,
    pause: () => Promise.resolve(),
    segmentBytesMax: 2_000,
    reserveBytes: 20_000,
  });
  for (let index = 1; index <= 200; index++) {
    await store.append(batchOf([entryOf(index, 1)]));
    if (index % 80 === 0) {
      await store.saveSnapshot(snapshotPointOf(index, 1), slicesOf(fakeSnapshotBytes(index)));
    }
  }
  const snapshots = () => vfs.fileNames(PATH).filter((name) => name.startsWith("snapshot"));
  assertEquals(snapshots().length, 2);
  vfs.capacityBytes = vfs.usedBytes;
  for (let index = 201; index <= 260; index++) await store.append(batchOf([entryOf(index, 1)]));
  assertEquals([snapshots().length, store.isShortOfRoom], [1, false]);
  vfs.crash();
  const { recovered } = await openOn(vfs);
  assertEquals([recovered.snapshot?.last.index, recovered.entries.at(-1)], [160, entryOf(260, 1)]);
});

Deno.test("once the reserved space is used up, append throws StorageFullError until space is freed", async () => {
  const vfs = new MemoryVfs();
  const store = await openWithReserve(vfs);
  await store.append(batchOf([entryOf(1, 1)]));
  vfs.capacityBytes = vfs.usedBytes;
  let index = 2;
  await assertRejects(async () => {
    for (; index < 20; index++) await store.append(large(index));
  }, StorageFullError);
  assert(index > 6, `${index} found room`);
  vfs.capacityBytes = Number.POSITIVE_INFINITY;
  await store.append(large(index));
  vfs.crash();
  const reopened = await openOn(vfs);
  assertEquals(reopened.recovered.entries.length, index);
  await reopened.close();
});

Deno.test("reclaimRoom recreates the reserve file only when twice its size is free", async () => {
  const vfs = new MemoryVfs();
  const store = await openWithReserve(vfs);
  vfs.capacityBytes = vfs.usedBytes;
  await store.append(large(1));
  for (const factor of [0, 1, 1.9]) {
    vfs.capacityBytes = vfs.usedBytes + factor * RESERVE_BYTES;
    assertEquals([await store.reclaimRoom(), store.isShortOfRoom], [false, true], `${factor}`);
    assert(!vfs.fileNames(PATH).some((name) => name.startsWith("reserve")));
  }
  vfs.capacityBytes = vfs.usedBytes + 2 * RESERVE_BYTES;
  assertEquals([await store.reclaimRoom(), store.isShortOfRoom], [true, false]);
  assertEquals(vfs.readFile(PATH, "reserve").length, RESERVE_BYTES);
  await store.append(large(2));
  assertEquals(store.isShortOfRoom, false);
  await store.close();
});

Deno.test("a store opened on a nearly full disk sets isShortOfRoom, recovers its entries and accepts a small append", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs);
  await store.append(batchOf(entriesOf(1, { first: 1, last: 9 })));
  await store.close();
  vfs.capacityBytes = vfs.usedBytes + 1_000;
  const full = await openWithReserve(vfs);
  assertEquals([full.isShortOfRoom, full.recovered.entries.length], [true, 9]);
  await full.append(batchOf([entryOf(10, 1)]));
  vfs.capacityBytes = Number.POSITIVE_INFINITY;
  assert(await full.reclaimRoom());
  await full.close();
});

Deno.test("openStore recreates a wrong-sized or partial reserve file, and deletes it if no reserve is configured", async () => {
  for (const name of ["reserve", "reserve.part", "reserve.new"]) {
    const vfs = new MemoryVfs();
    vfs.writeFile(PATH, { name, bytes: new Uint8Array(50) });
    const store = await openWithReserve(vfs);
    assertEquals(vfs.readFile(PATH, "reserve").length, RESERVE_BYTES);
    assertEquals(vfs.fileNames(PATH).filter((each) => each.startsWith("reserve.")), []);
    await store.close();
    await (await openOn(vfs)).close();
    assert(!vfs.fileNames(PATH).includes("reserve"));
  }
});

Deno.test(
  "a power cut at any step while the disk fills up loses no acknowledged write",
  heavy,
  async () => {
    for (let stopAt = 0; stopAt < 60; stopAt++) {
      const vfs = new MemoryVfs();
      const store = await openWithReserve(vfs);
      vfs.capacityBytes = vfs.usedBytes + 5_000;
      let operations = 0;
      vfs.beforeOperation = () => {
        if (operations++ === stopAt) throw new Error("The power is gone");
      };
      let model = EMPTY;
      let next = model;
      try {
        for (let n = 1; n <= 8; n++) {
          const step = append(entriesOf(1, { first: n * 40 - 39, last: n * 40 }));
          next = step.after(model);
          await step.run(store);
          model = next;
        }
        await store.reclaimRoom();
      } catch {
        // The model holds the state acknowledged by then.
      }
      vfs.beforeOperation = () => {};
      vfs.crash(pcg32(stopAt));
      vfs.capacityBytes = Number.POSITIVE_INFINITY;
      const reopened = await openWithReserve(vfs);
      const { recovered } = reopened;
      const isOne = [model, next].some((each) => differenceFrom(each, recovered) === null);
      assert(isOne, `operation ${stopAt}`);
      await reopened.close();
    }
  },
);

Deno.test("a start on a full disk releases the reserve to finish an interrupted installation", async () => {
  const donor = new MemoryVfs();
  const ahead = await openOn(donor);
  await ahead.saveSnapshot(snapshotPointOf(9, 1), slicesOf(fakeSnapshotBytes(9)));
  await ahead.close();
  const vfs = new MemoryVfs();
  await (await openWithReserve(vfs)).close();
  const name = snapshotName(snapshotPointOf(9, 1).last.index);
  vfs.writeFile(PATH, { name, bytes: donor.readFile(PATH, name) });
  vfs.capacityBytes = vfs.usedBytes;
  const store = await openWithReserve(vfs);
  assertEquals([store.recovered.base.index, store.isShortOfRoom], [9, true]);
  await store.close();
});

Deno.test("releaseRoom frees the reserve once", async () => {
  const vfs = new MemoryVfs();
  const store = await openWithReserve(vfs);
  assertEquals([await store.releaseRoom!(), await store.releaseRoom!()], [true, false]);
  assertEquals([store.isShortOfRoom, vfs.fileNames(PATH).includes("reserve")], [true, false]);
  await store.close();
});
