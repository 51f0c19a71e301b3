// How the benchmark of growth judges, and that its commands do their work.

import { assertEquals, assertRejects } from "@std/assert";
import { TEXT_FILES } from "../../bench/growth/files.ts";
import { compareSizes, GROWTH_MAX } from "../../bench/growth/growth.ts";
import { type Scenario, SCENARIOS } from "../../bench/growth/scenarios.ts";
import { measure } from "../../bench/growth/stage.ts";
import { FORMATS } from "../../cli/sources/format_names.ts";
import { writeBundle } from "../../tools/bundle/main.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";

function passes(smallMs: number, largeMs: number): boolean {
  const timesOf = (ms: number) => new Map([["list", 200 + ms]]);
  const times = { fixed: timesOf(0), small: timesOf(smallMs), large: timesOf(largeMs) };
  return compareSizes(times)[0]!.growth <= GROWTH_MAX;
}

Deno.test("the start of a process does not hide that a time grows faster than the work", () => {
  assertEquals([passes(150, 1_500), passes(150, 3_000)], [true, false]);
});

Deno.test("a time that is too short to measure fails only beside a long one", () => {
  assertEquals([passes(-10, 300), passes(10, 300), passes(-10, 3_000)], [true, true, false]);
});

Deno.test("the benchmark of growth has a file in each format", () => {
  assertEquals(new Set(TEXT_FILES.map(({ format }) => format)), new Set(FORMATS));
});

Deno.test(
  "[system] each command of the benchmark of growth does its work, and one that does not fails",
  needs(LINUX, BEFORE_RELEASE),
  async () => {
    using directory = new TemporaryDirectory();
    const plan = { program: `${directory.path}/raftkv.js`, count: 123 };
    await writeBundle(plan.program);
    for (const scenario of SCENARIOS) await measure(scenario, plan);
    const idle: Scenario = { name: "idle", run: ({ time }) => time("list", "list", 1) };
    await assertRejects(() => measure(idle, plan), Error, "Cannot find line 1");
  },
);
