// Detection of programs that a test or a measurement needs and a machine may lack.

import { existsSync, realpathSync } from "node:fs";
import { delimiter, resolve } from "node:path";

/** Whether a program is on the PATH. The `node` that Deno gives to tasks, a link to itself, is not. */
export function isInstalled(program: string): boolean {
  const path = Deno.env.get("PATH")?.split(delimiter)
    .map((folder) => resolve(folder, program)).find(existsSync);
  return path !== undefined && realpathSync(path) !== realpathSync(Deno.execPath());
}
