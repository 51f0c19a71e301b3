import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { pcg32 } from "@raftkv/core/random";
import { NoSpaceError } from "@raftkv/storage";
import { MemoryVfs } from "@raftkv/storage/memory";

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

Deno.test("MemoryVfs.crash drops unsynced data and files, and keeps synced ones", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  const file = await directory.create("f");
  file.writeAt(0, bytes("durable"));
  await file.syncData();
  await directory.sync();
  file.writeAt(7, bytes(" not"));
  await directory.create("g");
  vfs.crash();
  assertEquals(vfs.fileNames("d"), ["f"]);
  assertEquals(text(vfs.readFile("d", "f")), "durable");
});

Deno.test("after a failed fsync the data stays readable, but later writes are durable only if it is truncated first", async () => {
  for (const isCut of [false, true]) {
    const vfs = new MemoryVfs();
    const directory = await vfs.createDirectory("d");
    const file = await directory.create("f");
    await directory.sync();
    file.writeAt(0, bytes("kept "));
    await file.syncData();
    file.writeAt(5, bytes("lost "));
    vfs.beforeOperation = () => {
      throw new Error("Input/output error");
    };
    await assertRejects(() => file.syncData());
    vfs.beforeOperation = () => {};
    if (isCut) {
      await file.truncate(5);
      await file.syncData();
    }
    file.writeAt(isCut ? 5 : 10, bytes("later"));
    await file.syncData();
    assertEquals(text(vfs.readFile("d", "f")), isCut ? "kept later" : "kept lost later");
    assertEquals(vfs.unsyncedNames("d"), isCut ? [] : ["f"]);
    vfs.crash();
    assertEquals(text(vfs.readFile("d", "f")), isCut ? "kept later" : "kept ");
  }
});

Deno.test("a crash loses a synced file whose directory was not synced", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  const file = await directory.create("f");
  file.writeAt(0, bytes("x"));
  await file.syncData();
  vfs.crash();
  assertEquals(vfs.fileNames("d"), []);
});

Deno.test("a crash fully reverts an unsynced rename", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  await directory.create("a");
  await directory.sync();
  await directory.rename("a", "b");
  vfs.crash();
  assertEquals(vfs.fileNames("d"), ["a"]);
});

Deno.test("a randomized crash keeps or loses each sector of an unsynced write independently", async () => {
  const seen = new Set<string>();
  for (let seed = 0; seed < 200; seed++) {
    const vfs = new MemoryVfs();
    const directory = await vfs.createDirectory("d");
    const file = await directory.create("f");
    await directory.sync();
    file.writeAt(100, new Uint8Array(1_000).fill(1));
    vfs.crash(pcg32(seed));
    const left = vfs.readFile("d", "f");
    const sectors = [[100, 512], [512, 1_024], [1_024, 1_100]] as const;
    seen.add(
      sectors.map(([from, to]) => {
        const sector = left.subarray(from, to);
        const isWhole = sector.every((byte) => byte === sector[0]);
        assert(isWhole, "a sector is never torn");
        return sector[0] ?? 0;
      }).join(""),
    );
  }
  assertEquals([...seen].sort(), ["000", "001", "010", "011", "100", "101", "110", "111"]);
});

Deno.test("a file is listed as unsynced until its creation, content and rename are durable", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  const file = await directory.create("f");
  await file.syncData();
  assertEquals(vfs.unsyncedNames("d"), ["f"], "its name is not durable");
  assertEquals(vfs.unsyncedFrom("d", "f"), 0);
  await directory.sync();
  assertEquals(vfs.unsyncedNames("d"), []);
  assertEquals(vfs.unsyncedFrom("d", "f"), Infinity);
  file.writeAt(0, bytes("xyz"));
  await file.syncData();
  file.writeAt(2, bytes("x"));
  assertEquals(vfs.unsyncedNames("d"), ["f"]);
  assertEquals(vfs.unsyncedFrom("d", "f"), 2);
  await file.syncData();
  await directory.rename("f", "g");
  assertEquals(vfs.unsyncedNames("d"), ["g"]);
  await directory.sync();
  assertEquals(vfs.unsyncedNames("d"), []);
});

Deno.test("file and directory handles opened before a kill throw afterwards", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  const file = await directory.create("f");
  vfs.kill();
  assertThrows(() => file.writeAt(0, bytes("x")));
  await assertRejects(() => directory.list());
});

Deno.test("a write to a full disk stores the bytes that fit and throws NoSpaceError", async () => {
  const vfs = new MemoryVfs();
  const directory = await vfs.createDirectory("d");
  const file = await directory.create("f");
  vfs.capacityBytes = 4;
  assertThrows(() => file.writeAt(0, bytes("abcdef")), NoSpaceError);
  assertEquals(text(vfs.readFile("d", "f")), "abcd");
});

Deno.test("without POSIX renames, renaming over a file fails until its handles are closed or the process is killed", async () => {
  const vfs = new MemoryVfs();
  vfs.replacesOpenFiles = false;
  const directory = await vfs.createDirectory("d");
  await directory.create("source");
  for (const handle of [await directory.create("f"), await directory.open("f", "read")]) {
    await assertRejects(() => directory.rename("source", "f"), Error, "It is open");
    handle.close();
  }
  await directory.rename("source", "f");
  await directory.create("next");
  await assertRejects(() => directory.rename("next", "f"), Error, "It is open");
  vfs.kill();
  await (await vfs.createDirectory("d")).rename("next", "f");
});
