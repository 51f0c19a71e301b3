import { assertEquals, assertThrows } from "@std/assert";
import { RELEASES } from "../release.ts";
import { unlessCoveredBy } from "./plan.ts";
import { checkListedFiles } from "./releases.ts";
import { borrowedModulesOf, selectTests } from "./selection.ts";

const importing = (...specifiers: string[]) =>
  specifiers.map((each) => `import "${each}";`).join("\n");

const TREE = new Map(Object.entries({
  "cli/deno.json": JSON.stringify({
    name: "@raftkv/cli",
    exports: { ".": "./mod.ts", "./main": "./main.ts", "./internal": "./internal.ts" },
  }),
  "cli/mod.ts": importing("./private.ts"),
  "cli/main.ts": "",
  "cli/internal.ts": "",
  "cli/private.ts": "",
  "cli/codec.ts": "",
  "tests/support/harness/node.ts": importing("../../../cli/main.ts", "../../../cli/codec.ts"),
  "tests/cli/fake.ts": importing("../../cli/private.ts"),
  "tests/cli/expected.txt": "",
  "tests/cli/public_test.ts": importing("@raftkv/cli"),
  "tests/cli/node_test.ts": importing("../support/harness/node.ts", "../../cli/codec.ts"),
  "tests/cli/codec_test.ts": importing("@raftkv/cli", "../../cli/codec.ts"),
  "tests/cli/internal_test.ts": importing("@raftkv/cli", "@raftkv/cli/internal"),
  "tests/cli/faked_test.ts": importing("@raftkv/cli", "./fake.ts"),
  "tests/cli/unrelated_test.ts": "",
  "tests/docs/manual_test.ts": importing("@raftkv/cli"),
}));

const TESTS = selectTests(TREE, new Set(borrowedModulesOf(TREE)));

Deno.test("an earlier release's test is selected only if it imports the product through public entry points", () => {
  assertEquals(TESTS.map(({ path }) => path), [
    "tests/cli/node_test.ts",
    "tests/cli/public_test.ts",
  ]);
});

Deno.test("an earlier release's test is rerun if its file, helpers or fixtures have changed since", () => {
  const extentAfter = (edited: string) => {
    const plan = unlessCoveredBy(new Map(TREE).set(edited, "edited"));
    return plan(TESTS[0]!, { commit: RELEASES.at(-1)!, tree: TREE });
  };
  assertEquals(extentAfter("cli/main.ts"), "none");
  const sources = [
    "tests/cli/node_test.ts",
    "tests/cli/expected.txt",
    "tests/support/harness/node.ts",
    "cli/codec.ts",
  ];
  for (const source of sources) assertEquals(extentAfter(source), "quick", source);
});

Deno.test("an earlier release's test is not rerun if it was only moved or reformatted, but is after an edit", () => {
  const path = "tests/client/age_test.ts";
  const harness = "tests/support/harness/node.ts";
  const tree = new Map([
    [path, 'import { open, start } from "../support/harness/node.ts";\nstart("a b");'],
    [harness, importing("../../../cli/main.ts")],
  ]);
  const test = `import {\n  open,\n  start,\n} from "../../support/harness/node.ts";
start("a b");`;
  const extentWith = (text: string, ofHarness = tree.get(harness)!) => {
    const today = new Map([["tests/client/request/age_test.ts", text], [harness, ofHarness]]);
    const release = { commit: RELEASES.at(-1)!, tree };
    return unlessCoveredBy(today)({ path, sources: [...tree.keys()] }, release);
  };
  assertEquals(extentWith(test), "none");
  assertEquals(extentWith(test, importing("../../../cli/mod.ts")), "quick");
  assertEquals(extentWith(test.replace("node.ts", "cluster.ts")), "quick");
  assertEquals(extentWith(test.replace("start(", "open(")), "quick");
  assertEquals(extentWith(test.replace("a b", "a  b")), "quick");
});

Deno.test("an earlier release's test is not rerun just because it became heavy", () => {
  const path = "tests/cli/a_test.ts";
  const release = { commit: RELEASES.at(-1)!, tree: new Map([[path, 'Deno.test("a", run);']]) };
  const extentWith = (test: string) => {
    const text = `import { heavy } from "../support/heavy.ts";\n${test}`;
    return unlessCoveredBy(new Map([[path, text]]))({ path, sources: [path] }, release);
  };
  assertEquals(extentWith('Deno.test("a", heavy, run);'), "none");
  assertEquals(extentWith('Deno.test("a", heavy, other);'), "quick");
  assertEquals(extentWith('Deno.test("[system] a", slow, run);'), "quick");
});

Deno.test("the gate repeats an old test for a new body or need, but not for a new name", () => {
  const path = "tests/cli/a_test.ts";
  const tree = new Map([[path, 'Deno.test("a", needs(historyOf(A), "jq"), () => run("b c"));']]);
  const extentWith = (needed: string, body: string) => {
    const text = `Deno.test(\n  "[system] new",\n  needs(${needed}),\n  () => ${body},\n);`;
    const release = { commit: RELEASES.at(-1)!, tree };
    return unlessCoveredBy(new Map([[path, text]]))({ path, sources: [path] }, release);
  };
  assertEquals(extentWith('historyOf(A), "jq"', 'run("b c")'), "none");
  assertEquals(extentWith('historyOf(A), "jq"', 'run("bc")'), "quick");
  assertEquals(extentWith('historyOf(A), "jq", BEFORE_RELEASE', 'run("b c")'), "quick");
});

Deno.test("an allowed difference must name a file selected from one of the releases", () => {
  const check = (field: string, file: string) =>
    checkListedFiles(
      [{ kind: "corrected wrong result", reason: "", [field]: { [file]: [""] } }],
      [{ commit: "a", tests: TESTS }],
    );
  check("tests", "a:tests/cli/node_test.ts");
  check("typeErrors", "a:tests/support/harness/node.ts");
  for (const field of ["tests", "typeErrors"]) {
    for (const file of ["b:tests/cli/node_test.ts", "a:tests/cli/faked_test.ts"]) {
      assertThrows(() => check(field, file), Error, file);
    }
  }
});
