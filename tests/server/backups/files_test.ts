import { assertEquals } from "@std/assert";
import { writeBackup } from "../../../server/backups/directory_target.ts";
import type { Disk } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test("writeBackup syncs the file after every 512 KiB and at the end", async () => {
  using directory = new TemporaryDirectory();
  const draft = `${directory.path}/draft`;
  const syncedKib: number[] = [];
  const disk: Disk = {
    ...systemHost.disk,
    async openWriter(path, mode) {
      const sync = async () => void syncedKib.push((await Deno.stat(draft)).size / 1_024);
      return { ...await systemHost.disk.openWriter(path, mode), sync };
    },
  };
  const pieces = ReadableStream.from(Array.from({ length: 25 }, () => new Uint8Array(65_536)));
  const path = `${directory.path}/backup`;
  await writeBackup(pieces, { disk, path, draft, verify: () => Promise.resolve() });
  assertEquals(syncedKib, [512, 1_024, 1_536, 1_600]);
});
