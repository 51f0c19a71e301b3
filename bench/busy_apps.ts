// A member on the thread of a busy app, beside a member in a Worker: `deno task bench busy-apps`.

import { parseArgs } from "@std/cli/parse-args";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { HANDLER_MS, measure, PLACES } from "./busy_apps/measure.ts";
import { figure, markdownOf } from "./compare/table.ts";
import { reportStep } from "./compare/task.ts";

const HELP = `The latency of three apps that each embed a member, on their own thread or in a Worker

Usage: deno task bench busy-apps [--seconds N]

  --seconds N  seconds of each load (10)

Handlers block each app's thread for 30% of the time, without using the CPU. Between them, the app
measures a get followed by a put. The exit code is 1 if a call fails.`;

const TASK = "bench busy-apps";

const flags = parseArgs(Deno.args, {
  boolean: ["help"],
  string: ["seconds"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else {
  const seconds = readFlags(
    TASK,
    () => parseInteger("seconds", { text: flags.seconds, base: 10, min: 1 }),
  );
  const lines: string[][] = [];
  for (const place of PLACES) {
    reportStep(`Members on the ${place}`);
    const { p90Ms, residentMiB } = await measure(place, seconds);
    const name = place === "worker" ? "In a Worker" : "On the app's thread";
    lines.push([name, "ms", ...p90Ms.map(figure), `${figure(residentMiB)} MiB`]);
  }
  console.log(`Deno ${Deno.version.deno}: the 90th percentile of a get and a put\n`);
  const loads = HANDLER_MS.map((ms) => ms === 0 ? "No handlers" : `Handlers of ${ms} ms`);
  console.log(markdownOf(["Member", "Unit", ...loads, "Memory"], lines));
}
