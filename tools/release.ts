// Releases all packages on JSR, each after those that it imports: `deno task release`.
//
// To make a release:
//
// 1. Set the version in each package's deno.json, the root's `imports`, package.json,
//    core/api/release.ts and docs/index.md. For the first release, also replace "not published" in
//    the READMEs and the manual by the lines for JSR in tools/harness/install/ways.ts.
// 2. Run `deno install --frozen=false`, and the tasks `build pages`, `stress long`, `stress
//    mutants` and `stress endurance --minutes 30`. Commit the result.
// 3. Set `JSR_URL` to the registry's URL, and run this task. It tests everything with the real
//    `@std`, and publishes only with `--publish`. `--resume` continues an interrupted release.
// 4. Run `deno task build npm` and `npm publish`. `deno task build archives` writes the binaries.
// 5. Add the commit and its cluster version to tests/compat/release.ts, and run `deno task record`.
//    Move the names in tests/compat/promised/unreleased/ to the release's folder, and list its
//    flags there in command_lines.txt. Failing tests then ask for the remaining records.
//
// A registry shows the README of each package, so those have no relative links. That of
// `@raftkv/raftkv` is in tools/release/.

import { parseArgs } from "@std/cli/parse-args";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import project from "../deno.json" with { type: "json" };
import { scratchDirectory } from "./build_step.ts";
import { PAGES } from "./page/build.ts";
import { readModule } from "./page/page_module.ts";
import { type Package, planRelease } from "./release/plan.ts";
import { readTree } from "./tidy/tree.ts";
import { readFlags, usageError } from "./usage_error.ts";

const ROOT = new URL("../", import.meta.url);
const HELP = `deno task release [flags]

Checks that the built pages are up to date, runs the tests with the standard library
from JSR, and checks all packages. Publishes nothing without --publish.

--publish       publish them
--resume        continue a release that broke off: skip the packages that it has published
--allow-dirty   accept changes that are not committed
--no-check      skip the checks before the first upload, and the type check

JSR_URL is the URL of the registry, and must be set.
JSR_TOKEN is a token for it; without one, Deno asks you to sign in.`;

const UNTRACKED = ["coverage", "data", "dist", "node_modules", "pki"];
const PASSED = ["allow-dirty", "no-check"] as const;

const flags = parseArgs(Deno.args, {
  boolean: ["help", "publish", "resume", ...PASSED],
  alias: { help: "h" },
  unknown: (flag) => usageError("release", `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const packages = readFlags("release", () => planRelease(readTree(ROOT)));
const base = URL.parse((Deno.env.get("JSR_URL") ?? "").replace(/\/?$/, "/")) ??
  usageError("release", "Cannot release: Set JSR_URL to the URL of the registry");
const token = Deno.env.get("JSR_TOKEN");

const missing: Package[] = [];
for (const each of packages) if (!await isPublished(each)) missing.push(each);
const existing = packages.filter((each) => !missing.includes(each)).map(labelOf).join(", ");
if (missing.length === 0) fail("Cannot release: This version exists of every package; raise it");
if (existing !== "" && !flags.resume) {
  fail(`Cannot release: Found ${existing}; raise the version, or continue with --resume`);
}

// A version cannot be taken back, so all packages must pass before the first is published.
if (!flags["no-check"]) {
  await checkPages();
  await testWithoutStandIns();
  for (const each of missing) {
    if (!await publish(each, ["--dry-run", "--quiet"])) {
      fail(`Cannot release ${labelOf(each)}: Its check failed`);
    }
  }
}
for (const each of missing) {
  if (flags.publish && !await publish(each, token === undefined ? [] : ["--token", token])) {
    fail(`Cannot publish ${labelOf(each)}: Continue with --publish --resume, at the same commit`);
  }
  console.log(`${flags.publish ? "Published" : "Would publish"} ${labelOf(each)}`);
}

async function checkPages(): Promise<void> {
  for (const [name, build] of PAGES) {
    if (isDeepStrictEqual(await readModule(name), await build())) continue;
    fail(`Cannot release: The built ${name} is out of date; run deno task build pages, and commit`);
  }
}

/** Runs the tests with what users of JSR get: the real `@std`, and no lock file. */
async function testWithoutStandIns(): Promise<void> {
  const copy = copyCheckout(UNTRACKED);
  const config = { ...project, links: undefined, lock: false };
  Deno.writeTextFileSync(join(copy, "deno.json"), JSON.stringify(config));
  await deno(["fmt", "--quiet", "deno.json"], copy);
  for (const task of ["ok", "test:system", "test:releases"]) {
    if (await deno(["task", task], copy)) continue;
    fail(`Cannot release: deno task ${task} fails with the standard library from JSR`);
  }
}

function copyCheckout(skipped: readonly string[]): string {
  const copy = scratchDirectory();
  for (const { name } of Deno.readDirSync(ROOT)) {
    if (!skipped.includes(name)) cpSync(new URL(name, ROOT), join(copy, name), { recursive: true });
  }
  return copy;
}

async function isPublished({ name, version }: Package): Promise<boolean> {
  const url = new URL(`${name}/meta.json`, base);
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(30_000) });
    const text = await response.text();
    if (response.status === 404) return false;
    if (!response.ok) fail(`Cannot read ${url}: Status ${response.status}`);
    return version in JSON.parse(text).versions;
  } catch (error) {
    return fail(`Cannot read ${url}: ${error}`);
  }
}

function publish({ folder }: Package, more: readonly string[]): Promise<boolean> {
  const args = ["publish", ...PASSED.flatMap((name) => flags[name] ? [`--${name}`] : []), ...more];
  // A dry run in place also refuses changes that are not committed, which a copy cannot tell.
  const isInPlace = folder !== "" || more.includes("--dry-run");
  return deno(args, isInPlace ? new URL(folder, ROOT) : copyRootPackage());
}

/** Gives the root package a README of its own: the links of the repository's break in a registry. */
function copyRootPackage(): string {
  const copy = copyCheckout([...UNTRACKED, ".git"]);
  cpSync(new URL("release/README.md", import.meta.url), join(copy, "README.md"));
  return copy;
}

async function deno(args: string[], cwd: string | URL): Promise<boolean> {
  // The tests have no use for the token.
  const command = new Deno.Command(Deno.execPath(), { args, cwd, env: { JSR_TOKEN: "" } });
  return (await command.spawn().status).success;
}

function labelOf({ name, version }: Package): string {
  return `${name}@${version}`;
}

function fail(message: string): never {
  console.error(message);
  Deno.exit(1);
}
