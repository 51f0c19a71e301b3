// The CPU time of an app's calls to its member, and the memory of its process, beside the last release.
//
// Usage: deno task bench member
//
// It takes about seven minutes, and needs the Git history. The exit code is 1 if a call fails.

import { CHECKOUT } from "../tests/support/harness/checkout.ts";
import { TemporaryDirectory } from "../tests/support/harness/temporary_directory.ts";
import { LAST_RELEASE, unpackCommit } from "./compare/baseline.ts";
import { figure, markdownOf } from "./compare/table.ts";
import { spreadOf } from "./compare/statistics.ts";
import { reportStep, requireCommit } from "./compare/task.ts";
import { exitIfHelpIsWanted } from "./help.ts";
import type { Figures } from "./member/app.ts";
import { measure } from "./member/measure.ts";

const ROUNDS = 5;
const SECONDS = 2;

exitIfHelpIsWanted(import.meta);
await requireCommit("bench member", LAST_RELEASE);
const rounds: { readonly today: Figures; readonly released: Figures }[] = [];
using release = new TemporaryDirectory();
await unpackCommit(LAST_RELEASE, release.path);
for (let round = 1; round <= ROUNDS; round++) {
  reportStep(`Round ${round} of ${ROUNDS}`);
  const today = await measure(CHECKOUT, SECONDS);
  rounds.push({ today, released: await measure(release.path, SECONDS) });
}
const lines = Object.keys(rounds[0]!.today).map((name) => {
  const ratios = rounds.map(({ today, released }) => today[name]! / released[name]!);
  const { median, min, max } = spreadOf(ratios);
  const ratio = `${median.toFixed(2)} (${min.toFixed(2)} to ${max.toFixed(2)})`;
  const own = figure(spreadOf(rounds.map(({ today }) => today[name]!)).median);
  return [name, name === "Memory" ? "MiB" : "µs", own, ratio];
});
console.log(`Deno ${Deno.version.deno}: the medians of ${ROUNDS} rounds\n`);
console.log(markdownOf(["Load", "Unit", "RaftKV", `÷ ${LAST_RELEASE} (range)`], lines));
