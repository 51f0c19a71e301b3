// Tells whether a test file of a release still checks the same as today's, so that the gate need not run
// both. A wrong "changed" only costs time, and `deno task test:releases` runs all of them in any case.

import { createHash } from "node:crypto";
import { dirname, join } from "node:path/posix";
import type { Tree } from "../../../tools/tidy/tree.ts";
import { movedPath } from "./moves.ts";
import { REDECLARED } from "./redeclared.ts";

/** These modules only decide when a test runs. */
const SELECTING = /^tests\/(?:gate\/report|support\/(?:heavy|needs|test_options|windows))\.ts$/;

const STRING = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/.source;
/** The name of a test or a step, in compact text. */
const NAME = `(?:${STRING})(?:\\+(?:${STRING}))*`;
/** The options that make a system test, or one that skips Windows. */
const OPTIONS = /slow|(?:needs|unlessWindows)\((?:[^()]|\([^()]*\))*\)/.source;

/**
 * Replacements in compact text that drop the name of a test, and give its declaration one spelling. The
 * forms `heavy.test` and `needs().test` can go when the last release no longer has them.
 */
const SPELLINGS: readonly (readonly [pattern: string, replacement: string])[] = [
  // The gate runs a heavy test like any other.
  [`import\\{heavy\\}from"[^"]+";`, ""],
  [`(?:Deno|heavy)\\.test\\(${NAME},(?:heavy,)?`, "test("],
  [`(${OPTIONS})\\.test\\(${NAME},`, "test($1,"],
  [`\\.step\\(${NAME},`, ".step("],
];

/** Whether a file of a release differs from today's only in paths, layout and the declarations of tests. */
export function isUnchanged(
  path: string,
  { release, today }: { readonly release: Tree; readonly today: Tree },
): boolean {
  const moved = movedPath(path);
  const [before, now] = [release.get(path), today.get(moved)];
  if (before === now || SELECTING.test(moved)) return true;
  if (before === undefined || now === undefined || !path.endsWith(".ts")) return false;
  const [old, present] = [normalize(path, before), normalize(moved, now)];
  return old === present || REDECLARED[moved] === digestOf(old, present);
}

function digestOf(old: string, present: string): string {
  return createHash("sha256").update(`${old}\0${present}`).digest("hex").slice(0, 12);
}

function normalize(path: string, text: string): string {
  const compact = text
    .replace(/"(\.\.?\/[^"\n]*)"/g, (_, target) => `"${movedPath(join(dirname(path), target))}"`)
    .replace(new RegExp(`(//.*|${STRING})|,\\s*(?=[)\\]}])|\\s+`, "g"), (_, kept = "") => kept);
  return SPELLINGS.reduce(
    (result, [pattern, replacement]) => result.replace(new RegExp(pattern, "g"), replacement),
    compact,
  );
}
