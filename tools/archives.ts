// Builds an archive of the binary for each system, and their checksums: `deno task build archives`.

import { parseArgs } from "@std/cli/parse-args";
import { createHash } from "node:crypto";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import project from "../deno.json" with { type: "json" };
import { fromCaller, ROOT, scratchDirectory, step } from "./build_step.ts";
import { NOTICES } from "./bundle/notices.ts";
import { TARGETS } from "./compile/targets.ts";
import { usageError } from "./usage_error.ts";

const TASK = "build archives";
const HELP = `deno task build archives [flags]

-o, --output FOLDER   where to write the archives and SHA256SUMS (dist/archives)
--target SYSTEM       only for this system; may be repeated (all):
                      ${TARGETS.join("\n                      ")}`;

/** The name under which each shell looks for completions. */
const COMPLETIONS = { bash: "raftkv.bash", zsh: "_raftkv", fish: "raftkv.fish" };

const flags = parseArgs(Deno.args, {
  string: ["output", "target"],
  collect: ["target"],
  boolean: ["help"],
  default: { output: join(ROOT, "dist/archives") },
  alias: { output: "o", help: "h" },
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const unknown = flags.target.find((target) => !TARGETS.includes(target));
if (unknown !== undefined) usageError(TASK, `Cannot compile for "${unknown}": No such system`);
if (flags.output === "") usageError(TASK, "Cannot take --output: It needs the name of a folder");
const output = fromCaller(flags.output);
const prefix = `raftkv-${project.version}-`;
const scratch = scratchDirectory();
const shared = join(scratch, "shared");

Deno.mkdirSync(output, { recursive: true });
Deno.mkdirSync(join(shared, "completions"), { recursive: true });
cpSync(join(ROOT, "LICENSE"), join(shared, "LICENSE"));
cpSync(join(ROOT, "docs/index.md"), join(shared, "getting-started.md"));
for (const [shell, name] of Object.entries(COMPLETIONS)) {
  const script = await step(["deno", "run", "-A", "cli/main.ts", "completion", shell]);
  Deno.writeTextFileSync(join(shared, "completions", name), script);
}

for (const target of flags.target.length > 0 ? flags.target : TARGETS) {
  const name = prefix + target;
  const archive = join(output, `${name}.tar.gz`);
  const binary = join(scratch, name, "raftkv");
  cpSync(shared, join(scratch, name), { recursive: true });
  await step([
    "deno",
    "run",
    "-A",
    "tools/compile/main.ts",
    "--target",
    target,
    "--output",
    binary,
  ]);
  cpSync(join(ROOT, "dist", NOTICES), join(scratch, name, NOTICES));
  await step(["tar", "-czf", archive, name], scratch);
  console.log(`Wrote ${archive}`);
}

// Archives of this version from an earlier run, for other systems, keep their lines.
const sums = readdirSync(output).sort()
  .filter((name) => name.startsWith(prefix) && name.endsWith(".tar.gz"))
  .map((name) => {
    const sum = createHash("sha256").update(Deno.readFileSync(join(output, name))).digest("hex");
    return `${sum}  ${name}\n`;
  });
Deno.writeTextFileSync(join(output, "SHA256SUMS"), sums.join(""));
