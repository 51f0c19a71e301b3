// The clients for npm: one file each for `import` and `require`, types, and no dependency.

import { walkSync } from "@std/fs/walk";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { ROOT, step } from "../build_step.ts";
import { bundle } from "../bundle/bundler.ts";
import { NOTICES } from "../bundle/notices.ts";

const REFERENCES = `/// <reference lib="es2022" />
/// <reference lib="esnext.disposable" />
`;

/** The specifier of one of our modules, unless it stands in an example of a doc comment. */
const OWN_SPECIFIER = /(?<=")(?<!^ *\* .*)(?:@raftkv\/[^"]+|\.[^"\s]+\.ts)(?=")/gm;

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
  await writeTypes(member, join(folder, "types"));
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

/** Writes the declarations of a member and of all that it imports. They name each other by path. */
async function writeTypes(member: string, types: string): Promise<void> {
  const flags = ["--quiet", "--declaration", "--outdir", types];
  await step(["deno", "transpile", ...flags, `${member}/mod.ts`]);
  Deno.removeSync(join(types, member, "mod.js"));
  for (const { path } of walkSync(types, { includeDirs: false, includeSymlinks: false })) {
    const pathOf = (specifier: string) => {
      if (specifier.startsWith(".")) return specifier;
      const source = relative(ROOT, fileURLToPath(import.meta.resolve(specifier)));
      return join(relative(dirname(path), types), source).replaceAll("\\", "/");
    };
    const text = Deno.readTextFileSync(path)
      .replaceAll(OWN_SPECIFIER, (specifier) => pathOf(specifier).replace(/\.ts$/, ".js"));
    Deno.writeTextFileSync(path, text);
  }
}
