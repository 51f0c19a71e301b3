// The mutants must fit the code at any time, and their killers must exist. That each is killed
// takes many minutes: `deno task stress mutants`; the gate runs none of them.

import { assert, assertEquals, assertThrows } from "@std/assert";
import { choose, tenthOf } from "../../tools/mutants/choice.ts";
import { sourceOf } from "../../tools/mutants/copy.ts";
import { FAMILIES } from "../../tools/mutants/families.ts";
import { kill, type Workspace } from "../../tools/mutants/kill.ts";
import { editsOf, type Killer, type Mutant } from "../../tools/mutants/mutant.ts";
import { markdownOf } from "../../tools/mutants/report.ts";

const ALL = Object.values(FAMILIES).flatMap(({ mutants }) => mutants);

/** The known bugs that must be tried, or excused with a reason. */
const REQUIRED = [
  ...["E1", "E2", "E3", "E4", "E5", "E6", "E7", "E8", "E9", "E10", "E11", "E13", "E14", "E15"],
  ...["E17", "E18", "E21", "R1", "R2", "R3", "R4", "R5", "R6", "R7", "R8", "R10", "R11", "R12"],
  ...["R15", "R19", "M1", "M2", "M3", "M5", "M7", "M9", "M11", "L1", "L2", "L3", "L4", "L5", "L6"],
  ...["L10", "L11", "K1", "K2", "K3", "K6", "K7", "K8", "K9", "K10", "K13", "K14", "K17", "K20"],
  ...["S1", "S2", "S4", "S5", "S7", "S11"],
];

Deno.test("every mutant's patch matches exactly one place in the source, and its killing test or rule is named", async () => {
  const misfits: string[] = [];
  for (const mutant of ALL) {
    for (const { anchor, file, replacement } of editsOf(mutant)) {
      const places = (await sourceOf(file)).split(anchor).length - 1;
      if (places !== 1) misfits.push(`${mutant.row}: ${file} has this ${places} times: ${anchor}`);
      assert(anchor !== replacement, mutant.bug);
    }
    const { killer } = mutant;
    if (killer.harness !== "test") assert(killer.rules.length > 0, mutant.bug);
    else await assertTestExists(killer);
  }
  assertEquals(misfits, []);
});

async function assertTestExists({ file, name }: Extract<Killer, { harness: "test" }>) {
  const scenario = /^the Raft scenario (\w+\.txt) produces its recorded transcript$/.exec(name)
    ?.[1];
  if (scenario !== undefined) {
    await sourceOf(`tests/core/raft/scenarios/${scenario}`);
    return;
  }
  const source = await sourceOf(`tests/${file}`);
  const cases = await sourceOf("tests/support/storage/snapshot_cases.ts");
  const checks = await sourceOf("tests/conformance/checks.ts");
  const known = name.replace(", anywhere", "");
  assert(
    name !== "" && [source, cases, checks].some((text) => text.includes(known)),
    `${file}: ${name}`,
  );
}

Deno.test("every required known bug has a mutant, or an exemption with a reason", () => {
  const tried = ALL.flatMap(({ row }) => row.split(", "));
  const excused = Object.values(FAMILIES).flatMap(({ excused }) => excused);
  const left = REQUIRED.filter((row) => !tried.includes(row));
  assertEquals(left.filter((row) => !excused.some((each) => each.row === row)), []);
  assert(excused.every(({ why }) => why.length > 20));
});

