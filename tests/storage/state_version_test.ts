// The version of the state in the headers of segments.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import type { NodeId } from "@raftkv/core/raft";
import { LostLogError, openStore, UnsupportedFormatError } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { batchOf, entryOf, hardStateOf, withFormatVersion } from "../support/storage/fixtures.ts";

const PATH = "data";

const open = (vfs: MemoryVfs) =>
  openStore(PATH, { clusterId: "c", nodeId: "n1" as NodeId, vfs, segmentBytesMax: 1_000 });

const segmentsOn = (vfs: MemoryVfs) => vfs.fileNames(PATH).filter((name) => name.endsWith(".log"));

const versionsOn = (vfs: MemoryVfs) => segmentsOn(vfs).map((name) => vfs.readFile(PATH, name)[8]);

async function raised(vfs: MemoryVfs, version = 3) {
  const store = await open(vfs);
  await store.append(batchOf([entryOf(1, 1)], hardStateOf(1)));
  store.raiseStateVersion!(version);
  return store;
}

Deno.test("after any power cut, a batch written after raiseStateVersion is only found in a segment of the new version", async () => {
  for (let limit = 0, isWritten = false; !isWritten; limit++) {
    const vfs = new MemoryVfs();
    const store = await raised(vfs);
    let count = 0;
    vfs.beforeOperation = () => {
      if (count++ >= limit) throw new Error("The power fails");
    };
    isWritten = await store.append(batchOf([entryOf(2, 1)])).then(() => true, () => false);
    vfs.beforeOperation = () => {};
    vfs.crash(pcg32(limit));
    const versions = versionsOn(vfs);
    const { length } = (await open(vfs)).recovered.entries;
    if (isWritten || length !== 1) assertEquals([length, versions], [2, [1, 3]]);
  }
});

Deno.test("after raiseStateVersion all later segments carry the new version, also across restarts", async () => {
  const vfs = new MemoryVfs();
  let store = await raised(vfs);
  for (let index = 2; index < 60; index++) {
    await store.append(batchOf([entryOf(index, 1)]));
    if (index % 20 !== 0) continue;
    await store.close();
    store = await open(vfs);
  }
  const [, ...later] = versionsOn(vfs);
  assert(later.length > 3 && later.every((version) => version === 3), `${later}`);
});

Deno.test("raising the state version to 2 keeps segment headers at version 1 for earlier releases", async () => {
  const vfs = new MemoryVfs();
  await (await raised(vfs, 2)).append(batchOf([entryOf(2, 1)]));
  assertEquals(versionsOn(vfs), [1]);
});

Deno.test("a newer segment version throws UnsupportedFormatError and a corrupt one LostLogError, without any write", async () => {
  const vfs = new MemoryVfs();
  const store = await raised(vfs);
  await store.append(batchOf([entryOf(2, 1)]));
  await store.close();
  const name = segmentsOn(vfs).at(-1)!;
  const bytes = vfs.readFile(PATH, name);
  vfs.beforeOperation = ({ kind }) => assert(false, kind);
  vfs.writeFile(PATH, { name, bytes: withFormatVersion(12, bytes) });
  await assertRejects(() => open(vfs), UnsupportedFormatError, "12, the newest known here is 11");
  for (const version of [1, 2, 13]) {
    vfs.writeFile(PATH, { name, bytes: bytes.with(8, version) });
    await assertRejects(() => open(vfs), LostLogError, "which the checksum contradicts");
  }
});
