// Test programs bundled as one script each, for runtimes without TypeScript and this workspace.

import { fileURLToPath } from "node:url";
import { runOrThrow } from "../../../tools/run.ts";

/** Returns the script of a program. */
export function bundle(entry: URL): Promise<string> {
  const args = ["bundle", "--quiet", "--platform", "browser", fileURLToPath(entry)];
  return runOrThrow(Deno.execPath(), args);
}
