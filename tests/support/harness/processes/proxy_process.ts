// `raftkv proxy` as a process.

import { PERMISSIONS } from "../../../../tools/compile/missing_runtime.ts";
import { Program } from "../program.ts";
import { MAIN } from "./served_node.ts";
import { until } from "../until.ts";

/** Starts a proxy with the permissions of an installed command. */
export async function startProxy(
  endpoints: readonly string[],
  port = "0",
): Promise<Program & { url: string }> {
  const args = ["proxy", "--json", `--listen=${port}`, `--endpoints=${endpoints}`];
  const program = new Program(Deno.execPath(), ["run", "--quiet", ...PERMISSIONS, MAIN, ...args]);
  try {
    const url = await until("the proxy to listen", () => JSON.parse(program.stdout).url);
    return Object.assign(program, { url });
  } catch (cause) {
    await program.kill();
    throw new Error(program.stderr, { cause });
  }
}
