// Segments are preallocated with zeros, so that most syncs need not make a new size durable.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { StorageFullError } from "@raftkv/core";
import { MemoryVfs } from "@raftkv/storage/memory";
import { batchOf, entryOf } from "../support/storage/fixtures.ts";
import { openOn, PATH } from "./workload.ts";

const SEGMENT_BYTES_MAX = 32_000;
const BATCHES = 800;

Deno.test("with preallocation few appends grow the file, and no segment exceeds its maximum size", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs, SEGMENT_BYTES_MAX);
  let growths = 0;
  for (let index = 1; index <= BATCHES; index++) {
    const before = bytesOn(vfs);
    await store.append(batchOf([entryOf(index, 1)]));
    if (bytesOn(vfs) > before) growths++;
  }
  assert(vfs.fileNames(PATH).length > 1, "several segments");
  assert(growths < BATCHES / 10, `${growths} of ${BATCHES} batches`);
  for (const name of vfs.fileNames(PATH)) {
    assert(vfs.readFile(PATH, name).length <= SEGMENT_BYTES_MAX + SEAL_BYTES, name);
  }
  await store.close();
});

Deno.test("an append succeeds when the disk has space for the batch but not for preallocation", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs, SEGMENT_BYTES_MAX);
  const payload = new Uint8Array(500);
  let growths = 0;
  for (let index = 1; index <= 30; index++) {
    const before = bytesOn(vfs);
    vfs.capacityBytes = before + payload.length + 100;
    await store.append(batchOf([{ ...entryOf(index, 1), payload }]));
    if (bytesOn(vfs) > before) growths++;
  }
  assert(growths > 10, `${growths} batches made the file grow`);
  await store.close();
  vfs.capacityBytes = Number.POSITIVE_INFINITY;
  const reopened = await openOn(vfs, SEGMENT_BYTES_MAX);
  assertEquals(reopened.recovered.entries.length, 30);
  await reopened.close();
});

Deno.test("on a full disk, appends do not repeat the failed preallocation until there is space again", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs, SEGMENT_BYTES_MAX);
  vfs.capacityBytes = vfs.usedBytes + 1_000;
  await store.append(batchOf([entryOf(1, 1)]));
  assertEquals(vfs.usedBytes, vfs.capacityBytes);
  const writes = countWrites(vfs);
  for (let index = 2; index <= 6; index++) await store.append(batchOf([entryOf(index, 1)]));
  assertEquals(writes(), 5, "one for each batch");
  const payload = new Uint8Array(2_000);
  const large = batchOf([{ ...entryOf(7, 1), payload }]);
  await assertRejects(() => store.append(large), StorageFullError);
  // The preallocated zeros are truncated together with the incomplete batch.
  vfs.capacityBytes = Number.POSITIVE_INFINITY;
  await store.append(batchOf([entryOf(7, 1)]));
  assertEquals(blankBytesOn(vfs), SEGMENT_BYTES_MAX / 8);
  await store.close();
});

Deno.test("a reopened log preallocates space again", async () => {
  const vfs = new MemoryVfs();
  for (let index = 1; index <= 20; index++) {
    const store = await openOn(vfs, SEGMENT_BYTES_MAX);
    await store.append(batchOf([entryOf(index, 1)]));
    assertEquals(blankBytesOn(vfs), SEGMENT_BYTES_MAX / 8, "and grows no more than with one life");
    const writes = countWrites(vfs);
    await store.append(batchOf([entryOf(++index, 1)]));
    assertEquals(writes(), 1);
    await store.close();
  }
});

Deno.test("no space is preallocated after a very large batch or in a sealed segment", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs, 8_000_000);
  await store.append(batchOf([entryOf(1, 1)]));
  const first = vfs.fileNames(PATH)[0]!;
  assertEquals(blankBytesOn(vfs), BLANK_BYTES);
  await store.append(batchOf([{ ...entryOf(2, 1), payload: new Uint8Array(BLANK_BYTES).fill(7) }]));
  assertEquals(blankBytesOn(vfs), 0);
  await store.append(batchOf([{ ...entryOf(3, 1), payload: new Uint8Array(7_990_000).fill(7) }]));
  assertEquals(vfs.fileNames(PATH).length, 2);
  assertEquals(vfs.readFile(PATH, first).length, vfs.writtenBytes(PATH, first));
  await store.close();
});

Deno.test("large batches take one write each, with no preallocation writes", async () => {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs, 8_000_000);
  const writes = countWrites(vfs);
  for (let index = 1; index <= 10; index++) {
    await store.append(batchOf([{ ...entryOf(index, 1), payload: new Uint8Array(65_536) }]));
  }
  assertEquals(writes(), 10);
  await store.close();
});

/** Bytes that are preallocated in a large segment. */
const BLANK_BYTES = 262_144;

/** A seal and its commit. */
const SEAL_BYTES = 48;

function bytesOn(vfs: MemoryVfs): number {
  return vfs.fileNames(PATH).reduce((sum, name) => sum + vfs.readFile(PATH, name).length, 0);
}

/** Returns the number of zeros at the end of the newest segment. */
function blankBytesOn(vfs: MemoryVfs): number {
  const name = vfs.fileNames(PATH).at(-1)!;
  return vfs.readFile(PATH, name).length - vfs.writtenBytes(PATH, name);
}

function countWrites(vfs: MemoryVfs): () => number {
  let count = 0;
  vfs.beforeOperation = ({ kind }) => {
    if (kind === "write") count++;
  };
  return () => count;
}
