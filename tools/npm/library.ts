// The clients for npm: one file each for `import` and `require`, types, and no dependency.

import { walkSync } from "@std/fs/walk";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { ROOT, scratchDirectory, step } from "../build_step.ts";
import { bundle } from "../bundle/bundler.ts";
import { NOTICES } from "../bundle/notices.ts";

const REFERENCES = `/// <reference lib="es2022" />
/// <reference lib="esnext.disposable" />
`;

/** The specifier of one of our packages, unless it stands in an example of a doc comment. */
const OWN_SPECIFIER = /(?<=")(?<!^ *\* .*)@raftkv\/[^"]+/gm;

/** Writes the files of `@raftkv/client`, and returns its own fields of `package.json`. */
export async function buildClient(folder: string): Promise<object> {
  const description = "Client of RaftKV, a replicated key-value store";
  return { description, ...await buildLibrary("client", folder) };
}

/** Writes the files of `@raftkv/denokv`, and returns its own fields of `package.json`. */
export async function buildDenoKv(folder: string): Promise<object> {
  const description = "The interface of Deno KV on RaftKV, a replicated key-value store";
  const fields = await buildLibrary("client/denokv", folder);
  // Its parser of cron expressions is part of the bundle.
  const { notices } = await bundle(["--external=node:v8", "client/denokv/mod.ts"]);
  Deno.writeTextFileSync(join(folder, NOTICES), notices);
  return { description, ...fields };
}

async function buildLibrary(member: string, folder: string): Promise<object> {
  for (const [format, name] of Object.entries({ esm: "mod.mjs", cjs: "mod.js" })) {
    const flags = ["--platform=browser", `--format=${format}`, "--output", join(folder, name)];
    await step(["deno", "bundle", "--quiet", "--external=node:v8", ...flags, `${member}/mod.ts`]);
  }
  for (const each of new Set([member, "client", "core"])) {
    await writeTypes(each, join(folder, "types"));
  }
  // The declarations count as CommonJS, which both kinds of module can import.
  const types = `${REFERENCES}export * from "./types/${member}/mod.js";\n`;
  for (const name of ["mod.d.ts", "mod.d.mts"]) Deno.writeTextFileSync(join(folder, name), types);
  return {
    type: "commonjs",
    main: "mod.js",
    types: "mod.d.ts",
    exports: { import: "./mod.mjs", default: "./mod.js" },
  };
}

/** Takes the declarations of a member from `deno pack`; they name those of others by their path. */
async function writeTypes(member: string, types: string): Promise<void> {
  const scratch = scratchDirectory();
  const packed = join(scratch, "packed.tgz");
  await step(["deno", "pack", "--allow-dirty", "--output", packed], join(ROOT, member));
  await step(["tar", "-xzf", packed], scratch);
  for (const { path } of walkSync(scratch, { includeDirs: false, includeSymlinks: false })) {
    if (!path.endsWith(".d.ts")) continue;
    const target = join(types, member, relative(join(scratch, "package"), path));
    const text = Deno.readTextFileSync(path).replaceAll(OWN_SPECIFIER, (specifier) => {
      const source = relative(ROOT, fileURLToPath(import.meta.resolve(specifier)));
      const up = relative(dirname(target), types);
      return join(up, source).replaceAll("\\", "/").replace(/\.ts$/, ".js");
    });
    Deno.mkdirSync(dirname(target), { recursive: true });
    Deno.writeTextFileSync(target, text);
  }
}
