// The record of the last applied entry under crashes, damage and a full disk.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { pcg32 } from "@raftkv/core/random";
import { openStore } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";
import { APPLIED_RECORD_FILE_NAME as NAME } from "../../storage/directory/applied_record.ts";
import { snapshotPointOf } from "../support/storage/fixtures.ts";
import { createDataDirectory } from "../../storage/tools/create_directory.ts";
import { position } from "../support/harness/raft_messages.ts";
import { IDENTITY, openOn, PATH } from "./workload.ts";

/** Returns a disk whose store has recorded these entries one by one, and is still open. */
async function recording(...indexes: number[]) {
  const vfs = new MemoryVfs();
  const store = await openOn(vfs);
  const record = (index: number) => store.recordApplied!(position([index, 1]));
  for (const index of indexes) await record(index);
  return { vfs, store, record };
}

async function foundOn(vfs: MemoryVfs): Promise<number | null> {
  const store = await openOn(vfs);
  await store.close();
  return store.lastApplied?.index ?? null;
}

//
Deno.test("after a power cut during recordApplied, lastApplied is the last completed index or the one in progress", async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const { vfs, record } = await recording();
    let stepsLeft = seed % 20;
    vfs.beforeOperation = () => {
      if (stepsLeft-- <= 0) throw new Error("The power fails");
    };
    let completed = 0;
    while (await record(completed + 1).then(() => true, () => false)) completed++;
    vfs.beforeOperation = () => {};
    vfs.crash(pcg32(seed));
    const found = await foundOn(vfs) ?? 0;
    assert(found === completed || found === completed + 1, `seed ${seed}: ${found}, ${completed}`);
  }
});

Deno.test("concurrent recordApplied calls share one fsync and persist the highest index", async () => {
  const { vfs, store, record } = await recording(1);
  let syncs = 0;
  vfs.beforeOperation = ({ kind }) => void (syncs += kind.includes("sync") ? 1 : 0);
  await Promise.all([2, 3, 4].map(record));
  assertEquals(syncs, 1);
  await store.close();
  assertEquals(await foundOn(vfs), 4);
});

Deno.test("any damaged byte in the applied-index file yields no lastApplied rather than an older one", async () => {
  const { vfs, store } = await recording(1, 2, 3);
  await store.close();
  vfs.crash();
  const intact = vfs.readFile(PATH, NAME);
  for (let at = 0; at < intact.length; at++) {
    vfs.writeFile(PATH, { name: NAME, bytes: intact.with(at, intact[at]! ^ 1) });
    assertEquals(await foundOn(vfs), null, `byte ${at}`);
  }
});

Deno.test("recordApplied is durable again after a failed fsync and a restart", async () => {
  const { vfs, record } = await recording(1);
  vfs.beforeOperation = ({ kind }) => {
    if (kind === "sync") throw new Error("Input/output error");
  };
  await assertRejects(() => record(2));
  vfs.beforeOperation = () => {};
  vfs.kill();
  await (await openOn(vfs)).recordApplied!(position([9, 1]));
  vfs.crash();
  assertEquals(await foundOn(vfs), 9);
});

//
Deno.test("on a full disk the recorded applied index is either current or absent, never stale", async () => {
  const { vfs, store, record } = await recording(1);
  vfs.capacityBytes = vfs.usedBytes;
  await record(2);
  await store.close();
  vfs.capacityBytes = Infinity;
  const next = await openOn(vfs);
  assertEquals(next.lastApplied?.index, 2);
  vfs.capacityBytes = 0;
  await next.recordApplied!(position([3, 1]));
  vfs.crash();
  vfs.capacityBytes = Infinity;
  assertEquals(await foundOn(vfs), null);
});

Deno.test("an applied-index file left from a deleted log or another cluster is ignored", async () => {
  const { vfs, store } = await recording(7);
  await store.close();
  const record = { name: NAME, bytes: vfs.readFile(PATH, NAME) };
  for (const name of vfs.fileNames(PATH)) if (name.startsWith("wal-")) vfs.removeFile(PATH, name);
  assertEquals([await foundOn(vfs), await foundOn(vfs)], [null, null]);

  const other = new MemoryVfs();
  const options = {
    clusterId: IDENTITY.clusterId.toUpperCase(),
    nodeId: IDENTITY.nodeId,
    vfs: other,
  };
  await (await openStore(PATH, options)).close();
  other.writeFile(PATH, record);
  assertEquals((await openStore(PATH, options)).lastApplied, null);
});

Deno.test("createDataDirectory records the backup's last index as lastApplied", async () => {
  const vfs = new MemoryVfs();
  const point = snapshotPointOf(40, 2);
  await createDataDirectory(PATH, { identity: IDENTITY, point, slices: [Uint8Array.of(1)], vfs });
  vfs.crash();
  assertEquals(await foundOn(vfs), 40);
});
