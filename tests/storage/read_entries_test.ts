// Reading entries back from the segments, and a start that leaves them there.

import { assert, assertEquals, assertLessOrEqual, assertRejects } from "@std/assert";
import type { Storage } from "@raftkv/core";
import {
  type Entry,
  isCorrupt,
  type LogIndex,
  recoveredConfigurations,
  recoveredLastIndex,
  type StoredEntry,
} from "@raftkv/core/raft";
import {
  isUnrelatedToDisk,
  openStore,
  readRecoveredLog,
  RetryableReadError,
} from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { vfsWithLatency } from "@raftkv/sim";
import {
  batchOf,
  entriesOf,
  entryOf,
  positionOf,
  snapshotPointOf,
} from "../support/storage/fixtures.ts";
import { IDENTITY, openOn, PATH } from "./workload.ts";

const LOG = entriesOf(1, { first: 1, last: 60 });

function read(store: Storage, first = 1): Promise<readonly StoredEntry[]> {
  return store.readEntries({ first: first as LogIndex, last: 1e6 as LogIndex, bytesMax: Infinity });
}

async function write(store: Storage, log: readonly Entry[], batchEntries = 5): Promise<Storage> {
  for (let at = 0; at < log.length; at += batchEntries) {
    await store.append(batchOf(log.slice(at, at + batchEntries)));
  }
  return store;
}

/** Opens a store whose reads of segments first pass through `hooks`. */
async function openWithHooks() {
  const hooks = { beforeRead: () => Promise.resolve(), onRead: (_bytes: Uint8Array) => {} };
  const wait = (kind: string) => kind === "read" ? hooks.beforeRead() : Promise.resolve();
  const vfs = vfsWithLatency(new MemoryVfs(), wait, (bytes) => hooks.onRead(bytes));
  return { hooks, store: await write(await openOn(vfs), LOG) };
}

// [S-13]
Deno.test("a flipped bit never gives a wrong entry, and costs at most the rest of its extent", async () => {
  const { hooks, store } = await openWithHooks();
  let corruptCount = 0;
  for (let at = 0; at < 300; at++) {
    let reads = 0;
    hooks.onRead = (bytes) => void (reads++ === 0 && (bytes[at]! ^= 0x04));
    const entries = await read(store);
    assertEquals(entries.length, LOG.length);
    entries.forEach((entry, at) =>
      assertEquals(entry, isCorrupt(entry) ? { kind: "lost", ...positionOf(at + 1, 1) } : LOG[at])
    );
    assert(!entries.slice(20).some(isCorrupt), `byte ${at}`);
    corruptCount += entries.filter(isCorrupt).length;
  }
  assert(corruptCount > 200, `${corruptCount}`);
  await store.close();
});

// [S-13]
Deno.test("entries that the disk fails to read count as corrupt, and the store stays usable", async () => {
  const { hooks, store } = await openWithHooks();
  hooks.beforeRead = () => Promise.reject(new Error("Input/output error"));
  assertEquals(
    await read(store, 59),
    [59, 60].map((index) => ({ kind: "lost" as const, ...positionOf(index, 1) })),
  );
  await store.append(batchOf([entryOf(61, 1)]));
  await store.close();
});

// [S-13]
Deno.test("an error that says nothing about the disk fails only that read, and is no corruption", async () => {
  const { hooks, store } = await openWithHooks();
  const { last } = await store.saveSnapshot(snapshotPointOf(50, 1), [Uint8Array.of(7)]);
  hooks.beforeRead = () => Promise.reject(Object.assign(new Error("Too many"), { code: "EMFILE" }));
  await assertRejects(() => read(store), RetryableReadError, "Too many");
  await assertRejects(() => store.readSnapshot(last.index, 0, 1), RetryableReadError);
  hooks.beforeRead = () => Promise.resolve();
  assertEquals(await read(store), LOG);
  assertEquals(await store.readSnapshot(last.index, 0, 1), Uint8Array.of(7));
  await store.close();
});