Deno.test("every bug id that a mutant or scenario cites is listed in CHECKLIST.md", async () => {
  const page = await sourceOf("tools/mutants/CHECKLIST.md");
  const listed = [...page.matchAll(/^- \*\*Bug ([A-Z]\d+)\.\*\*/gm)].map(([, row = ""]) => row);
  const named = ALL.flatMap(({ row }) => row.match(/\b[A-HJ-Z]\d+\b/g) ?? []);
  const scenarios = new URL("../core/raft/scenarios/", import.meta.url);
  for (const { name } of Deno.readDirSync(scenarios)) {
    const comments = (await sourceOf(`tests/core/raft/scenarios/${name}`)).match(/^#.*$/gm) ?? [];
    named.push(...comments.join().match(/\b[EMRLKS]\d+\b/g) ?? []);
  }
  assertEquals([...new Set(named)].filter((row) => !listed.includes(row)), []);
  assertEquals(new Set(listed).size, listed.length);
});

Deno.test("the ten mutant shards cover each mutant once, and the daily shard advances each day", () => {
  const tenths = Array.from(
    { length: 10 },
    (_, tenth) => choose(FAMILIES, { family: null, row: null, tenth }),
  );
  assertEquals(new Set(tenths.flat()).size, ALL.length);
  assertEquals(tenths.flat().length, ALL.length);
  const dayOf = (day: string) => tenthOf("today", new Date(`${day}T12:00:00Z`));
  assertEquals((dayOf("2026-03-02") - dayOf("2026-03-01") + 10) % 10, 1);
  assertThrows(() => tenthOf("10", new Date(0)), RangeError);
});

Deno.test("mutants can be selected by family and by bug id", () => {
  const rowsOf = (family: string | null, row: string | null) =>
    choose(FAMILIES, { family, row, tenth: null }).map((mutant) => mutant.row);
  assert(rowsOf("elections", null).every((row) => row.startsWith("E")));
  assert(rowsOf(null, "E7").length > 0 && rowsOf(null, "E7").every((row) => row === "E7"));
  assertThrows(() => rowsOf("nonsense", null), RangeError);
  assertThrows(() => rowsOf(null, "E77"), RangeError, "no such bugs");
});

/**
 * A workspace in which each search or test ends as given, first with the mutant and then without.
 */
function workspaceOf(
  ...outputs: { success: boolean; output: string; isLate?: boolean }[]
): Workspace {
  return {
    misfit: () => Promise.resolve(null),
    with: (_edits, work) => work(),
    deno: () => Promise.resolve({ isLate: false, ...outputs.shift()! }),
  };
}

const found = (rule: string) => ({
  success: true,
  output: JSON.stringify({ rule, after: 7 }),
});
const NOTHING = { success: true, output: "null" };

let tests = 0;

async function resultOf(harness: "sim" | "test", workspace: Workspace): Promise<string> {
  const killer: Killer = harness === "sim"
    ? { harness, seeds: 10, rules: ["I2"] }
    : { harness, file: "some_test.ts", name: `a rule ${++tests}` };
  const mutant: Mutant = { row: "X1", bug: "a bug", file: "", anchor: "", replacement: "", killer };
  return (await kill(mutant, workspace)).kind;
}

Deno.test("a mutant counts as killed only if it violates its named invariant and the unmutated code does not", async () => {
  assertEquals(await resultOf("sim", workspaceOf(found("I2 one vote"), NOTHING)), "killed");
  assertEquals(await resultOf("sim", workspaceOf(NOTHING)), "alive");
  assertEquals(await resultOf("sim", workspaceOf(found("I24 no stale read"))), "wrong");
  assertEquals(
    await resultOf("sim", workspaceOf(found("I2 one vote"), found("I2 one vote"))),
    "wrong",
  );
  assertEquals(await resultOf("sim", workspaceOf({ ...NOTHING, isLate: true })), "wrong");
  assertEquals(
    await resultOf("sim", workspaceOf({ success: false, output: "TypeError" })),
    "wrong",
  );
});

Deno.test("a mutant counts as killed if its test fails, but not if the run times out or the file fails to load", async () => {
  const passed = { success: true, output: "a rule ... ok" };
  const failed = { success: false, output: "a rule ... FAILED\nAssertionError" };
  assertEquals(await resultOf("test", workspaceOf(passed, failed)), "killed");
  assertEquals(await resultOf("test", workspaceOf(passed, passed)), "alive");
  assertEquals(await resultOf("test", workspaceOf(failed)), "wrong");
  assertEquals(await resultOf("test", workspaceOf(passed, { ...failed, isLate: true })), "wrong");
  const slow = { success: false, output: "a rule ...'a rule' has been running\n FAILED (1m0s)" };
  assertEquals(await resultOf("test", workspaceOf(passed, slow)), "killed");
  const unloaded = { success: false, output: "SyntaxError: Unexpected token" };
  assertEquals(await resultOf("test", workspaceOf(passed, unloaded)), "wrong");
});

Deno.test("the Markdown report lists each mutant as killed, alive or not tried", () => {
  const verdicts = ALL.map((mutant) => ({
    mutant,
    kind: "killed" as const,
    by: "I1 a | rule",
    after: mutant === ALL[0] ? null : 2,
    seconds: 1,
  }));
  const page = markdownOf(FAMILIES, verdicts);
  for (const { bug } of ALL) assert(page.includes(bug), bug);
  assert(page.includes(`**${ALL.length} of ${ALL.length} killed.**`));
  assert(!page.includes("not tried") && !page.includes("a | rule"));
  const one = markdownOf(FAMILIES, [{ ...verdicts[0]!, kind: "alive" }]);
  assert(one.includes("**0 of 1 killed.**") && one.includes("**alive**"));
  assertEquals(one.split("**not tried**").length, ALL.length);
});
