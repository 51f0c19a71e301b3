// Runs one of Deno's checks over all it concerns: `check jsdoc`, `snippets` and `packages`. Each
// of them, started in the root without a list, passes over something in silence: `deno doc` takes
// no folder, `deno check --doc` skips Markdown, `deno publish` sees the root package alone.

import { cpSync } from "node:fs";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { run } from "./run.ts";
import { scratchDirectory } from "./build_step.ts";
import { planRelease } from "./release/plan.ts";
import { filesListed, straysOf } from "./publish_listing.ts";
import { exportsOf, PUBLIC_ENTRY_POINTS } from "./tidy/packages.ts";
import { readTree } from "./tidy/tree.ts";

const root = new URL("../", import.meta.url);
const tree = readTree(root);

switch (Deno.args[0]) {
  case "doc":
    await lintDocs();
    break;
  case "examples":
    await deno(["check", "--quiet", "--doc-only", ".", ...markdown()], root);
    break;
  case "publish":
    await publish(root, [""]);
    await publish(copyMembers(), memberFolders().map((folder) => `${basename(folder)}/`));
    break;
  default:
    throw new TypeError(`Cannot sweep: "${Deno.args[0]}" is not doc, examples or publish`);
}

/**
 * Fails if a public name lacks a doc comment, or if its signature has a type of a client or of an
 * embedded node that no public entry point exports. The types of other packages need no public name.
 */
async function lintDocs(): Promise<void> {
  const exports = exportsOf(tree);
  const files = PUBLIC_ENTRY_POINTS.map((name) => exports.get(name)!);
  const args = ["doc", "--quiet", "--lint", ...files];
  const { code, stderr } = await run(Deno.execPath(), args, { cwd: root });
  const [preamble = "", ...reports] = stderr.split(/^(?=error\[)/m);
  const problems = reports.filter((report) =>
    !report.includes("private-type-ref") || refersToOwnType(report)
  );
  if (code === 0 || (reports.length > 0 && problems.length === 0)) return;
  console.error(preamble + problems.join(""));
  Deno.exit(1);
}

/** A report quotes the declaration of the type with its line number, but without its file. */
function refersToOwnType(report: string): boolean {
  const [, number, line] = /(\d+) \| (?:[>|] )?(.*)\n.*this is the referenced type/.exec(report) ??
    [];
  return line === undefined ||
    [...tree].some(([path, text]) =>
      /^(?:client|server\/embed)\//.test(path) && text.split("\n")[Number(number) - 1] === line
    );
}

function markdown(): string[] {
  return [...tree.keys()].filter((path) => path.endsWith(".md"));
}

function memberFolders(): string[] {
  return planRelease(tree).map(({ folder }) => folder).filter((folder) => folder !== "");
}

/**
 * Copies the packages under a root that is no package. There one run checks them all, where a run
 * for each would check the types of all that it imports again. They lie side by side, because such
 * a run takes the types of a nested package for those of the outer one.
 */
function copyMembers(): URL {
  const copy = pathToFileURL(`${scratchDirectory()}/`);
  const config = JSON.parse(tree.get("deno.json") ?? "");
  for (const field of ["name", "version", "exports", "publish"]) delete config[field];
  for (const path of [...config.workspace, "deno.lock", ".gitignore", "LICENSE"]) {
    cpSync(new URL(path, root), new URL(path, copy), { recursive: true });
  }
  for (const folder of memberFolders()) {
    Deno.renameSync(new URL(folder, copy), new URL(basename(folder), copy));
    config.workspace[config.workspace.indexOf(`./${folder.slice(0, -1)}`)] = basename(folder);
  }
  Deno.writeTextFileSync(new URL("deno.json", copy), JSON.stringify(config));
  return copy;
}

/** Fails if the package of one of the folders lists what is no part of it, or lacks its code or licence. */
async function publish(cwd: URL, folders: readonly string[]): Promise<void> {
  const args = ["publish", "--dry-run", "--allow-dirty"];
  const { code, stdout, stderr } = await run(Deno.execPath(), args, { cwd });
  const said = stdout + stderr;
  const files = filesListed(said, cwd);
  const strays = straysOf(files);
  const missing = folders.flatMap((folder) => [`${folder}mod.ts`, `${folder}LICENSE`])
    .filter((file) => !files.includes(file));
  if (strays.length > 0) console.error(`No part of a package: ${strays.join(", ")}`);
  else if (code !== 0) console.error(said);
  else if (missing.length > 0) console.error(`Missing from a package: ${missing.join(", ")}`);
  else return;
  Deno.exit(1);
}

async function deno(args: readonly string[], cwd: URL): Promise<void> {
  const { code } = await new Deno.Command(Deno.execPath(), { args: [...args], cwd }).spawn().status;
  if (code !== 0) Deno.exit(code);
}
