// Registers the tests of the files in `TEST_FILES`, in the workspace of their release. It skips those in
// `MAY_DIFFER`, a JSON array with a list of names for each file.

import { pathToFileURL } from "node:url";
import { SYSTEM_TAG } from "../../gate/report.ts";

const NOTE = " (skipped: ";

const register = Deno.test;
/** The listed tests of the file being loaded that it has not yet registered. */
let unseen = new Set<string>();

Object.assign(Deno, { test: Object.assign(registerUnlessListed, register) });

const loader = pathToFileURL(Deno.env.get("RELEASE_LOADER")!);
const listed: readonly string[][] = JSON.parse(Deno.env.get("MAY_DIFFER")!);
for (const [index, path] of Deno.env.get("TEST_FILES")!.split(",").entries()) {
  unseen = new Set(listed[index]);
  // The release's own loader sets the seeds. The query makes it run again for each file.
  Deno.env.set("TEST_FILES", path);
  await import(`${loader}?${path}`);
  if (unseen.size > 0) {
    throw new Error(`Cannot find tests that differences.ts lists for ${path}: ${[...unseen]}`);
  }
}

function registerUnlessListed(first: string | { readonly name: string }, ...rest: unknown[]): void {
  const title = typeof first === "string" ? first : first.name;
  const [name = "", note = ""] = title.replace(`${SYSTEM_TAG} `, "").split(NOTE);
  if (unseen.delete(name)) {
    skip(name, "listed in tests/compat/old_tests/differences.ts");
  } else if (note.includes("run by deno task test:system")) {
    skip(name, "system test of an earlier release, run by deno task test:releases");
  } else {
    Reflect.apply(register, Deno, [first, ...rest]);
  }
}

function skip(name: string, reason: string): void {
  register({ name: `${name}${NOTE}${reason})`, ignore: true, fn: () => {} });
}
