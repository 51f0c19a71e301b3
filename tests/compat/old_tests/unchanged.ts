// Tells whether a test file of a release still checks the same as today's, so that the gate need not run
// both. A wrong "changed" only costs time, and `deno task test:releases` runs all of them in any case.

import { dirname, join } from "node:path/posix";
import type { Tree } from "../../../tools/tidy/tree.ts";
import { movedPath } from "./moves.ts";

/** These modules only decide when a test runs. */
const SELECTING = /^tests\/(?:gate\/report|support\/(?:heavy|needs|test_options|windows))\.ts$/;

const STRING = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/.source;
/** The name of a test or a step, in compact text. */
const NAME = `(?:${STRING})(?:\\+(?:${STRING}))*`;

/** Replacements in compact text that drop the names of tests and steps, and the option `heavy`. */
const SPELLINGS: readonly (readonly [pattern: string, replacement: string])[] = [
  // The gate runs a heavy test like any other.
  [`import\\{heavy\\}from"[^"]+";`, ""],
  [`Deno\\.test\\(${NAME},(?:heavy,)?`, "test("],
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
  return normalize(path, before) === normalize(moved, now);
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
