// Runs three apps of app.ts through the same loads at the same time.

import { fileURLToPath } from "node:url";
import { CHECKOUT } from "../../tests/support/harness/checkout.ts";
import { Ports } from "../../tests/support/harness/ports.ts";
import { TemporaryDirectory } from "../../tests/support/harness/temporary_directory.ts";
import { startApp } from "../member/app_process.ts";
import type { Load, Measured } from "./app.ts";

const APP = fileURLToPath(new URL("./app.ts", import.meta.url));

/** The threads on which a member can run. */
export const PLACES = ["thread", "worker"] as const;
/** The duration of a handler in each load. */
export const HANDLER_MS: readonly number[] = [0, 20, 100];

/** Returns the 90th percentile of each load, and the mean memory of an app. Rejects if a call fails. */
export async function measure(
  place: typeof PLACES[number],
  seconds: number,
): Promise<{ readonly p90Ms: readonly number[]; readonly residentMiB: number }> {
  using directory = new TemporaryDirectory();
  using ports = new Ports();
  await using stack = new AsyncDisposableStack();
  const addresses = ports.numbers.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  const members = Object.fromEntries(addresses.map((each, at) => [`n${at}`, `http://${each}`]));
  const apps = addresses.map((listen, at) => {
    const options = { id: `n${at}`, listen, members, directory: `${directory.path}/${at}` };
    return startApp<Load, Measured>([APP, place, JSON.stringify(options)], {
      cwd: CHECKOUT,
      stack,
    });
  });
  const runAll = (load: Load) => Promise.all(apps.map((run) => run(load)));

  let measured = await runAll({ handlerMs: 0, seconds: seconds / 2 });
  const p90Ms: number[] = [];
  for (const handlerMs of HANDLER_MS) {
    measured = await runAll({ handlerMs, seconds });
    const all = measured.flatMap(({ latenciesMs }) => latenciesMs).sort((a, b) => a - b);
    p90Ms.push(all[Math.floor(0.9 * all.length)]!);
  }
  const residentBytes = measured.reduce((sum, each) => sum + each.residentBytes, 0) / apps.length;
  return { p90Ms, residentMiB: residentBytes / 2 ** 20 };
}
