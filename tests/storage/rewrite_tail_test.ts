// The rewrite of the last batch at a start, because it may not be durable.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type Storage, StorageFullError } from "@raftkv/core";
import { NoSpaceError, openStore, StoreFailedError } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { batchOf, entriesOf, entryOf, hardStateOf } from "../support/storage/fixtures.ts";
import { append, differenceFrom, EMPTY, IDENTITY, openOn, PATH, type Step } from "./workload.ts";

const SEGMENT_BYTES_MAX = 16_000;

/** Few bytes before the last batch, and many. */
const LIVES: readonly (readonly Step[])[] = [3, 60].map((count) => [
  append([], hardStateOf(1, "n1")),
  ...Array.from({ length: count }, (_, at) => append([entryOf(at + 1, 1)])),
]);

async function live(store: Storage, steps: readonly Step[]) {
  let model = EMPTY;
  for (const step of steps) {
    await step.run(store);
    model = step.after(model);
  }
  return model;
}

/** Makes the next sync fail, once. */
function failNextSync(vfs: MemoryVfs): void {
  vfs.beforeOperation = ({ kind }) => {
    if (kind !== "sync") return;
    vfs.beforeOperation = () => {};
    throw new Error("Input/output error");
  };
}

Deno.test("a restart makes a batch whose fsync failed durable, so later batches survive a power cut", async () => {
  for (const steps of LIVES) {
    const index = steps.length;
    // Entries, a vote, and entries in place of others.
    const lasts = [
      append([entryOf(index, 1)]),
      append([], hardStateOf(2, "n3")),
      append([entryOf(index - 1, 2)], hardStateOf(2, "n2")),
    ];
    for (const last of lasts) {
      const vfs = new MemoryVfs();
      const store = await openOn(vfs, SEGMENT_BYTES_MAX);
      const model = last.after(await live(store, steps));
      failNextSync(vfs);
      await assertRejects(() => last.run(store), StoreFailedError);
      vfs.kill();
      const restarted = await openOn(vfs, SEGMENT_BYTES_MAX);
      assertEquals(differenceFrom(model, restarted.recovered), null, last.name);
      const next = append([entryOf(model.lastIndex + 1, 2)], hardStateOf(3));
      await next.run(restarted);
      vfs.crash();
      const rebooted = await openOn(vfs, SEGMENT_BYTES_MAX);
      assertEquals(differenceFrom(next.after(model), rebooted.recovered), null, last.name);
    }
  }
});

Deno.test("a failed fsync during startup loses no entry at the next startup", async () => {
  for (const steps of LIVES) {
    for (let failing = 0; failing < 8; failing++) {
      const vfs = new MemoryVfs();
      const model = await live(await openOn(vfs, SEGMENT_BYTES_MAX), steps);
      vfs.kill();
      let syncs = 0;
      vfs.beforeOperation = ({ kind }) => {
        if (kind === "sync" && syncs++ === failing) throw new Error("Input/output error");
      };
      await openOn(vfs, SEGMENT_BYTES_MAX).catch(() => {});
      vfs.beforeOperation = () => {};
      vfs.kill();
      const restarted = await openOn(vfs, SEGMENT_BYTES_MAX);
      const next = append([entryOf(model.lastIndex + 1, 1)]);
      await next.run(restarted);
      vfs.crash();
      const { recovered } = await openOn(vfs, SEGMENT_BYTES_MAX);
      assertEquals(differenceFrom(next.after(model), recovered), null, `sync ${failing}`);
    }
  }
});

Deno.test("startup rewrites only a small tail of a long log, and repeated restarts do not pile up files", async () => {
  const vfs = new MemoryVfs();
  const segmentBytesMax = 4_000_000;
  const store = await openOn(vfs, segmentBytesMax);
  const payload = new Uint8Array(20_000).fill(7);
  for (let index = 1; index <= 100; index++) {
    await store.append(batchOf([{ ...entryOf(index, 1), payload }]));
  }
  for (let index = 101; index <= 130; index++) {
    vfs.kill();
    const before = vfs.usedBytes;
    let most = before;
    vfs.beforeOperation = () => {
      most = Math.max(most, vfs.usedBytes);
    };
    const restarted = await openOn(vfs, segmentBytesMax);
    assert(most - before < 300_000, `${most - before} bytes more while it started`);
    await restarted.append(batchOf([entryOf(index, 1)]));
  }
  vfs.kill();
  assertEquals(vfs.fileNames(PATH).length, 2);
  assertEquals((await openOn(vfs, segmentBytesMax)).recovered.entries.length, 130);
});

