// Builds the command line as one binary: `deno task build binary`. The input is the bundle: the program
// and the modules that it loads. `deno compile cli/main.ts` would include every package of the lock
// file, ten times as much.
//
// By Deno's source, a binary does not raise the soft limit of open files. It also fixes the flags
// of V8 and `OTEL_DENO` when it is built. Without a code cache it starts more slowly than the
// bundle.

import { parseArgs } from "@std/cli/parse-args";
import { relative, resolve } from "node:path";
import { V8_FLAGS } from "../../cli/program.ts";
import { run, runOrThrow } from "../run.ts";
import { ROOT } from "../build_step.ts";
import { BUNDLE, writeBundle } from "../bundle/main.ts";
import { describeMissingRuntime, INSTALLED_PERMISSIONS } from "./missing_runtime.ts";
import { TARGETS } from "./targets.ts";
import { usageError } from "../usage_error.ts";

const TASK = "build binary";

/** Flags that `deno compile` gets as they are. */
const PASSED = {
  string: ["app-name", "cert", "icon"],
  boolean: ["no-terminal", "self-extracting"],
} as const;

const HELP = `deno task build binary [flags]

-o, --output FILE   where to write the binary (dist/raftkv)
--target SYSTEM     the system that it is for (this one):
                    ${TARGETS.join("\n                    ")}
--v8-flags FLAGS    flags of V8, which add to these or override them:
                    ${V8_FLAGS}

As in deno compile, whose help explains them:
${PASSED.string.map((name) => `--${name} VALUE`).join(", ")},
${PASSED.boolean.map((name) => `--${name}`).join(", ")}

--no-code-cache is always on.`;

const flags = parseArgs(Deno.args, {
  string: ["output", "target", "v8-flags", ...PASSED.string],
  boolean: ["help", "no-code-cache", ...PASSED.boolean],
  alias: { output: "o", help: "h" },
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

/** Directory in which the task was called: `deno task` itself runs in the root. */
const caller = Deno.env.get("INIT_CWD") ?? Deno.cwd();
const target = targetOf(flags.target);
const output = outputOf(flags.output);

await writeBundle(BUNDLE);
await deno([
  "compile",
  "--quiet",
  // The packages of deno.json are in the bundle, as far as they are needed.
  "--no-config",
  // A binary would load its code cache from the shared temporary folder, whoever has put it there.
  "--no-code-cache",
  ...INSTALLED_PERMISSIONS,
  // V8 takes the last value of a flag.
  `--v8-flags=${flags["v8-flags"] ? `${V8_FLAGS},${flags["v8-flags"]}` : V8_FLAGS}`,
  ...PASSED.string.flatMap((name) => flags[name] === undefined ? [] : [`--${name}=${flags[name]}`]),
  ...PASSED.boolean.flatMap((name) => flags[name] ? [`--${name}`] : []),
  ...target === undefined ? [] : ["--target", target],
  "--output",
  output,
  BUNDLE,
]);
const megabytes = (Deno.statSync(output).size / 1e6).toFixed(1);
console.log(`Wrote ${relative(caller, output)}, ${megabytes} MB`);

function targetOf(text: string | undefined): string | undefined {
  if (text === undefined || TARGETS.includes(text)) return text;
  return usageError(TASK, `Cannot compile for "${text}": Expected ${TARGETS.join(", ")}`);
}

/** The name that Deno gives the file: Windows starts nothing without its ending. */
function outputOf(text: string | undefined): string {
  if (text === "") usageError(TASK, "Cannot take --output: It needs the name of a file");
  const path = text === undefined ? resolve(ROOT, "dist/raftkv") : resolve(caller, text);
  const isForWindows = target?.includes("windows") ?? Deno.build.os === "windows";
  return isForWindows && !path.endsWith(".exe") ? `${path}.exe` : path;
}

/** Runs Deno to its end, and ends with it if it fails. */
async function deno(args: readonly string[]): Promise<void> {
  const { code, stderr } = await run(Deno.execPath(), args, { cwd: caller });
  const complaint = stderr.trim();
  if (code === 0) return;
  const advice = describeMissingRuntime(complaint, {
    denoDir: await denoDir(),
    bundle: relative(caller, BUNDLE),
  });
  console.error(advice ?? complaint);
  Deno.exit(code);
}

async function denoDir(): Promise<string> {
  return JSON.parse(await runOrThrow(Deno.execPath(), ["info", "--json"])).denoDir;
}
