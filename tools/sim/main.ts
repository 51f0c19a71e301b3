// Runs simulated clusters with faults: `deno task sim --help`.

import { usageError } from "../usage_error.ts";
import { parseOptions } from "./options.ts";
import { HELP } from "./help.ts";
import { runBatch } from "./batch.ts";
import { replay } from "./replay.ts";

const options = parseOptions(Deno.args);
switch (options.kind) {
  case "help":
    console.log(HELP);
    break;
  case "wrong":
    usageError("sim", options.reason);
    break;
  case "replay":
  case "batch":
    Deno.exit(await (options.kind === "replay" ? replay(options) : runBatch(options)) ? 0 : 1);
}