Deno.test("a node that was short of space starts on a full disk, and writes when there is space", async () => {
  for (const isRefused of [false, true]) {
    const vfs = new MemoryVfs();
    const open = () => {
      const pause = () => Promise.resolve();
      return openStore(PATH, { ...IDENTITY, vfs, pause, reserveBytes: 50_000 });
    };
    const store = await open();
    await store.append(batchOf(entriesOf(1, { first: 1, last: 9 }), hardStateOf(1, "n1")));
    vfs.capacityBytes = vfs.usedBytes;
    const payload = new Uint8Array(300_000);
    await store.append(batchOf([{ ...entryOf(10, 1), payload }]));
    if (isRefused) {
      await assertRejects(
        () => store.append(batchOf([{ ...entryOf(11, 1), payload }])),
        StorageFullError,
      );
    }
    vfs.kill();
    vfs.capacityBytes = vfs.usedBytes;
    const restarted = await open();
    assertEquals([restarted.recovered.entries.length, restarted.isShortOfRoom], [10, true]);
    const next = batchOf([entryOf(11, 1)]);
    vfs.capacityBytes = Number.POSITIVE_INFINITY;
    await restarted.append(next);
    vfs.crash();
    assertEquals((await open()).recovered.entries.length, 11);
  }
});

Deno.test("startup on a full disk uses the reserved space, or throws StorageFullError and changes no file", async () => {
  const vfs = new MemoryVfs();
  const open = (reserveBytes: number) => {
    return openStore(PATH, { ...IDENTITY, vfs, pause: () => Promise.resolve(), reserveBytes });
  };
  const store = await open(50_000);
  await store.append(batchOf(entriesOf(1, { first: 1, last: 9 })));
  vfs.kill();
  vfs.capacityBytes = vfs.usedBytes - 262_144;
  const restarted = await open(50_000);
  assertEquals([restarted.recovered.entries.length, restarted.isShortOfRoom], [9, true]);
  vfs.kill();
  vfs.capacityBytes = 0;
  const before = vfs.fileNames(PATH);
  await assertRejects(() => open(50_000), StorageFullError, "No space left on the disk");
  assertEquals(vfs.fileNames(PATH), before);
  vfs.capacityBytes = Number.POSITIVE_INFINITY;
  assertEquals((await open(50_000)).recovered.entries.length, 9);
});

Deno.test("the log stays recoverable after an fsync failure, a restart on a full disk and a second failure", async () => {
  for (let [operations, isAppended] = [0, false]; !isAppended; operations++) {
    for (const end of ["kill", "crash"] as const) {
      const vfs = new MemoryVfs();
      const pause = () => Promise.resolve();
      const open = () => openStore(PATH, { ...IDENTITY, vfs, pause, reserveBytes: 50_000 });
      const store = await open();
      await store.append(batchOf([entryOf(1, 1)], hardStateOf(1, "n1")));
      vfs.capacityBytes = vfs.usedBytes;
      await store.append(batchOf([{ ...entryOf(2, 1), payload: new Uint8Array(300_000) }]));
      vfs.beforeOperation = ({ kind }) => kind === "sync" ? failNextSync(vfs) : undefined;
      await assertRejects(() => store.append(batchOf([entryOf(3, 1)])), StoreFailedError);
      vfs.kill();
      vfs.capacityBytes = 0;
      const restarted = await open();
      vfs.capacityBytes = Number.POSITIVE_INFINITY;
      let left = operations;
      vfs.beforeOperation = () => {
        if (left-- === 0) throw new Error("Input/output error");
      };
      isAppended = await restarted.append(batchOf([entryOf(4, 1)])).then(() => true, () => false);
      vfs.beforeOperation = () => {};
      vfs[end]();
      await open();
      vfs.crash();
      assert(
        (await open()).recovered.entries.length >= (isAppended ? 4 : 3),
        `${end} at ${operations}`,
      );
    }
  }
});

Deno.test("a startup that fails at any step leaks no file handle that would block the next startup", async () => {
  for (const steps of LIVES) {
    for (const error of [new Error("Input/output error"), new NoSpaceError("No space")]) {
      for (let failing = 0, isReached = true; isReached; failing++) {
        const vfs = new MemoryVfs();
        vfs.replacesOpenFiles = false;
        const model = await live(await openOn(vfs, SEGMENT_BYTES_MAX), steps);
        vfs.kill();
        let count = 0;
        vfs.beforeOperation = () => {
          if (count++ === failing) throw error;
        };
        const options = { ...IDENTITY, vfs, segmentBytesMax: SEGMENT_BYTES_MAX, reserveBytes: 10 };
        await openStore(PATH, options).then((store) => store.close(), () => {});
        isReached = count > failing;
        vfs.beforeOperation = () => {};
        assertEquals(differenceFrom(model, (await openStore(PATH, options)).recovered), null);
      }
    }
  }
});
