// Builds the packages for npm: `deno task build npm`. It publishes nothing.
//
// The package.json in the root only lets npm run the command line from a git URL. It names Deno as
// a peer dependency, which npm installs and Deno ignores.

import { parseArgs } from "@std/cli/parse-args";
import { cpSync } from "node:fs";
import { join } from "node:path";
import project from "../../package.json" with { type: "json" };
import { fromCaller, ROOT, scratchDirectory, step } from "../build_step.ts";
import { buildCli } from "./cli.ts";
import { buildClient, buildDenoKv } from "./library.ts";
import { usageError } from "../usage_error.ts";

const HELP = `deno task build npm [flags]

-o, --output FOLDER   where to write the packages (dist/npm)
--only NAME           cli, client or denokv (all)
--unpacked            write folders in place of .tgz files`;

const flags = parseArgs(Deno.args, {
  string: ["output", "only"],
  boolean: ["help", "unpacked"],
  default: { output: join(ROOT, "dist/npm") },
  alias: { output: "o", help: "h" },
  unknown: (flag) => usageError("build npm", `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const PACKAGES = {
  cli: { member: "cli", build: buildCli },
  client: { member: "client", build: buildClient },
  denokv: { member: "client/denokv", build: buildDenoKv },
};
const chosen = Object.entries(PACKAGES).filter(([name]) => name === (flags.only ?? name));
if (chosen.length === 0) {
  usageError("build npm", `Cannot build "${flags.only}": Expected cli, client or denokv`);
}
if (flags.output === "") {
  usageError("build npm", "Cannot take --output: It needs the name of a folder");
}
const output = fromCaller(flags.output);
Deno.mkdirSync(output, { recursive: true });

for (const [name, { member, build }] of chosen) {
  const scratch = scratchDirectory();
  const folder = join(scratch, "package");
  Deno.mkdirSync(folder);
  const { version, license, engines } = project;
  const manifest = { name: `@raftkv/${name}`, version, license, engines, ...await build(folder) };
  Deno.writeTextFileSync(join(folder, "package.json"), JSON.stringify(manifest, null, 2));
  cpSync(join(ROOT, "LICENSE"), join(folder, "LICENSE"));
  cpSync(join(ROOT, member, "README.md"), join(folder, "README.md"));
  const path = join(output, flags.unpacked ? name : `raftkv-${name}-${version}.tgz`);
  if (flags.unpacked) cpSync(folder, path, { recursive: true });
  else await step(["tar", "-czf", path, "package"], scratch);
  console.log(`Wrote ${path}`);
}
