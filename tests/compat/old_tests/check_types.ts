// Checks the types of the files that it is given. The errors must be exactly those in
// `EXPECTED_ERRORS`, a JSON array of `PATH:LINE:COLUMN`.

import { pathToFileURL } from "node:url";
import { run } from "../../../tools/run.ts";

const listed = new Set<string>(JSON.parse(Deno.env.get("EXPECTED_ERRORS")!));
const { code, stderr } = await run(Deno.execPath(), ["check", "--quiet", ...Deno.args]);
const errors = stderr.replaceAll(pathToFileURL("./").href, "").split(/^(?=TS\d+ \[ERROR\])/m)
  .filter((part) => part.startsWith("TS"));

const unexpected = errors.filter((error) => !listed.has(placeOf(error)));
const absent = [...listed.difference(new Set(errors.map(placeOf)))]
  .map((place) => `Cannot find the type error that differences.ts lists: ${place}`);
// A check can fail without a type error, as for a module that is missing.
const problems = code !== 0 && errors.length === 0 ? [stderr] : [...unexpected, ...absent];
for (const problem of problems) console.error(problem);
Deno.exitCode = problems.length === 0 ? 0 : 1;

/** Returns the file, line and column of an error. */
function placeOf(error: string): string {
  return /^ {4}at (.+)$/m.exec(error)?.[1] ?? "";
}
