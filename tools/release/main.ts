// Prepares a release, checks it, and publishes its packages on JSR: `deno task release`.
//
// To make a release:
//
// 1. Describe it in the changelog under "Unreleased". Run `.ci/run --release`, and the tasks
//    `stress mutants`, `stress windows` and `stress endurance --minutes 30`.
// 2. Run `deno task release --prepare 1.2.3`, read the changes, and commit them.
// 3. Push the commit and the tag `v1.2.3`. .github/workflows/release.yml tests and publishes
//    everything. If it breaks off, run it again. Do not move the tag once a package is on JSR.
// 4. Make it the last release for the tests of compatibility, as tests/methods/compatibility.md says
//    under "Record a release".
//
// The first release needs more:
//
// - In step 2, `--prepare` removes the paragraphs that say "not published". Do the rest by hand:
//   - In deploy/kubernetes.yaml, replace `example.invalid/raftkv` with the repository's variable
//     IMAGE. Later releases raise its tag if that name ends in `raftkv`. In docs/containers.md,
//     remove the step that builds and pushes an image for Kubernetes.
//   - Rewrite "has had no release" in docs/guarantees.md and tests/methods/compatibility.md.
// - After step 3, the new image on GHCR is private, even if the repository is public. Make it public
//   in the settings of its package, and check that `docker pull` works without a login.
// - The workflows have then run, and with them the binary for Linux x86-64. Correct "have not run on
//   GitHub" in CONTRIBUTING.md, and "binary is untested" in README.md and docs/installation.md.
//
// A registry shows the README of each package, so those have no relative links. That of
// `@raftkv/raftkv` is in tools/release/.

import { parseArgs } from "@std/cli/parse-args";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import project from "../../deno.json" with { type: "json" };
import { scratchDirectory } from "../build_step.ts";
import { PAGES } from "../page/build.ts";
import { readModule } from "../page/page_module.ts";
import { copyCheckout } from "./copy.ts";
import { type Package, planRelease } from "./plan.ts";
import { changesFor, requirePrepared } from "./prepare.ts";
import { readTree } from "../tidy/tree.ts";
import { readFlags, usageError } from "../usage_error.ts";

const ROOT = new URL("../../", import.meta.url);
const HELP = `deno task release --prepare VERSION

Writes the version into all files, heads the changelog with it, removes the notices
that nothing is published, and builds the pages. Commit that, and push the tag.

deno task release [flags]

The tag's workflow runs this. It checks that the release is prepared, runs the tests
with the standard library from JSR, and checks all packages.

--publish       publish them
--resume        continue a release that broke off: skip the packages that it has published
--allow-dirty   accept changes that are not committed
--no-check      skip the built pages, the tests and the type check

JSR_URL is the URL of the registry, and must be set.
JSR_TOKEN is a token for it; without one, Deno asks you to sign in.`;

const PASSED = ["allow-dirty", "no-check"] as const;

const flags = parseArgs(Deno.args, {
  string: ["prepare"],
  boolean: ["help", "publish", "resume", ...PASSED],
  alias: { help: "h" },
  unknown: (flag) => usageError("release", `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const tree = readTree(ROOT);
if (flags.prepare !== undefined) {
  await prepare(flags.prepare);
  Deno.exit(0);
}

const packages = readFlags("release", () => {
  requirePrepared(tree);
  return planRelease(tree);
});
const base = URL.parse((Deno.env.get("JSR_URL") ?? "").replace(/\/?$/, "/")) ??
  usageError("release", "Cannot release: Set JSR_URL to the URL of the registry");
const token = Deno.env.get("JSR_TOKEN");

const missing: Package[] = [];
for (const each of packages) if (!await isPublished(each)) missing.push(each);
const existing = packages.filter((each) => !missing.includes(each)).map(labelOf).join(", ");
if (existing !== "") {
  if (flags.resume) console.log(`Skipping ${existing}`);
  else fail(`Cannot release: Found ${existing}; raise the version, or continue with --resume`);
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

async function prepare(version: string): Promise<void> {
  const changes = readFlags("release", () => changesFor(tree, version));
  for (const [path, text] of changes) Deno.writeTextFileSync(new URL(path, ROOT), text);
  if (!await deno(["task", "--quiet", "build", "pages"], ROOT)) fail("Cannot build the pages");
  console.log(`Prepared ${version}. Read and commit the changes, and push the tag v${version}`);
}

async function checkPages(): Promise<void> {
  for (const [name, build] of PAGES) {
    if (isDeepStrictEqual(await readModule(name), await build())) continue;
    fail(`Cannot release: The built ${name} is out of date; run deno task build pages, and commit`);
  }
}

/** Runs the tests with what users of JSR get: the real `@std`, and no lock file. */
async function testWithoutStandIns(): Promise<void> {
  const copy = scratchDirectory();
  copyCheckout(copy, { hasHistory: true });
  const config = { ...project, links: undefined, lock: false };
  Deno.writeTextFileSync(join(copy, "deno.json"), JSON.stringify(config));
  await deno(["fmt", "--quiet", "deno.json"], copy);
  for (const task of ["ok", "test:system"]) {
    if (await deno(["task", task], copy)) continue;
    fail(`Cannot release: deno task ${task} fails with the standard library from JSR`);
  }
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
  const copy = scratchDirectory();
  copyCheckout(copy, { hasHistory: false });
  cpSync(new URL("./README.md", import.meta.url), join(copy, "README.md"));
  return copy;
}

async function deno(args: string[], cwd: string | URL): Promise<boolean> {
  // The tests have no use for the token. A release also runs those that are too long for the gate.
  const env = { JSR_TOKEN: "", RELEASE_TESTS: "1" };
  const command = new Deno.Command(Deno.execPath(), { args, cwd, env });
  return (await command.spawn().status).success;
}

function labelOf({ name, version }: Package): string {
  return `${name}@${version}`;
}

function fail(message: string): never {
  console.error(message);
  Deno.exit(1);
}
