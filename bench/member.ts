// The CPU time of an app's calls to its member, and the memory of its process, beside the last release.
//
// Usage: deno task bench member
//
// It takes about three minutes, and needs the Git history. The exit code is 1 if a call fails.

import { CHECKOUT } from "../tests/support/harness/checkout.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { LAST_RELEASE, unpackCommit } from "./compare/baseline.ts";
import { figure, markdownOf } from "./compare/table.ts";
import { spreadOf } from "./compare/statistics.ts";
import { requireCommit } from "./compare/task.ts";
import { exitIfHelpIsWanted } from "./help.ts";
import type { Measured } from "./member/app.ts";
import { measure } from "./member/measure.ts";

const PLAN = { rounds: 12, seconds: 0.5 };

exitIfHelpIsWanted(import.meta);
await requireCommit("bench member", LAST_RELEASE);
using release = new TemporaryDirectory();
await unpackCommit(LAST_RELEASE, release.path);
const results = await measure([CHECKOUT, release.path], PLAN);
const lines = [...results].map((
  [load, rounds],
) => [load, "µs", ...cellsOf(rounds, "microseconds")]);
lines.push(["Memory", "MiB", ...cellsOf([...results.values()].flat(), "residentMiB")]);
console.log(`Deno ${Deno.version.deno}: the medians of ${PLAN.rounds} rounds\n`);
console.log(markdownOf(["Load", "Unit", "RaftKV", `÷ ${LAST_RELEASE} (range)`], lines));

function cellsOf(rounds: readonly (readonly Measured[])[], field: keyof Measured): string[] {
  const own = spreadOf(rounds.map(([today]) => today![field])).median;
  const { median, min, max } = spreadOf(rounds.map(([today, old]) => today![field] / old![field]));
  return [figure(own), `${median.toFixed(2)} (${min.toFixed(2)} to ${max.toFixed(2)})`];
}
