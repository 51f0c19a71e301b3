// The scratch file of the real disk, and the signal for its size.

import { systemDisk } from "../../../server/host/system_disk.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test({
  name: "a closed scratch file leaves no signal listener for the sanitizers of a user's test",
  sanitizeOps: true,
  sanitizeResources: true,
  async fn() {
    using directory = new TemporaryDirectory();
    const file = await systemDisk.openUnnamed(directory.path);
    await file.writeAt(0, new Uint8Array(1));
    await file.close();
  },
});
