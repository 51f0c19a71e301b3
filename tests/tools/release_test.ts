import { assert, assertEquals, assertThrows } from "@std/assert";
import { planRelease } from "../../tools/release/plan.ts";
import { changesFor, requirePrepared } from "../../tools/release/prepare.ts";
import { readTree } from "../../tools/tidy/tree.ts";

const TREE = readTree(new URL("../../", import.meta.url));

function changed(path: string, fields: object): Map<string, string> {
  return new Map(TREE).set(
    path,
    JSON.stringify({ ...JSON.parse(TREE.get(path) ?? ""), ...fields }),
  );
}

Deno.test("planRelease orders packages after their dependencies, regardless of workspace order", () => {
  const workspace = ["./cli", "./tools/links", "./server", "./storage", "./core"];
  const folders = planRelease(changed("deno.json", { workspace })).map(({ folder }) => folder);
  assertEquals(folders, ["core/", "storage/", "server/", "cli/", ""]);
});

Deno.test("planRelease orders a nested package after its enclosing package", () => {
  const workspace = ["./server", "./server/embed", "./client/denokv", "./client"];
  const folders = planRelease(changed("deno.json", { workspace })).map(({ folder }) => folder);
  assertEquals(folders, ["server/", "client/", "client/denokv/", "server/embed/", ""]);
});

Deno.test("planRelease rejects packages with differing versions or unpinned imports", () => {
  assert(planRelease(TREE).length >= 9);
  for (const path of ["core/deno.json", "package.json"]) {
    assertThrows(() => planRelease(changed(path, { version: "0.0.1" })), RangeError, "found 0.0.1");
  }
  assertThrows(() => planRelease(changed("deno.json", { imports: {} })), RangeError, "the import");
});

Deno.test("planRelease rejects a package whose licence text is missing or differs from the root's", () => {
  for (const { folder } of planRelease(TREE).slice(0, -1)) {
    const path = `${folder}LICENSE`;
    const tree = new Map(TREE).set(path, "Another licence");
    assertThrows(() => planRelease(tree), RangeError, path);
    tree.delete(path);
    assertThrows(() => planRelease(tree), RangeError, path);
  }
});

/** The tree before a release, whichever was the last. */
const UNRELEASED: ReadonlyMap<string, string> = new Map([
  ...TREE,
  ["CHANGELOG.md", "# Changelog\n\n## Unreleased\n\nNew.\n\n## 0.0.1\n\nOld.\n"],
  ["sim/README.md", "# Sim\n\nIt is not\npublished yet.\nUse a clone.\n\nInstall it.\n"],
]);
const PREPARED = new Map([...UNRELEASED, ...changesFor(UNRELEASED, "98.7.6")]);

Deno.test("preparing a release updates the version everywhere and is idempotent", () => {
  requirePrepared(PREPARED);
  assertEquals(planRelease(PREPARED).at(-1)?.version, "98.7.6");
  const { version } = JSON.parse(TREE.get("deno.json")!);
  const stale = [...PREPARED].filter(([path, text]) =>
    !path.startsWith("tests/") &&
    text.split("\n").some((line) =>
      /raftkv|version|RELEASE/.test(line) && line.match(/\d+(?:\.\d+)+/g)?.includes(version)
    )
  );
  assertEquals(stale.map(([path]) => path), []);
  assertEquals(PREPARED.get("sim/README.md"), "# Sim\n\nInstall it.\n");
  assertEquals(PREPARED.get("CHANGELOG.md")?.match(/^## .*/gm), ["## 98.7.6", "## 0.0.1"]);
  assertEquals(changesFor(PREPARED, "98.7.6").size, 0);
});

Deno.test("the steps of a release name each file that is still outdated after the first one is prepared", () => {
  const outdated =
    /after a release|had no release|not run on GitHub|binary is untested|example\.invalid/;
  const steps = TREE.get("tools/release/main.ts")!.split("\nimport ")[0]!;
  const unnamed = [...PREPARED].filter(([path, text]) =>
    /\.(?:md|yaml)$/.test(path) && outdated.test(text.replaceAll(/\s+/g, " ")) &&
    !steps.includes(path)
  );
  assertEquals(unnamed.map(([path]) => path), []);
});

Deno.test("requirePrepared rejects a README that says not published or a changelog that says Unreleased", () => {
  for (const path of ["sim/README.md", "CHANGELOG.md"]) {
    const tree = new Map(PREPARED).set(path, UNRELEASED.get(path)!);
    assertThrows(() => requirePrepared(tree), RangeError, path);
  }
});

Deno.test("changesFor rejects a malformed or lower version, and one without its own changelog section", () => {
  const refusals = {
    "v99.0.0": "such as",
    "": "such as",
    "98.7.5": "lower",
    "100.0.0": "Unreleased",
  };
  for (const [version, reason] of Object.entries(refusals)) {
    assertThrows(() => changesFor(PREPARED, version), RangeError, reason);
  }
  const next = new Map(PREPARED).set("CHANGELOG.md", "## Unreleased\n\n## 98.7.6\n");
  assertThrows(() => changesFor(next, "98.7.6"), RangeError, "earlier release");
});
