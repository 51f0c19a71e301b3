// Checks that a state that lasts costs a constant: `deno task stress leaks`.

import { parseArgs } from "@std/cli/parse-args";
import { runOrThrow } from "../../tools/run.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { parseInteger } from "../../tools/whole_number.ts";
import { prepareInstallation } from "../deploy/installation.ts";
import { NETWORK_NAMESPACES, runScenario } from "../deploy/namespaces.ts";
import { needs } from "../support/needs.ts";
import type { Plan } from "./scenario.ts";
import { STATES } from "./states.ts";

const SCRIPTS = {
  gauge: new URL("./gauge.ts", import.meta.url).href,
  slow_syncs: new URL("./slow_syncs.ts", import.meta.url).href,
  resident: new URL("./resident.ts", import.meta.url).href,
};

const flags = parseArgs(Deno.args, {
  string: ["repetitions", "only"],
  unknown(flag) {
    throw new RangeError(`Cannot take ${flag}: Expected --repetitions N or --only STATE,STATE`);
  },
});
const repetitions = parseInteger("repetitions", { text: flags.repetitions, base: 6 });
const all = Object.keys(STATES);
const chosen = flags.only?.split(",") ?? all;
if (!chosen.every((name) => all.includes(name))) {
  throw new RangeError(`Cannot use --only: Expected some of ${all}`);
}

Deno.test(
  "[system] resource use of nodes and clients does not grow while a fault or other condition persists",
  needs(NETWORK_NAMESPACES, "node"),
  async () => {
    using directory = new TemporaryDirectory();
    const scripts = directory.path;
    for (const [name, entry] of Object.entries(SCRIPTS)) {
      await runOrThrow(Deno.execPath(), ["bundle", "-o", `${scripts}/${name}.mjs`, entry]);
    }
    const states = all.filter((name) => chosen.includes(name));
    const installation = await prepareInstallation(directory.path);
    const plan: Plan = { ...installation, scripts, states, repetitions };
    await runScenario(new URL("./scenario.ts", import.meta.url), plan);
  },
);
