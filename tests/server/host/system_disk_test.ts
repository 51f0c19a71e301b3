// The files of audit log and backups on the disk of this machine.

import { assertEquals, assertRejects } from "@std/assert";
import { listScheduled } from "../../../server/backup_files.ts";
import { systemDisk as disk } from "../../../server/host/system_disk.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test("Disk methods return null for a missing path, while listScheduled throws NotFound", async () => {
  using directory = new TemporaryDirectory();
  const path = `${directory.path}/none`;
  const found = [await disk.list(path), await disk.stat(path), await disk.openReader(path)];
  assertEquals([...found, disk.readTail(path, 1)], [null, null, null, null]);
  await disk.remove(path);
  await assertRejects(() => listScheduled(path), Deno.errors.NotFound);
});

Deno.test("Disk.openWriter appends to or replaces a file, and makes it readable only by its owner", async () => {
  using directory = new TemporaryDirectory();
  const path = directory.write("file", "old ");
  const tailAfter = async (mode: "append" | "replace") => {
    using file = await disk.openWriter(path, mode);
    await file.write(new TextEncoder().encode("new"));
    return new TextDecoder().decode(disk.readTail(path, 6)!);
  };
  assertEquals([await tailAfter("append"), await tailAfter("replace")], ["ld new", "new"]);
  if (Deno.build.os !== "windows") assertEquals(Deno.statSync(path).mode! & 0o777, 0o600);
});
