// Builds the playground from the working tree into a static folder, and serves it.

import { parseArgs } from "@std/cli/parse-args";
import { fromCaller, scratchDirectory } from "./build_step.ts";
import { buildPlayground } from "./page/build.ts";
import { serveFolder, writeFolder } from "./page/static_folder.ts";
import { PLAYGROUND_PORT } from "./sim/text.ts";
import { readFlags, usageError } from "./usage_error.ts";
import { parseInteger } from "./whole_number.ts";

const HELP = `Builds the playground from the working tree and serves it on this machine.

  --port N      the port (default ${PLAYGROUND_PORT})
  --out FOLDER  writes the files for any web server instead`;

const flags = parseArgs(Deno.args, {
  string: ["port", "out"],
  boolean: ["help"],
  unknown: (word) => usageError("playground", `Cannot use "${word}": No such flag`),
});
const port = readFlags(
  "playground",
  () => parseInteger("port", { text: flags.port, base: PLAYGROUND_PORT }),
);
if (flags.out === "") usageError("playground", "Cannot use --out: It needs a folder");

if (flags.help) {
  console.log(HELP);
} else if (flags.out !== undefined) {
  await writeFolder(fromCaller(flags.out), await buildPlayground());
  console.log(fromCaller(flags.out));
} else {
  const folder = scratchDirectory();
  // An exit removes the folder; a signal without a listener would not.
  Deno.addSignalListener("SIGINT", () => Deno.exit());
  await writeFolder(folder, await buildPlayground());
  try {
    console.log(`http://127.0.0.1:${serveFolder(folder, port).addr.port}/`);
  } catch (error) {
    usageError("playground", `Cannot listen on port ${port}: ${(error as Error).message}`);
  }
}