Deno.test("the error numbers of each system tell a lack of resources from a fault of the disk", () => {
  const isUnrelated = (os: "linux" | "windows", errno: number) =>
    isUnrelatedToDisk(new Error(`It fails (os error ${errno})`), os);
  assertEquals([24, 12, 5, 117].map((errno) => isUnrelated("linux", errno)), [
    true,
    true,
    false,
    false,
  ]);
  assertEquals([32, 23].map((errno) => isUnrelated("windows", errno)), [true, false]);
});

// [S-13]
Deno.test("entries that are replaced or compacted during a read are neither returned nor called corrupt", async () => {
  const { hooks, store } = await openWithHooks();
  const once = (change: () => Promise<void>) => {
    hooks.beforeRead = () => {
      hooks.beforeRead = () => Promise.resolve();
      return change();
    };
  };
  once(() => store.append(batchOf(entriesOf(2, { first: 58, last: 60 }))));
  assertEquals(await read(store, 56), LOG.slice(55, 57));
  for (const index of [50, 55]) await store.saveSnapshot(snapshotPointOf(index, 1), []);
  once(() => store.compact(50 as LogIndex));
  assertEquals([await read(store), await read(store)], [[], []]);
  await store.close();
});

Deno.test("a repair record takes the place of a corrupt entry, also after a start", async () => {
  const vfs = new MemoryVfs();
  await (await write(await openOn(vfs), LOG)).close();
  const name = vfs.fileNames(PATH).filter((name) => name.startsWith("wal-")).sort()[0]!;
  const bytes = vfs.readFile(PATH, name);
  bytes[new TextDecoder("latin1").decode(bytes).indexOf("entry 3 of")]! ^= 1;
  vfs.writeFile(PATH, { name, bytes });
  const damaged = await openOn(vfs);
  assertEquals((await read(damaged)).filter(isCorrupt).map(({ index }) => index), [3]);
  await damaged.append({ ...batchOf([]), repairs: [LOG[2]!] });
  assertEquals(await read(damaged), LOG);
  await damaged.close();
  const repaired = await openOn(vfs);
  assertEquals(await read(repaired), LOG);
  await repaired.close();
});

// [S-14]
Deno.test("a start loads only the newest entries, and knows the terms and configurations of the others", async () => {
  const configuration: Entry = { ...entryOf(31, 2), kind: "configuration" };
  const log = [...LOG.slice(0, 30), configuration, ...entriesOf(2, { first: 32, last: 600 })];
  const vfs = new MemoryVfs();
  await (await write(await openOn(vfs), log)).close();
  const store = await openStore(PATH, { ...IDENTITY, vfs, logMemoryBytes: 10_000 });
  const { recovered } = store;
  assertLessOrEqual(recovered.entries.length, 10_000 / 256);
  assertEquals(recoveredLastIndex(recovered), 600);
  assertEquals(recoveredConfigurations(recovered), [configuration]);
  assertEquals(recovered.older?.terms, [
    { ...positionOf(1, 1), timeMs: 1_001 },
    { ...positionOf(31, 2), timeMs: 1_031 },
  ]);
  for (const after of [0, 100, 599, 600]) {
    assertEquals((await Array.fromAsync(readRecoveredLog(store, after))).flat(), log.slice(after));
  }
  await store.close();
});

// [S-14]
Deno.test("a start reads all segments through one buffer, and frees it", async () => {
  const files = new MemoryVfs();
  await (await write(await openOn(files), LOG)).close();
  const segments = files.fileNames(PATH).filter((name) => name.startsWith("wal-"));
  const buffers: ArrayBufferLike[] = [];
  const vfs = vfsWithLatency(files, () => Promise.resolve(), (bytes) => buffers.push(bytes.buffer));
  await (await openOn(vfs)).close();
  const scanned = new Set(buffers.slice(0, segments.length));
  assertEquals([segments.length > 2, [...scanned].map(({ byteLength }) => byteLength)], [true, [
    0,
  ]]);
});
