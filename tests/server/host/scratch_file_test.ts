// The scratch file of the real disk, the signal for its size, and the free space for it.

import { assertEquals } from "@std/assert";
import { freeBytesOf, systemDisk } from "../../../server/host/system_disk.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test({
  name: "a closed scratch file leaves no signal listener for the sanitizers of a user's test",
  sanitizeOps: true,
  sanitizeResources: true,
  async fn() {
    using directory = new TemporaryDirectory();
    const file = await systemDisk.openUnnamed(directory.path, 2);
    await file.writeAt(0, new Uint8Array(1));
    await file.close();
  },
});

Deno.test("the free space is unknown on FUSE with a large block size, and nowhere else", () => {
  const [fuse, zfs] = [0x65735546, 0x2fc12fc1];
  const volumes = [[fuse, 2 ** 20], [fuse, 4_096], [zfs, 131_072]] as const;
  assertEquals(
    volumes.map(([type, bsize]) => freeBytesOf({ type, bsize, bavail: 10 })),
    [null, 40_960, 1_310_720],
  );
});
