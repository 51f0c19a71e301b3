// The flags of `deno task sim`, and batches that say too little.

import { assertEquals } from "@std/assert";
import { FAULT_CLASSES, Marks } from "@raftkv/sim";
import { missedBy } from "../../tools/sim/batch.ts";
import { parseOptions } from "../../tools/sim/options.ts";
import { SIMULATORS } from "../../tools/sim/simulators.ts";

const ALL_MARKS = SIMULATORS.replicas.marks;

function marksBut(missing: string): Marks {
  const marks = new Marks();
  for (const mark of ALL_MARKS) if (mark !== missing) marks.hit(mark);
  return marks;
}

Deno.test("a batch of 1,000 seeds reports each coverage mark that it never hit", () => {
  const missed = (mark: string) =>
    missedBy(SIMULATORS.replicas, { count: 1_000, marks: marksBut(mark), answered: 1e6 });
  assertEquals(missed(""), []);
  for (const mark of ALL_MARKS) assertEquals(missed(mark), [`it never came about that ${mark}`]);
});

Deno.test("a batch of 1,000 seeds is reported if too few requests got a response", () => {
  const missed = missedBy(SIMULATORS.replicas, {
    count: 1_000,
    marks: marksBut(""),
    answered: 99_999,
  });
  assertEquals(missed, ["only 99999 requests were answered"]);
});

Deno.test("a batch of under 1,000 seeds has no coverage requirement", () => {
  assertEquals(missedBy(SIMULATORS.replicas, { count: 999, marks: new Marks(), answered: 0 }), []);
});

Deno.test("--quiet and -q turn off the per-seed output, which is on by default", () => {
  const isQuiet = (...args: string[]) => {
    const options = parseOptions(args);
    return options.kind === "batch" ? options.quiet : options;
  };
  assertEquals([isQuiet(), isQuiet("--quiet"), isQuiet("-q")], [false, true, true]);
});

Deno.test("--seed selects a replay with the given --trace, --shrink and --storm-ms", () => {
  assertEquals(parseOptions(["--seed", "17", "--trace", "--shrink", "--storm-ms", "900"]), {
    kind: "replay",
    simulator: "replicas",
    seed: 17,
    limits: { stormMsMax: 900 },
    trace: true,
    shrink: true,
    timeline: null,
  });
});

Deno.test("a batch defaults to 200 seeds, and --seeds, --from and --minutes override that", () => {
  const batch = (...args: string[]) => {
    const options = parseOptions(args);
    return options.kind === "batch" ? [options.from, options.seeds, options.minutes] : options;
  };
  assertEquals(batch(), [1, 200, null]);
  assertEquals(batch("--seeds", "5", "--from", "9"), [9, 5, null]);
  assertEquals(batch("--minutes", "0.5"), [1, null, 0.5]);
});

Deno.test("--without excludes the listed fault classes, and --only excludes all others", () => {
  const limitsOf = (...args: string[]) => {
    const options = parseOptions(args);
    return options.kind === "batch" ? options.limits : options;
  };
  assertEquals(limitsOf("--without", "drop,crash"), { without: ["drop", "crash"] });
  const all = FAULT_CLASSES.map(({ name }) => name);
  assertEquals(limitsOf("--only", "drop"), { without: all.filter((name) => name !== "drop") });
});

for (
  const args of [
    ...["--seeds 0", "--seeds -1", "--seeds 1.5", "--seeds many", "--minutes 0", "--jobs 0"],
    ...["--seed -1", "--seed", "--from x", "--storm-ms -5", "--without rain", "--only drop,rain"],
    ...["--only drop --without crash", "--trace", "--timeline page.html", "--sede 17", "17"],
    "--nodes --seed 17 --timeline page.html",
    ...["--seed 17 --seeds 5", "--seed 17 --minutes 1", "--nodes --only drop", "--only clone"],
  ]
) {
  Deno.test(`parseOptions rejects invalid arguments: ${args}`, () => {
    assertEquals(parseOptions(args.split(" ")).kind, "wrong");
  });
}
