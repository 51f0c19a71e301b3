// Deno's bundler, with the licence notices of its input and without the paths of this machine.

import { readdirSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { ROOT, scratchDirectory, step } from "../build_step.ts";
import { joinNotices, noticesOf, packageOf } from "./notices.ts";

/** The result of the bundler. */
export interface Bundle {
  /** The text of each script, by its name. */
  readonly scripts: Readonly<Record<string, string>>;
  readonly notices: string;
}

/** Runs `deno bundle` with flags and an entry point. */
export async function bundle(args: readonly string[], cwd: string = ROOT): Promise<Bundle> {
  const out = scratchDirectory();
  const read = (name: string) => Deno.readTextFileSync(join(out, name));
  await step(["deno", "bundle", "--quiet", "--sourcemap=external", "--outdir", out, ...args], cwd);
  const names = readdirSync(out).filter((name) => name.endsWith(".js")).sort();
  const sources: string[] = names.flatMap((name) => JSON.parse(read(`${name}.map`)).sources);

  const cache = Deno.realPathSync(JSON.parse(await step(["deno", "info", "--json"])).npmCache);
  const packages = sources.map((source) => resolve(out, decodeURIComponent(source)))
    .filter((path) => path.startsWith(cache)).map(packageOf);
  // The bundler names each module by its path from the working directory.
  const labels = new Map(
    packages.map(({ folder, label }) => [relative(cwd, folder).replaceAll("\\", "/"), label]),
  );
  const scripts = Object.fromEntries(names.map((name) => [
    name,
    [...labels].reduce((text, [path, label]) => text.replaceAll(path, label), read(name)),
  ]));

  // A comment that begins with /*! names the authors of code that a package has taken in.
  const comments = Object.values(scripts).flatMap((text) =>
    text.split("\n/*!").slice(1).map((rest) => rest.slice(0, rest.indexOf("*/")))
  ).map((comment) => comment.replaceAll(/^ \* ?/gm, ""));
  return { scripts, notices: joinNotices([noticesOf(packages, sources), ...comments]) };
}
