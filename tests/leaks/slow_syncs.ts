// Loaded before a node. It delays each sync by the milliseconds in a file, which the test may change while
// the sync waits.

import { existsSync, readFileSync } from "node:fs";

const DELAY_FILE = `${import.meta.dirname}/${Deno.pid}.delay`;
const POLL_MS = 20;

function delayMs(): number {
  return existsSync(DELAY_FILE) ? Number(readFileSync(DELAY_FILE, "utf8")) : 0;
}

for (const name of ["sync", "syncData"] as const) {
  const sync = Deno.FsFile.prototype[name];
  Deno.FsFile.prototype[name] = async function () {
    const startMs = performance.now();
    while (performance.now() - startMs < delayMs()) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    return await sync.call(this);
  };
}
