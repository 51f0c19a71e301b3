// Runs app.ts with the packages of a checkout.

import { fileURLToPath } from "node:url";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { runOrThrow } from "../../tools/run.ts";
import type { Figures } from "./app.ts";

const APP = fileURLToPath(new URL("./app.ts", import.meta.url));
const V8_FLAGS = "--v8-flags=--max-semi-space-size=8,--heap-growing-percent=50";

/** Returns the figures of one run. Rejects if a call fails. */
export async function measure(checkout: string, seconds: number): Promise<Figures> {
  using directory = new TemporaryDirectory();
  const args = ["run", "-qA", V8_FLAGS, "--config", `${checkout}/deno.json`, APP, `${seconds}`];
  return JSON.parse(await runOrThrow(Deno.execPath(), args, { cwd: directory.path }));
}
