import { assert, assertEquals, assertLess } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { openStore } from "@raftkv/storage";
import {
  fakeSnapshotBytes,
  snapshotPointOf,
  stageWholeSnapshot,
} from "../support/storage/fixtures.ts";
import { SnapshotStore } from "../../storage/snapshot/snapshot_store.ts";
import { denoVfs } from "../../storage/vfs/deno_vfs.ts";
import type { Directory } from "../../storage/vfs/vfs.ts";
import { snapshotName } from "../../storage/snapshot/snapshot_header.ts";
import { snapshot } from "../support/harness/raft_messages.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { IS_WINDOWS, unlessWindows } from "../support/windows.ts";

const SIZE_BYTES = 9 * 2 ** 20;

async function withFile({ path }: TemporaryDirectory, name: string): Promise<Directory> {
  await Deno.writeFile(`${path}/${name}`, new Uint8Array(SIZE_BYTES));
  return (await denoVfs.openDirectory(path))!;
}

Deno.test(
  "gradual removal unlinks a file, then truncates it, and reports each step",
  unlessWindows("unlink"),
  async () => {
    using files = new TemporaryDirectory();
    const directory = await withFile(files, "large");
    using reader = await Deno.open(`${files.path}/large`);
    let steps = 0;
    await directory.remove("large", { isGradual: true, onStep: () => steps++ });
    assertEquals([await directory.list(), steps], [[], 2]);
    assertLess((await reader.stat()).size, SIZE_BYTES / 2);
  },
);

Deno.test("gradual removal does not truncate a file that has another hard link", async () => {
  using files = new TemporaryDirectory();
  const directory = await withFile(files, "large");
  await Deno.link(`${files.path}/large`, `${files.path}/copy`);
  await directory.remove("large", { isGradual: true });
  assertEquals((await Deno.stat(`${files.path}/copy`)).size, SIZE_BYTES);
});

Deno.test("reading a chunk of a snapshot that is removed concurrently returns null, not a corruption error", async () => {
  using files = new TemporaryDirectory();
  const [older, newer] = [snapshot([1, 1], SIZE_BYTES), snapshot([2, 1])];
  const directory = await withFile(files, snapshotName(older.last.index));
  const store = new SnapshotStore(
    directory,
    [older, newer].map((meta) => ({ meta, headerBytes: 0 })),
  );
  const open = directory.open.bind(directory);
  directory.open = async (name, mode) => {
    const file = await open(name, mode);
    const writer = { publish: () => Promise.resolve(), headerBytes: 0 };
    await store.publish(writer as never, { meta: snapshot([3, 1]), logReaches: true });
    return file;
  };
  const chunk = await store.read(older.last.index, { offsetBytes: SIZE_BYTES - 9, bytesMax: 9 });
  // On Windows the file does not shrink, so the reader gets its chunk.
  assertEquals(chunk, IS_WINDOWS ? new Uint8Array(9) : null);
});

Deno.test(
  "saveSnapshot removes the oldest snapshot gradually, and installSnapshot removes it at once",
  unlessWindows("unlink"),
  async () => {
    using files = new TemporaryDirectory();
    const open = (name: string) =>
      openStore(`${files.path}/${name}`, { clusterId: "c", nodeId: name as NodeId });
    const [store, sender] = [await open("n1"), await open("n2")];
    const openSnapshot = (index: number) =>
      Deno.open(`${files.path}/n1/${snapshotName(snapshotPointOf(index, 1).last.index)}`);
    try {
      for (const index of [1, 2]) {
        await store.saveSnapshot(snapshotPointOf(index, 1), [new Uint8Array(SIZE_BYTES)]);
      }
      using first = await openSnapshot(1);
      using second = await openSnapshot(2);
      await store.saveSnapshot(snapshotPointOf(3, 1), [fakeSnapshotBytes(3)]);
      const meta = await sender.saveSnapshot(snapshotPointOf(4, 1), [fakeSnapshotBytes(4)]);
      await stageWholeSnapshot(store, { meta, state: fakeSnapshotBytes(4) });
      assert(await store.installSnapshot(meta));
      const ends = [await first.stat(), await second.stat()].map((
        { nlink, size },
      ) => [nlink, size > SIZE_BYTES]);
      assertEquals(ends, [[0, false], [0, true]]);
    } finally {
      await Promise.all([store.close(), sender.close()]);
    }
  },
);
