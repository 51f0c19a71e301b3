// A snapshot keeps pace with the log, which stays in memory until the snapshot is complete.

import { setImmediate } from "node:timers/promises";
import { assertEquals, assertLessOrEqual, assertRejects } from "@std/assert";
import { StorageFullError } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { openStore, StoreFailedError } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { SAVING_SNAPSHOT_NAME } from "../../storage/snapshot/snapshot_header.ts";
import { batchOf, entryOf, pointOf } from "../../storage/testing/fixtures.ts";
import { NoSpaceError } from "../../storage/vfs/vfs.ts";

const MIB = 2 ** 20;
const SLICES_PER_MIB = 4;
const SLICE_MS = 5;

/** Opens a store whose clock advances only while a snapshot creates its slices. */
async function openPacedStore() {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("data");
  const [create, remove] = [directory.create.bind(directory), directory.remove.bind(directory)];
  const hooks = { onPause: () => Promise.resolve(), onSnapshotSync: () => Promise.resolve() };
  const seen = { nowMs: 0, writtenMib: 0, loggedMib: 0, gradualRemovals: [] as unknown[] };
  vfs.createDirectory = () => Promise.resolve(directory);
  directory.create = async (name) => {
    const file = await create(name);
    if (name === SAVING_SNAPSHOT_NAME) file.syncData = () => hooks.onSnapshotSync();
    return file;
  };
  directory.remove = (name, options) => {
    if (name.startsWith("snapshot-")) seen.gradualRemovals.push(options?.isGradual);
    return remove(name, options);
  };
  const store = await openStore("data", {
    clusterId: "c1",
    nodeId: "n1" as NodeId,
    vfs,
    nowMs: () => seen.nowMs,
    pause: () => hooks.onPause(),
  });
  function* slices(sizeMib: number): Generator<Uint8Array> {
    for (let count = 0; count < sizeMib * SLICES_PER_MIB; count++) {
      seen.nowMs += SLICE_MS;
      seen.writtenMib += 1 / SLICES_PER_MIB;
      yield new Uint8Array(MIB / SLICES_PER_MIB);
    }
  }
  let [lastIndex, snapshotIndex] = [0, 0];
  return {
    hooks,
    seen,
    save: (sizeMib: number) => store.saveSnapshot(pointOf(++snapshotIndex, 1), slices(sizeMib)),
    async log(sizeMib: number) {
      const payload = new Uint8Array(sizeMib * MIB);
      await store.append(batchOf([{ ...entryOf(++lastIndex, 1), payload }]));
      seen.loggedMib += sizeMib;
    },
    [Symbol.asyncDispose]: () => store.close(),
  };
}

type PacedStore = Awaited<ReturnType<typeof openPacedStore>>;

/** Begins a snapshot, and holds its first sync while the log grows by `logMib`. */
async function stallSnapshot(store: PacedStore, { sizeMib = 1, logMib = 18 } = {}) {
  const [began, sync] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  store.hooks.onSnapshotSync = () => {
    began.resolve();
    return sync.promise;
  };
  const saved = store.save(sizeMib);
  await began.promise;
  await store.log(logMib / 2);
  await store.log(logMib / 2);
  return { saved, sync };
}

function longestGapOf(values: readonly number[]): number {
  return Math.max(...values.map((value, at) => value - (values[at - 1] ?? 0)));
}

Deno.test("while a snapshot is written, the log grows by at most half the snapshot's size plus a margin", async () => {
  await using store = await openPacedStore();
  store.hooks.onPause = store.hooks.onSnapshotSync = () => store.log(0.5);
  await store.save(16);
  assertLessOrEqual(store.seen.loggedMib, 16 / 2 + 8 + 1.5);
});

Deno.test("a snapshot that lags behind the log still yields every 25 ms and syncs every 8 MiB", async () => {
  await using store = await openPacedStore();
  const { saved, sync } = await stallSnapshot(store, { sizeMib: 18 });
  const [pausesMs, syncsMib] = [[store.seen.nowMs], [store.seen.writtenMib]];
  store.hooks.onPause = () => Promise.resolve(void pausesMs.push(store.seen.nowMs));
  store.hooks.onSnapshotSync = () => Promise.resolve(void syncsMib.push(store.seen.writtenMib));
  sync.resolve();
  await saved;
  assertEquals(longestGapOf([...pausesMs, store.seen.nowMs]), 25);
  assertEquals(longestGapOf(syncsMib), 8);
});

Deno.test("under small writes a snapshot yields after every slice, and syncs every 512 KiB", async () => {
  await using store = await openPacedStore();
  const syncsMib: number[] = [];
  store.hooks.onPause = () => store.log(1 / 16);
  store.hooks.onSnapshotSync = () => Promise.resolve(void syncsMib.push(store.seen.writtenMib));
  await store.save(4);
  assertEquals([store.seen.loggedMib, longestGapOf(syncsMib)], [4 * SLICES_PER_MIB / 16, 0.5]);
});

for (const [which, sizeMib] of [["periodic", 1], ["last", 0.25]] as const) {
  Deno.test(`an append waits for a snapshot's ${which} fsync only once the log has grown 16 MiB during the snapshot`, async () => {
    await using store = await openPacedStore();
    const { saved, sync } = await stallSnapshot(store, { sizeMib, logMib: 16 });
    await store.log(1);
    const waiting = store.log(1);
    await setImmediate();
    assertEquals(store.seen.loggedMib, 17);
    sync.resolve();
    await Promise.all([saved, waiting]);
    assertEquals(store.seen.loggedMib, 18);
  });
}

Deno.test("an append blocked by a snapshot fails with StoreFailedError if the store is closed meanwhile", async () => {
  await using store = await openPacedStore();
  const { saved, sync } = await stallSnapshot(store);
  const waiting = store.log(1);
  await store[Symbol.asyncDispose]();
  sync.reject(new Error("Input/output error"));
  await Promise.all([saved, waiting].map((call) => assertRejects(() => call, StoreFailedError)));
});

Deno.test("an append blocked by a snapshot succeeds when the snapshot fails on a full disk", async () => {
  await using store = await openPacedStore();
  const { saved, sync } = await stallSnapshot(store);
  const waiting = store.log(1);
  sync.reject(new NoSpaceError("No space left on the disk"));
  await Promise.all([assertRejects(() => saved, StorageFullError), waiting]);
  assertEquals(store.seen.loggedMib, 19);
});

Deno.test("the oldest snapshot is removed gradually, unless the log grows quickly", async () => {
  await using store = await openPacedStore();
  for (let count = 0; count < 3; count++) await store.save(0.25);
  const { saved, sync } = await stallSnapshot(store, { logMib: 9 });
  sync.resolve();
  await saved;
  assertEquals(store.seen.gradualRemovals, [true, false]);
});
