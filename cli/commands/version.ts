// `raftkv version`: shows the version.

import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../exit_code.ts";
import meta from "../deno.json" with { type: "json" };

/** Shows the version of this program. */
export const versionCommand: Command = defineCommand({
  name: "version",
  summary: "Show the version",
  details: [
    "raftkv --version and raftkv -V do the same.",
  ],
  examples: [{ line: "raftkv version", meaning: "Show the version" }],
  job: "print",
  run: async ({ output }) => {
    await output.result({ json: { version: meta.version }, text: `raftkv ${meta.version}` });
    return EXIT.ok;
  },
});
