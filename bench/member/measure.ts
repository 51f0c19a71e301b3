// Runs app.ts with the packages of several checkouts in turns, so that a change in the machine's speed
// reaches them all.

import { fileURLToPath } from "node:url";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { runOrThrow } from "../../tools/run.ts";
import { startApp } from "./app_process.ts";
import type { Measured, Run } from "./app.ts";
import { LOADS } from "./loads.ts";

const APP = fileURLToPath(new URL("./app.ts", import.meta.url));

/** The first rounds of each load warm up the compiler. */
const WARM_UP_ROUNDS = 4;

/** Returns the rounds of each load, with a result for each checkout. Rejects if a call fails. */
export async function measure(
  checkouts: readonly string[],
  { rounds, seconds }: { readonly rounds: number; readonly seconds: number },
): Promise<ReadonlyMap<string, readonly (readonly Measured[])[]>> {
  await using stack = new AsyncDisposableStack();
  const apps = await Array.fromAsync(checkouts, async (checkout) => {
    const args = ["--config", `${checkout}/deno.json`, APP];
    const cwd = stack.use(new TemporaryDirectory()).path;
    // An app that first has to transpile its modules takes more memory.
    await runOrThrow(Deno.execPath(), ["run", "-qA", ...args], { cwd });
    return startApp<Run, Measured>(args, { cwd, stack });
  });
  const results = new Map<string, Measured[][]>();
  for (const load of Object.keys(LOADS)) {
    const all: Measured[][] = [];
    while (all.length < WARM_UP_ROUNDS + rounds) {
      all.push(await Array.fromAsync(apps, (run) => run({ load, seconds })));
    }
    results.set(load, all.slice(WARM_UP_ROUNDS));
  }
  return results;
}
