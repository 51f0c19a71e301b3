// Recognition of a full disk by the system's errors.

import { assert, assertEquals } from "@std/assert";
import { isOutOfSpace } from "../../storage/vfs/deno_vfs.ts";
import { LINUX, needs } from "../support/needs.ts";

Deno.test(
  "[system] isOutOfSpace accepts ENOSPC, EDQUOT and EFBIG errors and rejects others",
  needs(LINUX),
  () => {
    const texts = [
      "No space left on device (os error 28)",
      "Disk quota exceeded (os error 122): open '/data/wal.new'",
      "File too large (os error 27)",
    ];
    for (const text of texts) assert(isOutOfSpace(new Error(text), "linux"), text);
    assert(isOutOfSpace(Object.assign(new Error("full"), { code: "ENOSPC" })));
    const others = [
      "Input/output error (os error 5)",
      "Read-only file system (os error 30)",
      "full",
    ];
    for (const text of others) assertEquals(isOutOfSpace(new Error(text), "linux"), false, text);
    assertEquals(isOutOfSpace("No space left on device (os error 28)", "linux"), false);
  },
);
