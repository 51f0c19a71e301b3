// A snapshot keeps pace with the log, which fills the disk until the snapshot is complete.

import { setImmediate } from "node:timers/promises";
import { assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { openStore } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { SAVING_SNAPSHOT_NAME } from "../../storage/snapshot/snapshot_header.ts";
import { batchOf, entryOf, snapshotPointOf } from "../support/storage/fixtures.ts";
import { UNFINISHED_SEGMENT_NAME } from "../../storage/wal/segment.ts";
import { heavy } from "../support/heavy.ts";

const MIB = 2 ** 20;
const SLICES_PER_MIB = 4;
const SLICE_MS = 5;

/** Opens a store whose clock advances only while a snapshot creates its slices. */
async function openPacedStore() {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("data");
  const [create, remove] = [directory.create.bind(directory), directory.remove.bind(directory)];
  const hooks = {
    onPause: () => Promise.resolve(),
    onSnapshotSync: () => Promise.resolve(),
    onNewSegment: () => Promise.resolve(),
  };
  const seen = { nowMs: 0, writtenMib: 0, loggedMib: 0, gradualRemovals: [] as unknown[] };
  vfs.createDirectory = () => Promise.resolve(directory);
  directory.create = async (name) => {
    if (name === UNFINISHED_SEGMENT_NAME) await hooks.onNewSegment();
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
    savedBytes: () => store.savedBytes,
    save: (sizeMib: number, { isUrgent = false } = {}) =>
      store.saveSnapshot(snapshotPointOf(++snapshotIndex, 1), slices(sizeMib), () => isUrgent),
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

/**
 * Saves 40 MiB behind the log, and returns the MiB of each sync but the last.
 *
 * @param syncMs Returns the time of a sync, by its size and its number.
 */
async function syncsBehindLog(
  syncMs: (sizeMib: number, count: number) => number,
  { isUrgent = false } = {},
): Promise<number[]> {
  await using store = await openPacedStore();
  const syncsMib: number[] = [];
  let syncedMib = 0;
  store.hooks.onPause = async () => {
    while (store.seen.loggedMib < 30) await store.log(10);
  };
  store.hooks.onSnapshotSync = () => {
    const sizeMib = store.seen.writtenMib - syncedMib;
    syncedMib += sizeMib;
    store.seen.nowMs += syncMs(sizeMib, syncsMib.push(sizeMib));
    return Promise.resolve();
  };
  await store.save(40, { isUrgent });
  return syncsMib.slice(0, -1);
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

Deno.test("a snapshot that lags behind the log still yields every 25 ms, and syncs every 8 MiB on a quick disk", async () => {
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

Deno.test("on a disk of 4 MiB/s, no sync of a snapshot that lags behind takes more than 500 ms", async () => {
  const syncsMib = await syncsBehindLog((sizeMib) => 2 + 250 * sizeMib);
  assertEquals(Math.max(...syncsMib), 1.75);
});

Deno.test("the syncs of a snapshot that lags behind stay small while some wait long for the log", async () => {
  const syncsMib = await syncsBehindLog((sizeMib, count) =>
    250 * sizeMib + (count % 4 === 1 ? 400 : 0)
  );
  assertLessOrEqual(Math.max(...syncsMib), 0.75);
});

Deno.test(
  "on a disk whose syncs take 100 ms whatever their size, they grow to 8 MiB",
  heavy,
  async () => {
    assertEquals(await syncsBehindLog(() => 100), [0.5, 2.5, 2.5, 2.5, 2.5, 8, 8, 8]);
  },
);

Deno.test("the syncs of a snapshot that lags behind also grow if even the smallest takes a second", async () => {
  assertGreater(Math.max(...await syncsBehindLog(() => 1_000)), 2);
});

Deno.test("the syncs of an urgent snapshot stay within 500 ms too", heavy, async () => {
  const syncsMib = await syncsBehindLog((sizeMib) => 2 + 250 * sizeMib, { isUrgent: true });
  assertEquals(Math.max(...syncsMib), 1.75);
});

Deno.test("a snapshot does not sync while a batch begins a segment", async () => {
  await using store = await openPacedStore();
  await store.log(10);
  const segment = Promise.withResolvers<void>();
  let syncs = 0;
  store.hooks.onNewSegment = () => segment.promise;
  store.hooks.onSnapshotSync = () => Promise.resolve(void syncs++);
  const [logged, saved] = [store.log(10), store.save(1)];
  await setImmediate();
  assertEquals([store.seen.writtenMib, syncs], [0.5, 0]);
  segment.resolve();
  await Promise.all([logged, saved]);
});

Deno.test("under small writes a snapshot yields after every slice, and syncs every 512 KiB", async () => {
  await using store = await openPacedStore();
  const syncsMib: number[] = [];
  store.hooks.onPause = () => store.log(1 / 16);
  store.hooks.onSnapshotSync = () => Promise.resolve(void syncsMib.push(store.seen.writtenMib));
  await store.save(4);
  assertEquals([store.seen.loggedMib, longestGapOf(syncsMib)], [4 * SLICES_PER_MIB / 16, 0.5]);
});

Deno.test("an append does not wait for a snapshot's sync, however much the log has grown", async () => {
  await using store = await openPacedStore();
  const { saved, sync } = await stallSnapshot(store, { logMib: 20 });
  await store.log(1);
  assertEquals([store.seen.loggedMib, store.savedBytes()], [21, MIB / 2]);
  sync.resolve();
  await saved;
  assertEquals(store.savedBytes(), 0);
});

Deno.test("the oldest snapshot is removed gradually, unless the log grows quickly", async () => {
  await using store = await openPacedStore();
  for (let count = 0; count < 3; count++) await store.save(0.25);
  const { saved, sync } = await stallSnapshot(store, { logMib: 9 });
  sync.resolve();
  await saved;
  assertEquals(store.seen.gradualRemovals, [true, false]);
});
