import { assertEquals, assertGreater, assertRejects } from "@std/assert";
import { MemoryVfs } from "@raftkv/storage/memory";
import { DiskOperations } from "../../../server/flow/disk_operations.ts";

Deno.test("a disk operation is pending until it ends, also by an error", async () => {
  const operations = new DiskOperations({ nowMs: () => 0 });
  const { promise, reject } = Promise.withResolvers<void>();
  const failing = operations.track("first", () => promise);
  await operations.track("second", () => Promise.resolve());
  assertEquals(operations.oldest?.name, "first");
  reject(new Error("Input/output error"));
  await assertRejects(() => failing);
  assertEquals(operations.oldest, null);
});

Deno.test("each step of a gradual removal counts as progress", async () => {
  const operations = new DiskOperations({ nowMs: () => 0 });
  const directory = await new MemoryVfs().createDirectory("/data");
  let step: (() => void) | undefined;
  directory.remove = (_name, options) => new Promise(() => step = options?.onStep);
  const open = () => Promise.resolve(directory);
  const vfs = operations.watchVfs({ openDirectory: open, createDirectory: open });
  void (await vfs.createDirectory("/data")).remove("old", { isGradual: true });
  const before = operations.oldest!.step;
  step!();
  assertGreater(operations.oldest!.step, before);
});

Deno.test("the time for which writes block the thread is summed", async () => {
  let nowMs = 0;
  const operations = new DiskOperations({ nowMs: () => nowMs += 7 });
  const directory = await operations.watchVfs(new MemoryVfs()).createDirectory("/data");
  const file = await directory.create("file");
  for (const offsetBytes of [0, 1]) file.writeAt(offsetBytes, new Uint8Array(1));
  assertEquals(operations.blockedMs, 14);
});
